import { evha } from '../../base/advice.ts'
import { changes } from '../../base/command.ts'
import { rethrowUnless } from '../../base/errors.ts'
import { outdated } from '../../base/release.ts'
import { WhyNot } from '../../base/why-not.ts'
import { isHealing, standingAfterFix } from '../../check/cures.ts'
import { tryPresentFiles } from '../../check/preflight/starts/untried.ts'
import { isDisagreement } from '../../check/rules/membership.ts'
import { restoresFiles } from '../../check/rules/outcomes.ts'
import { newerOn, noteRelease } from '../../cluster/member/noted-release.ts'
import { renderRedacted } from '../../remote/render.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import type { CheckReport, Cure } from '../../run/api.ts'
import { withRunbook } from '../../run/with-runbook.ts'
import { realWorld } from '../../run/world.ts'
import { loadRunbook } from '../../runbook/load.ts'
import type { Finding, Fix } from '../../step-kit/finding.ts'
import { orNull } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { noteProxies } from '../../traffic/installed-route.ts'
import { afterCheck } from './check.ts'
import { type Change, runbookChanges } from './fix-runbook.ts'
import { cureOf, untilCured } from './look-again.ts'

/** One change by `check --fix`, listed before it is made. */
export type PlannedFix = Omit<Change, 'apply'>

/** The same change afterwards; `failed` is the host's error, null when it succeeded. */
export interface DoneFix extends PlannedFix {
  readonly failed: string | null
}

export interface Fixed {
  /** The findings afterwards; unchanged when nothing was done. */
  readonly report: CheckReport
  readonly planned: readonly PlannedFix[]
  /** null when consent was refused and nothing was done. */
  readonly done: readonly DoneFix[] | null
  /** Absent when nothing was done, or a change has failed. */
  readonly cure?: Cure
}

const unmeasured: readonly Finding['id'][] = ['not-checked', 'host-lost', 'login-failed']

/**
 * While one of these stands, `check` cannot see the next fix. The proxy's unit names the HAProxy that its host has. Only a forwarder
 * that listens shows the address of a proxy behind NAT. A retired proxy stays admitted until it is removed.
 */
const hideFixes: readonly Finding['id'][] = ['haproxy-missing', 'route-not-installed', 'proxy-retired']

/** A host's other fixes were planned from its damaged files, and could write the damage back. So they wait for the next round. */
export const fixableNow = (findings: readonly Finding[]): Finding[] =>
  findings.filter(
    (one) => restoresFiles(one) || !findings.some((other) => restoresFiles(other) && other.host === one.host),
  )

/** `before` are the findings for which the round was planned. */
export type Round = Fixed & { readonly before: readonly Finding[] }

/** Checks the hosts, lists the safe cures, applies them after `consent`, and checks again. */
export const fixHosts = (...given: Parameters<typeof fixRound>): Promise<Fixed> =>
  inRounds(() => fixRound(...given))

/** One round, and a second one for the fixes that the first has uncovered. */
export async function inRounds(round: () => Promise<Round>): Promise<Fixed> {
  const { before, ...first } = await round()
  const hides = (one: Finding) => hideFixes.includes(one.id) || restoresFiles(one)
  const hasUncovered = before.some(hides) && first.report.findings.some(({ fix }) => fix !== undefined)
  if (first.done === null || first.cure === undefined || first.cure.state === 'stands' || !hasUncovered)
    return first
  const { before: _, ...second } = await round()
  if (second.done === null) return { ...first, report: second.report }
  return { ...second, planned: [...first.planned, ...second.planned], done: [...first.done, ...second.done] }
}

