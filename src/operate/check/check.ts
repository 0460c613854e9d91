import { type Advice, commandsIn } from '../../base/advice.ts'
import { sizeInWords } from '../../base/byte-words.ts'
import { reads } from '../../base/command.ts'
import { rethrowUnless } from '../../base/errors.ts'
import { lossRows } from '../../check/host-loss.ts'
import { inspectCluster, type uncompared } from '../../check/inspect/cluster.ts'
import { withFullNode } from '../../check/inspect/full-node.ts'
import { isSettledCluster } from '../../check/inspect/settled.ts'
import { ifKnown } from '../../check/measured.ts'
import { paceInWords } from '../../check/preflight/as-member/pace.ts'
import { type UnitForProcess, unitForProcess } from '../../check/preflight/starters/no-unit.ts'
import { whoServes } from '../../check/preflight/starters/who-serves.ts'
import type { LastCheck, Snapshot } from '../../check/snapshot.ts'
import { judge, lastCheckAfter } from '../../check/verdict.ts'
import { versionInWords } from '../../evnode/version.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { withTimeBudget } from '../../remote/time-budget.ts'
import type { CheckReport } from '../../run/api.ts'
import { unusableHooks } from '../../run/hooks/hooks.ts'
import { unfinishedBeside, waysOn } from '../../run/state/other-runs.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import { withRunbook } from '../../run/with-runbook.ts'
import { type LoadedRunbook, loadRunbook } from '../../runbook/load.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import type { BootstrapFacts } from '../../steps/bootstrap/facts.ts'
import { daOfNew, inspectBareHosts } from '../../steps/bootstrap/inspect.ts'
import { checkHosts } from '../../steps/migrate/check.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import { routeInWords } from '../../traffic/keep-route.ts'
import { trafficFindings } from '../../traffic/route-findings.ts'
import { clusterReport, type RawReport, roundTripInWords, shownReport } from './cluster-report.ts'
import { keepLastCheck, readLastCheck } from './last-check.ts'
import { singleAgainstDa } from './single-against-da.ts'

/** A finished preflight, with the hosts still connected. */
export interface Preflight {
  readonly report: CheckReport
  /** Those of the report, with their cures as values. */
  readonly findings: readonly Finding[]
  /** null unless every host was reached and the chain could be read. */
  readonly seen: { readonly context: StepContext; readonly facts: MigrationFacts['check'] } | null
  /** The hosts that were reached. */
  readonly reached: readonly Host[]
}

/** Returns every finding, and changes nothing on a host. It notes in `stateDir` how far it has compared the blocks. */
export async function checkRunbook(
  runbookPath: string,
  stateDir: string,
  ask?: PassphraseOf,
): Promise<CheckReport> {
  return afterCheck(loadRunbook(runbookPath), ask, ({ report }) => Promise.resolve(report), stateDir)
}

/** Writes a unit from the sequencer's process, which has none; changes nothing on the host. */
export async function unitFileFor(runbookPath: string, ask?: PassphraseOf): Promise<UnitForProcess> {
  return withoutRun(loadRunbook(runbookPath), { ask }, unitForProcess)
}

/** Runs the preflight, then `work` while the hosts are still connected. Only `check` itself gives a `stateDir`. */
export async function afterCheck<T>(
  runbook: LoadedRunbook,
  ask: PassphraseOf | undefined,
  work: (preflight: Preflight, context: StepContext) => Promise<T>,
  stateDir?: string,
): Promise<T> {
  return withoutRun(runbook, { ask }, async (context) => work(await preflight(context, stateDir), context))
}

const hookFindings = (runbook: LoadedRunbook): Finding[] =>
  unusableHooks(runbook).map((sentence) =>
    blocks('hook-unusable', 'this workstation', {
      what: sentence,
      why: 'evha checks that every hook can run before it begins',
      cure: 'fix the path under `hooks` in the runbook, or make the file executable: chmod +x FILE',
      evidence: `hooks of ${runbook.path}`,
    }),
  )

