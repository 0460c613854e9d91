import { advice, cited } from '../../../base/advice.ts'
import { EvhaError } from '../../../base/errors.ts'
import { heightOf } from '../../../chain/head.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { orSilent } from '../../../cluster/single/unseen.ts'
import { type Around, carefulOn, holdMembers } from '../../../cluster/stop/all.ts'
import { fencingToken } from '../../../host/dead-man/commands.ts'
import { parseDecision, readDecisionFile } from '../../../host/fence/decision.ts'
import { fencedFile, setKeyAside } from '../../../host/fence/key-aside.ts'
import { takePermit } from '../../../host/fence/permits.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { type HostInspection, inspectHostState } from '../../../host/inspect.ts'
import { restoreTried } from '../../../host/start-files/start-files.ts'
import { disableUnit, isUp } from '../../../host/systemd/systemd.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import { runCommand, runOk } from '../../../step-kit/run-command.ts'
import { fact, type Host } from '../../../step-kit/step.ts'
import { holdAndSeal, runningFirst } from '../../../traffic/intake.ts'
import type { MigrationContext, MigrationFacts } from '../facts.ts'
import { membersOf } from '../members.ts'
import { filesOf } from '../tried-files.ts'
import { armSwitch, inspectSwitch } from './dead-man-switch.ts'
import { finalityAmong } from './finality.ts'

/**
 * Stops every node that answers, and forbids it to run Raft. All dead-man switches are armed first, and a member is
 * stopped only while its switch would start it again. Safe to repeat. Throws when the hosts have started the cluster
 * again. Once the stores are `ranked`, one such host is enough, because blocks may have been made since.
 */
export async function holdDown(
  context: MigrationContext,
  when: 'first' | 'again' | 'ranked',
): Promise<MigrationFacts['stopAll']> {
  const kept = await armSwitches(context, when === 'ranked')
  const armed = { key: fencingToken(context), hosts: kept }
  // This reloads systemd, so it is done while the chain runs. After a reboot the switch enables the unit again.
  if (when === 'first' && !context.dryRun)
    await onReachable(context, kept, async (host) => {
      if ((await unitStateOn(context, host)).unitFileState === 'enabled')
        await runOk(context, host, carefulOn(host, armed)(disableUnit(host.spec.unit)))
    })
  const stopAll = await holdMembers(context, context.nodes, 'rollback', armed)
  const readDa = await sealFirst(context, when === 'first')
  const around: Around = async (host, stop) => {
    const { spec } = host
    const careful = carefulOn(host, armed)
    // A repeated call runs while the chain is down, and mostly finds nothing to do.
    const isHeld = when !== 'first' && isHeldIn(await inspectHostState(context, host))
    if (!isHeld) {
      await runOk(context, host, careful(takePermit(spec, 'raft')))
      const state = await unitStateOn(context, host)
      const disable = async () =>
        state.unitFileState === 'enabled' && runOk(context, host, careful(disableUnit(spec.unit)))
      await (isUp(state) ? stop(disable) : disable())
    }
    // The node's program reads the stores, and needs its files for that.
    if (when !== 'first') await restoreEdited(context, host)
    if (host === context.source) {
      // It gets this permit back at the very end; one that a broken-off rollback gave would start it too early.
      if (!isHeld) await runOk(context, host, careful(takePermit(spec, 'single')))
      await runOk(context, host, careful(setKeyAside(spec)))
    }
  }
  const stopped = await stopAll(when === 'ranked' ? { around, order: 'anyOrder' } : { around })
  return { ...stopped, ...(readDa && { readDa }) }
}

async function restoreEdited(context: MigrationContext, host: Host): Promise<void> {
  await runCommand(
    context,
    host,
    restoreTried(context, host.spec, { ...filesOf.memberAgain, which: 'edits' }),
  )
}

const isHeldIn = ({ permits, unit }: HostInspection) =>
  permits === '' && !isUp(unit) && unit.unitFileState !== 'enabled'

/**
 * The same in a later step, for whatever came up since. Returns true when every host was seen to be held already. A dry
 * run has stopped nothing, and would list every stop again.
 */
export async function keepDown(context: MigrationContext, stores?: 'ranked'): Promise<boolean> {
  const isHeld = !context.dryRun && (await isStillHeld(context))
  if (context.dryRun) for (const host of context.nodes) await restoreEdited(context, host)
  else if (isHeld) await onReachable(context, context.nodes, (host) => restoreEdited(context, host))
  else await holdDown(context, stores ?? 'again')
  return isHeld
}

