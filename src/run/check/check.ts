import { EvhaError } from '../../base/errors.ts'
import { duration } from '../../base/time-words.ts'
import { versionInWords } from '../../evnode/version.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { type LoadedRunbook, loadRunbook } from '../../runbook/load.ts'
import type { BootstrapFacts } from '../../steps/bootstrap/facts.ts'
import { daOfNew, inspectBareHosts } from '../../steps/bootstrap/inspect.ts'
import { checkHosts } from '../../steps/migrate/check.ts'
import { type Health, healthOf } from '../../steps/shared/checkup/health.ts'
import { isSettledCluster } from '../../steps/shared/checkup/settled.ts'
import type { Facts } from '../../steps/shared/facts.ts'
import { blocks, type Finding } from '../../steps/shared/finding.ts'
import { type UnitForProcess, unitForProcess } from '../../steps/shared/preflight/starters/no-unit.ts'
import { whoServes } from '../../steps/shared/preflight/starters/who-serves.ts'
import type { Host, StepContext } from '../../steps/shared/step.ts'
import { trafficFindings } from '../../steps/shared/traffic/route-findings.ts'
import type { CheckReport } from '../api.ts'
import { unusableHooks } from '../hooks/hooks.ts'
import { withRunbook } from '../with-runbook.ts'
import { withoutRun } from '../without-run.ts'

/** A finished preflight, with the hosts still connected. */
export interface Preflight {
  readonly report: CheckReport
  /** null unless every host was reached and the chain could be read. */
  readonly seen: { readonly context: StepContext; readonly facts: Facts['check'] } | null
  /** The hosts that were reached. */
  readonly reached: readonly Host[]
}

/** Runs the whole preflight and returns every finding; changes nothing on hosts or workstation. */
export async function checkRunbook(runbookPath: string, ask?: PassphraseOf): Promise<CheckReport> {
  return afterCheck(loadRunbook(runbookPath), ask, ({ report }) => Promise.resolve(report))
}

/** Writes a unit from the sequencer's process, which has none; changes nothing on the host. */
export async function unitFileFor(runbookPath: string, ask?: PassphraseOf): Promise<UnitForProcess> {
  return withoutRun(loadRunbook(runbookPath), { ask }, unitForProcess)
}

/** Runs the preflight, then `work` while the hosts are still connected. */
export async function afterCheck<T>(
  runbook: LoadedRunbook,
  ask: PassphraseOf | undefined,
  work: (preflight: Preflight) => Promise<T>,
): Promise<T> {
  const hooks = unusableHooks(runbook).map((sentence) =>
    blocks(
      'this workstation',
      sentence,
      'evha checks that every hook can run before it begins',
      'fix the path under `hooks` in the runbook, or make the file executable: chmod +x FILE',
      `hooks of ${runbook.path}`,
    ),
  )
  return withoutRun(runbook, { ask }, async (context) => work(await preflight(context, hooks)))
}

async function preflight(context: StepContext, hooks: readonly Finding[]): Promise<Preflight> {
  const seen = await preflightOf(context, hooks)
  const { path } = context.runbook
  const findings = seen.report.findings.map((one) => ({ ...one, cure: withRunbook(one.cure, path) }))
  return { ...seen, report: { ...seen.report, findings } }
}

/** A host that is switched off takes ten seconds to fail. The others are inspected from this time on. */
const loginsMs = 4_000

async function preflightOf(whole: StepContext, hooks: readonly Finding[]): Promise<Preflight> {
  const reached = new Set<Host>()
  const logins = Promise.all(
    [...whole.nodes, ...whole.others].map(async (host) => {
      const refusal = await whyNoLogin(host)
      if (refusal === null) reached.add(host)
      return refusal ?? []
    }),
  ).then((all) => all.flat())
  await Promise.race([logins, whole.sleep(loginsMs)])
  const early = new Set(reached)
  const [first] = await Promise.all([preflightOn(whole, hooks, early, logins), logins])
  return early.size === reached.size ? first : preflightOn(whole, hooks, reached, logins)
}

async function preflightOn(
  whole: StepContext,
  hooks: readonly Finding[],
  loggedIn: ReadonlySet<Host>,
  logins: Promise<readonly Finding[]>,
): Promise<Preflight> {
  const { runbook } = whole
  const reached = whole.nodes.filter((host) => loggedIn.has(host))
  const others = whole.others.filter((host) => loggedIn.has(host))
  const context = { ...whole, others, nodes: reached, peers: reached.filter((host) => host !== whole.source) }
  const refusalsOf = async (hosts: readonly Host[]) =>
    (await logins).filter(({ host }) => hosts.some(({ spec }) => spec.name === host))
  const ofRoute = async (isDue: boolean) => {
    const found = reached.length === 0 ? [] : await trafficFindings(context, isDue)
    return [...(await refusalsOf(whole.others)), ...found]
  }
  const all = [...reached, ...others]
  const isNew = runbook.newChain !== null
  const inspect = isNew ? bareHosts : liveHosts
  const {
    findings: onHosts,
    facts,
    rows,
    isCluster,
  } = (await isSettledCluster(context))
    ? { findings: [], facts: null, rows: null, isCluster: true }
    : await inspect(context)
  if (isCluster) {
    const [health, route] = await Promise.all([healthOf({ ...whole, others }, reached), ofRoute(true)])
    const refusals = await refusalsOf(whole.nodes)
    const findings = health.findings.map((one) => withRefusal(one, refusals))
    return running(runbook, { ...health, findings: [...findings, ...route] }, all)
  }
  const unreached = await refusalsOf(whole.nodes)
  const findings = [
    ...hooks,
    ...unreached,
    ...onHosts,
    ...(rows === null ? await refusalsOf(whole.others) : await ofRoute(false)),
  ]
  const ok = rows !== null && !findings.some((finding) => finding.level === 'blocks')
  return {
    report: {
      version: 1,
      chain: runbook.chain,
      ok,
      findings,
      isCluster,
      ...(isNew ? { isNew } : {}),
      ...(reached.length === 0 ? { state: 'unknown' } : {}),
      facts: rows ?? [],
    },
    seen: facts === null || unreached.length > 0 ? null : { context: whole, facts },
    reached: all,
  }
}