export async function preflight(context: StepContext, stateDir?: string): Promise<Preflight> {
  const { path, chain } = context.runbook
  const last = stateDir === undefined ? undefined : { before: readLastCheck(stateDir, chain) }
  const limited = withBudgets(context)
  const { next, ...seen } = await afterLogins(context, (reached, logins) =>
    preflightOn({ whole: context, limited }, reached, logins, last),
  )
  if (stateDir !== undefined && next !== undefined) keepLastCheck(stateDir, chain, next)
  const pasteable = (one: Finding) =>
    withRunbook(cureOfOwnRun(one, chain, stateDir) ?? one.cure, path, stateDir)
  const { route } = context.runbook.traffic
  const report = {
    ...seen.report,
    facts: [
      ...seen.report.facts,
      ...(route === null ? [] : [['users send to', routeInWords(context, route)] as const]),
    ],
  }
  return { ...seen, report: shownReport(report, pasteable), findings: report.findings }
}

/** The hosts do not know whether the run that has claimed them is on this workstation. null unless it is. */
function cureOfOwnRun({ id, cure }: Finding, chain: string, stateDir: string | undefined): Advice | null {
  if (id !== 'other-run' || stateDir === undefined) return null
  const named = commandsIn(cure).map(({ given }) => given['run'])
  const own = unfinishedBeside(stateDir, { chain, run: '' }).find(({ files }) => named.includes(files.run))
  return own === undefined ? null : waysOn(own, stateDir)
}

/** A host that is switched off takes ten seconds to fail. The others are inspected from this time on. */
const loginsMs = 4_000

/** Inspects the hosts that evha can log in to. `logins` has a finding for each of the others. */
export async function afterLogins<T>(
  whole: StepContext,
  inspect: (loggedIn: ReadonlySet<Host>, logins: Promise<readonly Finding[]>) => Promise<T>,
): Promise<T> {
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
  const [first] = await Promise.all([early.size === 0 ? null : inspect(early, logins), logins])
  return first !== null && early.size === reached.size ? first : inspect(reached, logins)
}

/** `limited` has the same hosts with a budget of time, for the questions to a cluster. */
async function preflightOn(
  { whole, limited }: { readonly whole: StepContext; readonly limited: StepContext },
  loggedIn: ReadonlySet<Host>,
  logins: Promise<readonly Finding[]>,
  last: { readonly before: LastCheck | undefined } | undefined,
): Promise<Pick<Preflight, 'seen' | 'reached'> & { readonly report: RawReport; readonly next?: LastCheck }> {
  const { runbook } = whole
  const reached = whole.nodes.filter((host) => loggedIn.has(host))
  const others = whole.others.filter((host) => loggedIn.has(host))
  const context = { ...whole, others, nodes: reached, peers: reached.filter((host) => host !== whole.source) }
  const refusalsOf = async (hosts: readonly Host[]) =>
    (await logins).filter(({ host }) => hosts.some(({ spec }) => spec.name === host))
  const all = [...reached, ...others]
  const isNew = runbook.newChain !== null
  const inspect = isNew ? bareHosts : liveHosts
  const {
    findings: onHosts,
    facts,
    rows,
    isCluster,
  } = (await isSettledCluster(context, isNew))
    ? { findings: [], facts: null, rows: null, isCluster: true }
    : await inspect(context)
  if (isCluster) {
    const isReached = ({ spec }: Host) => all.some((host) => host.spec === spec)
    const asked = new Set([...limited.nodes, ...limited.others].filter(isReached))
    const snapshot = await snapshotOf(limited, asked, logins, last?.before)
    const verdict = judge(snapshot)
    const heights = verdict.roster.seats.map(({ is, height }) => (is === 'in' ? height : null))
    const next = lastCheckAfter(snapshot, heights, last?.before)
    return { report: clusterReport(runbook, snapshot, verdict), seen: null, reached: all, next }
  }
  const onDa =
    last === undefined || facts === null ? null : await singleAgainstDa(context, facts.head, last.before)
  const unreached = await refusalsOf(whole.nodes)
  // A route to an address that no host has looks like a closed port, and `--fix` must not install it.
  const hasAddresses = !onHosts.some(({ id }) => id === 'address-not-on-host')
  const findings = [
    ...hookFindings(runbook),
    ...unreached,
    ...onHosts,
    ...(onDa?.findings ?? []),
    ...(await refusalsOf(whole.others)),
    ...(rows === null || reached.length === 0 || !hasAddresses ? [] : await trafficFindings(context, false)),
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
    ...(onDa?.next === undefined ? {} : { next: onDa.next }),
  }
}