/** Whether `holdDown` would find nothing to do. The chain is down, so all is asked in one round trip. */
async function isStillHeld(context: MigrationContext): Promise<boolean> {
  // Each question to a silent host costs its time limit.
  if (!mayKeep(context) || context.facts.stopAll?.unreached.length !== 0) return false
  const { source, nodes } = context
  const questions = [
    ...nodes.map((host) => async () => isHeldIn(await inspectHostState(context, host))),
    ...membersOf(context).map((host) => async () => (await inspectSwitch(context, host)) === 'armed'),
    async () => !(await fileExists(context, source, fencedFile(source.spec))),
  ]
  return (await Promise.all(questions.map(orSilent))).every((is) => is === true)
}

/** Only while a member runs: `holdDown` is repeated while the chain is down, and must cost nothing then. */
async function sealFirst(context: MigrationContext, isFirst: boolean): Promise<string[] | undefined> {
  if (context.runbook.traffic.route === null && !isFirst) return undefined
  const heads = await Promise.all(context.nodes.map((host) => orSilent(() => heightOf(context, host))))
  const running = context.nodes.filter((_, k) => heads[k] !== null)
  if (running.length === 0) return undefined
  const { readDa, ...wait } = isFirst ? await finalityAmong(context, running) : { readDa: undefined }
  await holdAndSeal(context, {
    who: runningFirst(running, context.nodes),
    pace: fact(context, 'check'),
    until: 'empty',
    insists: true,
    ...wait,
  })
  return readDa?.()
}

/** Hosts whose dead-man switch is armed now. Throws when so many may have gone on by themselves. */
async function armSwitches(context: MigrationContext, isRanked: boolean): Promise<readonly Host[]> {
  if (!mayKeep(context)) return []
  const enough = isRanked ? 1 : context.quorum
  // The commit is reverted on the strength of this look, so a guess that it has been must not hide a host that went on.
  const mustSee = isRanked && context.facts.restoreBest !== undefined
  const taken = await (mustSee ? isSeenTakenBack : isTakenBack)(context)
  const wanted = taken ? [context.source] : membersOf(context)
  const states = new Map<Host, Awaited<ReturnType<typeof inspectSwitch>>>()
  const { unreached } = await onReachable(context, wanted, async (host) => {
    states.set(host, await inspectSwitch(context, host))
  })
  const wentOn = [...states].flatMap(([{ spec }, state]) => (state === 'wentOn' ? [spec.name] : []))
  // One that does not answer may have done the same. So few that they are no quorum have signed nothing.
  if (!taken && wentOn.length > 0 && wentOn.length + unreached.length >= enough)
    throw overtaken(context, wentOn)
  const unarmed = [...states].flatMap(([host, state]) => (state === 'armed' ? [] : [host]))
  await onReachable(context, unarmed, (host) => armSwitch(context, host))
  return [...states.keys()]
}

/**
 * Nothing starts the cluster again by itself once the operator was asked, because a block may be signed twice then, or once one
 * was.
 */
export const mayKeep = ({ facts }: MigrationContext) =>
  facts.stopWriters === undefined && facts.weighUnseen === undefined

/** Whether this rollback has taken the commit back: from then on the chain is that of node-1 alone. Throws when it is silent. */
export async function isSeenTakenBack(context: MigrationContext): Promise<boolean> {
  const said = await runOk(context, context.source, readDecisionFile(context.source.spec))
  return parseDecision(said)?.decision === 'returned'
}

/** The same, or it may have: nothing is taken back before the best store is there. */
export const isTakenBack = async (context: MigrationContext): Promise<boolean> =>
  (await orSilent(() => isSeenTakenBack(context))) ?? context.facts.restoreBest !== undefined

/** The run goes on with the cluster: it is not stopped a second time unasked. */
export const overtaken = ({ run, runbook }: MigrationContext, wentOn: readonly string[]) =>
  new EvhaError({
    kind: 'interrupted',
    message: `the hosts have ended the rollback: ${wentOn.join(', ')} heard nothing from this workstation for ${runbook.window.deadManSeconds} s, or rebooted, and started the cluster again`,
    changedAnything: 'yes',
    retryable: true,
    hint: advice`${cited('rollback', { run })} begins it again`,
  })