/** A refused login has another cure than a host that is off, so the finding on its member says what the login met. */
function withRefusal(finding: Finding, refusals: readonly Finding[]): Finding {
  const refusal = refusals.find(({ host }) => host === finding.host)
  return refusal === undefined ? finding : { ...finding, evidence: `${finding.evidence}: ${refusal.what}` }
}

/** The result for the hosts; `rows` is null when too little could be read. */
interface InspectedHosts {
  readonly findings: readonly Finding[]
  readonly facts: Facts['check'] | null
  readonly rows: CheckReport['facts'] | null
  readonly isCluster: boolean
}

async function liveHosts(context: StepContext): Promise<InspectedHosts> {
  const inspected = await checkHosts(context)
  return { ...inspected, rows: inspected.facts === null ? null : told(inspected.facts) }
}

/** The hosts of a new chain; once the chain has begun, the state of its cluster matters instead. */
async function bareHosts(context: StepContext): Promise<InspectedHosts> {
  const { findings, isAll, isCluster } = await whoServes(context)
  if (isAll) return { findings, facts: null, rows: null, isCluster }
  const bare = await inspectBareHosts(context)
  return {
    findings: bare.findings,
    facts: null,
    rows: bare.facts === null ? null : toldOfNew(bare.facts, context.runbook),
    isCluster: false,
  }
}

/** There is nothing to migrate, so the state of the cluster matters. */
function running(
  { chain }: LoadedRunbook,
  { producing, state, spare, nodes, findings, rttMaxMs, logReachMs, versions }: Health,
  reached: readonly Host[],
): Preflight {
  const isIn = nodes.filter((node) => node.isIn).length
  return {
    report: {
      version: 1,
      chain,
      ok: !findings.some((finding) => finding.level === 'blocks'),
      findings,
      isCluster: true,
      state,
      spare,
      nodes,
      facts: [
        ['chain', chain],
        ['head', String(producing.height ?? 'not known')],
        ['leader', producing.node ?? 'not known'],
        ['nodes in', `${isIn} of ${nodes.length}`],
        ['more may fail', String(spare)],
        ...nodes
          .filter(({ included }) => included !== null)
          .map(
            ({ node, height, submitted, included }, i) =>
              [
                i === 0 ? 'on DA' : '',
                `${node}: head ${height}, submitted ${submitted}, included ${included}`,
              ] as const,
          ),
        ...versions.map((version) => ['version', version] as const),
        ['Raft log reaches back', logReachMs === null ? 'not known' : duration(logReachMs)],
        ['largest round trip', roundTripInWords(rttMaxMs)],
      ],
    },
    seen: null,
    reached,
  }
}

const roundTripInWords = (ms: number | null) => (ms === null ? 'not measured' : `${ms} ms`)

function told(facts: Facts['check']): CheckReport['facts'] {
  return [
    ['chain', facts.chainId],
    ['head', String(facts.head)],
    ['block time', `${facts.blockTimeMs} ms`],
    ['data on disk', `${facts.dataBytes} bytes`],
    ['proposer', facts.proposerAddress],
    ['DA', `${facts.daAddress}, namespace ${facts.daNamespace}`],
    ['largest round trip', roundTripInWords(facts.rttMaxMs)],
    ['binary', `${facts.binarySha256.slice(0, 12)}…${facts.standIn ? ' (stand-in)' : ''}`],
    ['version', versionInWords(facts.version ?? '')],
  ]
}

const toldOfNew = (
  { chainId, blockTimeMs, daAddress, rttMaxMs, binarySha256, makesPassphrase }: BootstrapFacts['check'],
  runbook: LoadedRunbook,
): CheckReport['facts'] => [
  ['chain', `${chainId}, a new chain`],
  ['block time', `${blockTimeMs} ms`],
  ['DA', `${daAddress}, namespace ${daOfNew(runbook).namespace}`],
  ['passphrase', makesPassphrase ? 'evha makes one' : 'the one on the hosts'],
  ['largest round trip', roundTripInWords(rttMaxMs)],
  ['binary', `${binarySha256.slice(0, 12)}…`],
]

/** A failed login is a finding, so that the operator sees all of them at once. */
async function whyNoLogin({ spec, remote }: Host): Promise<Finding | null> {
  try {
    await remote.run({ argv: ['true'], says: 'log in', timeoutMs: 10_000, mutates: false })
    return null
  } catch (thrown) {
    if (!(thrown instanceof EvhaError)) throw thrown
    const { host: to, port, user } = spec.ssh
    const login = `a login as ${user ?? 'the user of your ssh configuration'} to ${to}${port === undefined ? '' : `, port ${port}`}`
    return blocks(spec.name, thrown.message, 'evha must log in to every host', thrown.hint, login)
  }
}
