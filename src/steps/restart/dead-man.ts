// The dead-man switches of a restart of all members. A halt has none.

import { type Command, changes, script } from '../../base/command.ts'
import type { Armed } from '../../cluster/stop/all.ts'
import { OldOrNew, readDecision, type Sides } from '../../cluster/stop/old-or-new.ts'
import { clientRestartMaxMs, restartClientWords } from '../../evm/upgrade/restart-client.ts'
import { endDeadMan, removeDeadMan } from '../../host/dead-man/commands.ts'
import { deadManFiles } from '../../host/dead-man/place.ts'
import { afterRelease } from '../../host/fence/hold.ts'
import { remove } from '../../host/files/files.ts'
import { fileExists } from '../../host/files/swap.ts'
import { type FileSide, restoreTried } from '../../host/start-files/start-files.ts'
import { reloadUnits, startAgain } from '../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { clientRestartOf } from './clients.ts'
import type { RestartFacts } from './facts.ts'
import { putInPlace } from './new-files.ts'

type Context = StepContext<RestartFacts>

const decisionDir = ({ paths }: NodeSpec) => `${paths.evha}/restart`
const placeOf = ({ source: { spec } }: Context) => ({
  ...spec,
  paths: { ...spec.paths, evha: decisionDir(spec) },
})
/** A run arms its switches only once, so their key needs no epoch. */
const keyOf = ({ run, attempt }: Context) => ({ run, attempt, epoch: 0 })
const decisionOf = (context: Context) => new OldOrNew(context, placeOf(context), keyOf(context))

export const armedIn = (context: Context): Armed | undefined =>
  context.facts.weighRestart?.arms ? { key: keyOf(context), hosts: context.nodes } : undefined

/** The swap itself replaces the files that nobody has edited. */
export const giveFiles = (context: Context, { spec }: Host, files: 'new' | 'old'): Command =>
  restoreTried(
    context,
    spec,
    { gate: 'restart', side: 'now', which: 'edits' },
    putInPlace(spec, context.facts, files),
  )

export const startWith = (context: Context, { spec }: Host, side: FileSide): Command =>
  restoreTried(context, spec, { gate: 'restart', side }, afterRelease(spec, 'restart', startAgain(spec.unit)))

/** The client of a member that still runs has never had the new files. */
function restartClientIfDown(context: Context, host: Host): Command[] {
  const how = clientRestartOf(context, host, 'stay')
  if (how === null) return []
  const unlessUp = 'systemctl --quiet is-active "$1" >/dev/null 2>&1 || { shift; "$@"; }'
  const argv = script(unlessUp, host.spec.unit, 'setsid', '-w', ...restartClientWords(how))
  return [changes('restart the execution client with its old files', argv, { timeoutMs: clientRestartMaxMs })]
}

const sidesOf = (context: Context, host: Host): Sides => ({
  restoreOld: [giveFiles(context, host, 'old'), ...restartClientIfDown(context, host)],
  startOld: startWith(context, host, 'now'),
  startNew: startWith(context, host, 'next'),
})

export const armSwitches = (context: Context): Promise<void> =>
  decisionOf(context).arm(context.nodes, (host) => sidesOf(context, host))

/** From the first of these commands until the members start, only evha can start the peers. */
export async function chooseNew(context: Context): Promise<void> {
  const decision = decisionOf(context)
  if (!context.dryRun && (await readDecision(context, placeOf(context), keyOf(context))) === 'committed')
    return
  await decision.disarm(context.peers)
  await decision.commit()
}

/** Chooses the old files for all, unless a member may have started with the new ones. `context` has the hosts that answer. */
export async function hasChosenOld(context: Context): Promise<boolean> {
  if (armedIn(context) === undefined) return false
  if (context.nodes.includes(context.source)) return (await decisionOf(context).close()) === 'returned'
  if (context.facts.swapAll === undefined) return true
  const disarmed = await onEach(context.nodes, (host) =>
    fileExists(context, host, deadManFiles(host.spec).disarmed),
  )
  return Object.values(disarmed).includes(false)
}

/** Does what each switch would do, or has done. */
export async function returnAll(context: Context): Promise<void> {
  const decision = decisionOf(context)
  await onEach(context.nodes, async (host) => {
    const { restoreOld, startOld } = sidesOf(context, host)
    for (const command of [...restoreOld, startOld]) await decision.besideSwitch(host, command)
  })
  await onEach(context.nodes, (host) => runOk(context, host, endDeadMan(host.spec)))
}

export async function removeSwitch(context: Context, host: Host): Promise<void> {
  const { spec } = host
  for (const command of [
    removeDeadMan(spec),
    remove('remove the decision', [decisionDir(spec)]),
    reloadUnits(),
  ])
    await runOk(context, host, command)
}