/** A healthy host answers all questions of one check in a few seconds, and in about a minute when it is 600 ms away. */
const hostBudgetMs = 180_000

function withBudgets(whole: StepContext): StepContext {
  const limited = new Map(
    [...whole.nodes, ...whole.others].map((host) => [
      host,
      { ...host, remote: withTimeBudget(host.remote, hostBudgetMs) },
    ]),
  )
  const limit = (host: Host) => limited.get(host) ?? host
  const { source, nodes, peers, others } = whole
  return {
    ...whole,
    source: limit(source),
    nodes: nodes.map(limit),
    peers: peers.map(limit),
    others: others.map(limit),
  }
}

/** The snapshot of a cluster, with the proxies and full nodes that evha cannot log in to. */
export async function snapshotOf(
  whole: StepContext,
  loggedIn: ReadonlySet<Host>,
  logins: Promise<readonly Finding[]>,
  last?: LastCheck | typeof uncompared,
): Promise<Snapshot> {
  const reached = (hosts: readonly Host[]) => hosts.filter((host) => loggedIn.has(host))
  const snapshot = await inspectCluster(
    { ...whole, others: reached(whole.others) },
    reached(whole.nodes),
    last,
  )
  const refusals = (await logins).filter(({ host }) => whole.others.some(({ spec }) => spec.name === host))
  if (refusals.length === 0) return snapshot
  return { ...snapshot, route: { value: [...refusals, ...(ifKnown(snapshot.route) ?? [])] } }
}

/** The result for the hosts; `rows` is null when too little could be read. */
interface InspectedHosts {
  readonly findings: readonly Finding[]
  readonly facts: MigrationFacts['check'] | null
  readonly rows: CheckReport['facts'] | null
  readonly isCluster: boolean
}

async function liveHosts(context: StepContext): Promise<InspectedHosts> {
  const inspected = await checkHosts(context)
  const { facts } = inspected
  if (facts === null) return { ...inspected, rows: null }
  const fullNodesOn = await withFullNode(context, context.nodes, facts.execution)
  return { ...inspected, rows: told(facts, context.runbook, fullNodesOn) }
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

function told(
  facts: MigrationFacts['check'],
  runbook: LoadedRunbook,
  fullNodesOn: readonly string[],
): CheckReport['facts'] {
  const { daPlaces = [] } = facts
  return [
    ['chain', facts.chainId],
    ['head', String(facts.head)],
    ['block time', `${facts.blockTimeMs} ms`],
    ...(facts.pace === undefined ? [] : [['blocks', paceInWords(facts.pace)] as const]),
    ['data on disk', `${sizeInWords(facts.dataBytes)}`],
    ['proposer', facts.proposerAddress],
    ['DA', `${facts.daAddress}, namespace ${facts.daNamespace}`],
    [
      'largest round trip',
      roundTripInWords(facts.pace?.rttMaxMs === undefined ? facts.rttMaxMs : Math.round(facts.pace.rttMaxMs)),
    ],
    ['binary', `${facts.binarySha256.slice(0, 12)}…${facts.standIn ? ' (stand-in)' : ''}`],
    ['version', versionInWords({ version: facts.version ?? '', knownFlags: facts.knownFlags ?? null })],
    ...(daPlaces.length < runbook.nodes.length ? [] : lossRows(runbook, daPlaces, fullNodesOn)),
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
    await remote.run(reads('log in', ['true']))
    return null
  } catch (thrown) {
    rethrowUnless(thrown)
    const { host: to, port, user } = spec.ssh
    const login = `a login as ${user ?? 'the user of your ssh configuration'} to ${to}${port === undefined ? '' : `, port ${port}`}`
    return blocks('login-failed', spec.name, {
      what: thrown.message,
      why: 'evha must log in to every host',
      cure: thrown.advice,
      evidence: login,
    })
  }
}