async function fixRound(
  runbookPath: string,
  stateDir: string,
  consent: (planned: readonly PlannedFix[]) => Promise<boolean>,
  ask: PassphraseOf | undefined,
  tell: (text: string) => void,
  mayDowngrade: boolean,
): Promise<Round> {
  const runbook = loadRunbook(runbookPath)
  const first = await afterCheck(
    runbook,
    ask,
    async ({ report, findings, reached, seen }, whole) => {
      const context = { ...whole, nodes: whole.nodes.filter((host) => reached.includes(host)) }
      const all = [
        ...fixableNow(findings).flatMap((finding) => changeFor(finding, reached)),
        ...findings.flatMap((finding) => trialFor(finding, context)),
        ...(seen === null ? [] : await runbookChanges(seen.context, stateDir)),
      ]
      const planned = all.map(({ apply: _, ...listed }) => listed)
      const newer = await newerOn(context)
      if (newer !== null && !mayDowngrade)
        throw outdated(newer, withRunbook(evha('check', { fix: true }), runbookPath, stateDir))
      const applies = planned.length > 0 && (await consent(planned))
      if (applies || (newer !== null && planned.length === 0)) await noteRelease(context)
      if (!applies) return { report, planned, done: null, before: findings }
      const done: DoneFix[] = []
      for (const { apply, ...listed } of all) done.push({ ...listed, failed: (await apply())?.why ?? null })
      const isCurrent = !findings.some(isDisagreement)
      if (isCurrent && done.every(({ failed }) => failed === null))
        await orNull(context, () => noteProxies(context))
      return { report, planned, done, before: findings }
    },
    stateDir,
  )
  if (first.done === null) return first
  const check = () =>
    afterCheck(loadRunbook(runbookPath), ask, (checked) => Promise.resolve(checked), stateDir)
  // A change that has failed has its own error, and no wait helps.
  if (first.done.some(({ failed }) => failed !== null)) return { ...first, report: (await check()).report }
  const hosts = first.done.map(({ host }) => host)
  let { report } = first
  const look = async () => {
    const now = await check()
    report = now.report
    const unknown = now.findings.filter(
      (one) => hosts.includes(one.host) && (isHealing(one) || unmeasured.includes(one.id)),
    )
    return { standing: standingAfterFix(fixableNow(first.before), now.findings), unknown }
  }
  const seen = await untilCured(look, (ms) => new Promise((wake) => realWorld.clock.after(ms, wake)), tell)
  const changed = `the fixes on ${[...new Set(hosts)].join(', ')} are applied`
  return { ...first, report, cure: cureOf(seen, { runbook, changed }, stateDir) }
}

/** `reached` has the members, and the hosts of proxies and full nodes. */
function changeFor({ host, what, fix }: Finding, reached: readonly Host[]): Change[] {
  if (fix === undefined) return []
  const on = reached.find(({ spec }) => spec.name === host)
  const commands = fix.commands.map((argv) => renderRedacted(changes('', argv)))
  const apply = async () =>
    on === undefined ? new WhyNot(`evha is not logged in to ${host}`) : applyFix(on, fix)
  return [{ host, what, commands, undo: fix.undo, apply }]
}

function trialFor({ id, host, what }: Finding, context: StepContext): Change[] {
  const on = context.nodes.find(({ spec }) => spec.name === host)
  if (id !== 'start-files-untried' || on === undefined) return []
  const commands = ['start its node on trial, in a private network and on an empty home']
  const undo = 'nothing to undo: evha removes the trial'
  return [{ host, what, commands, undo, apply: () => tryPresentFiles(context, on) }]
}

/** Runs one fix up to its first failure; null when all of it succeeded. */
async function applyFix({ remote }: Host, { commands, stdin }: Fix): Promise<WhyNot | null> {
  for (const [k, argv] of commands.entries()) {
    // A fix may install a package.
    const options = { timeoutMs: 180_000, ...(stdin === undefined || k > 0 ? {} : { stdin }) }
    try {
      const ended = await remote.run(changes(`fix: ${argv.join(' ')}`, argv, options))
      if (ended.kind === 'unknown') return new WhyNot(`not known whether this worked: ${ended.message}`)
      if (ended.exitCode !== 0)
        return new WhyNot(ended.stderr.trim() || `exit ${ended.exitCode ?? ended.signal}`)
    } catch (thrown) {
      rethrowUnless(thrown)
      return new WhyNot(thrown.message)
    }
  }
  return null
}
