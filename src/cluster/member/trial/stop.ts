import type { Advice } from '../../../base/advice.ts'
import { changes, script } from '../../../base/command.ts'
import { blocked } from '../../../base/errors.ts'
import { quoteAll } from '../../../base/quote.ts'
import { shellFile } from '../../../base/shell-files.ts'
import { duration } from '../../../base/time-words.ts'
import { lastProduced } from '../../../chain/blocks.ts'
import { leaveMarks, marksPath, noMarks, versionForMarks } from '../../../chain/da/marks.ts'
import { heightQuestion, whyNot } from '../../../chain/offline-height.ts'
import { lastWordsIn } from '../../../evnode/log/last-words.ts'
import { idleText, readLog } from '../../../evnode/log/logs.ts'
import { marksLog, marksLogName } from '../../../evnode/store/da-marks.ts'
import { readOfflineHeight, refusedAsFinal, toFirstBlockArgv } from '../../../evnode/store/store.ts'
import { stopTrialUnit } from '../../../evnode/unit/stop-trial.ts'
import { containerDir } from '../../../host/container/compose-file.ts'
import { holdsContainer } from '../../../host/container/contained.ts'
import { memberContainer } from '../../../host/container/launcher.ts'
import { installInOrder } from '../../../host/files/install-file.ts'
import { lockDir } from '../../../host/files/tree.ts'
import { parts } from '../../../host/inspect.ts'
import { asServiceUser, serviceUser } from '../../../host/service-user.ts'
import { readNodeFiles } from '../../../host/systemd/started-node.ts'
import {
  inspectStopped,
  msOf,
  parseStopRecord,
  stopAndRecordArgv,
} from '../../../host/systemd/stop-record.ts'
import { askToStop, isUp, logOf } from '../../../host/systemd/systemd.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { runCommand, runOk, until } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { StopTrial } from '../../../step-kit/window-figures.ts'
import { howItExecutes, makeThrowawayKey, throwawayKey } from './signing.ts'
import { copyStoreSettings } from './store-settings.ts'
import { endTrials, scratchOf, startTrial, type TrialContext, trialUnit } from './trial.ts'

/** The build to try, and what to do when it is refused. */
export interface Build {
  readonly binary: string
  readonly cure: Advice
  /** It will open a store that has got marks from evha, even if it closes its own. */
  readonly getsMarks?: boolean
}

const blocksWithinMs = 30_000
const stopWithinMs = 60_000
/** A node gives up its wait for DA after this time (node.md: Stop). The trial's DA refuses at once, which ends that wait early. */
const waitsForDaMs = 10_300
const quickStopMs = 1_000
/** A node that has not included its marked blocks after the first number of blocks may only be slow. */
const blocksBeforeStop = [4, 40]

/**
 * Runs a build as the single sequencer of a throwaway chain, and stops it as evha stops the live one. Throws when evha
 * could not stop or read that build safely.
 */
export async function tryStop(context: TrialContext, host: Host, build: Build): Promise<StopTrial> {
  const end = endTrials(host.spec)
  let log = ''
  for (const blocks of blocksBeforeStop) {
    await runOk(context, host, end)
    const seen = await runTrial(context, host, build, blocks).catch(async (thrown: unknown) => {
      await host.remote.run(end, context.signal)
      throw thrown
    })
    await runOk(context, host, end)
    if (!('lostMarks' in seen)) return seen
    log = seen.lostMarks
  }
  const why = build.getsMarks ? '' : 'does not close its store while blocks wait for DA, and '
  throw refusal(
    host,
    build,
    `${why}does not take the DA marks that evha gives its store, so finality would stop`,
    log,
  )
}

const refusal = ({ spec }: Host, { binary, cure }: Build, why: string, log: string) =>
  blocked(`${spec.name}: on a throwaway chain, ${binary} ${why}; ${lastWordsIn(log)}`, cure)

/** The throwaway chain as a node of this host. Everything of it lies in the trial's home. */
function throwawayOn({ spec, remote }: Host, binary: string): Host {
  const paths = { ...spec.paths, evha: scratchOf(spec), run: scratchOf(spec) }
  return {
    remote,
    spec: { ...spec, binary, paths, home: throwawayKey(spec).home, unit: trialUnit(spec, 'smoke') },
  }
}

async function runTrial(
  context: TrialContext,
  host: Host,
  build: Build,
  blocks: number,
): Promise<StopTrial | { readonly lostMarks: string }> {
  const node = throwawayOn(host, build.binary)
  const untried = await startThrowaway(context, host, node.spec)
  if (untried !== null) return { untried }
  const { invocation } = await unitStateOn(context, node)
  let log = ''
  const hasBlocks = await until(
    context,
    { timeoutMs: blocksWithinMs, everyMs: 150, dryRun: true },
    async () => {
      const isRunning = isUp(await unitStateOn(context, node))
      log = await runOk(context, node, logOf(invocation, 1_000))
      return (lastProduced(readLog(log)) ?? 0) >= blocks || (isRunning ? null : false)
    },
  )
  // An application of the operator's own may need more than evha can give a throwaway chain.
  if (hasBlocks !== true) return { untried: `it made no blocks on a throwaway chain; ${lastWordsIn(log)}` }
  const stopped = await stopThrowaway(context, node, invocation)
  const tookMarks = await hasIncluded(context, node)
  if (context.dryRun) return { untried: 'a dry run starts nothing' }
  const events = readLog(stopped.log)
  const [stored, logged] = [readOfflineHeight(stopped.storeSaid), lastProduced(events) ?? blocks]
  if (stored.kind !== 'height')
    throw refusal(
      host,
      build,
      `leaves a store that does not name its last block: ${whyNot(stored)}`,
      stopped.log,
    )
  if (stored.height < logged)
    throw refusal(host, build, `made block ${logged}, but its store ends at ${stored.height}`, stopped.log)
  const { stopMs, openMs } = stopped
  const hasHalted = events.some(({ kind }) => kind === 'halted')
  // The journal may not have the last lines of a quick stop yet.
  const isSeen = stopped.log.includes(idleText) || (!hasHalted && stopMs < quickStopMs)
  // With a slow DA, a node that evha cannot end does not come to close its store.
  const closesItself = isSeen && hasHalted
  if ((!closesItself || build.getsMarks) && !tookMarks) return { lostMarks: stopped.log }
  if (isSeen) return { stopMs, openMs, closesItself }
  return { stopMs: Math.max(stopMs, waitsForDaMs), openMs, closesItself, waitsUnseen: true }
}

/** Says that DA has the first two blocks, which a node without DA can know from nowhere else. */
const firstMarks = marksLog({ ...noMarks, header: { marks: [1, 2].map((block) => [block, 1]) } }, 1n)

const markFirstBlocks = (spec: NodeSpec, user: string) =>
  changes(
    'give the throwaway store DA marks',
    asServiceUser(user, script('mkdir -p "$1"\nbase64 -d > "$1/$2"', lockDir(spec), marksLogName)),
    { stdin: firstMarks.toString('base64') },
  )

/** Returns why evha cannot run this application apart from its chain; null when it runs. */
async function startThrowaway(
  context: TrialContext,
  host: Host,
  throwaway: NodeSpec,
): Promise<string | null> {
  const { spec } = host
  const { binary, home } = throwaway
  const user = serviceUser(context, spec)
  const files = await readNodeFiles(context, host)
  const { unit } = files
  const executes = await howItExecutes(context, host, unit)
  if (executes === null)
    return 'evha cannot play the execution client of this application here; for `evm` it needs perl'
  const made = await runCommand(context, host, makeThrowawayKey({ ...spec, binary }, user))
  if (made.exitCode !== 0) return `it made no throwaway chain; ${lastWordsIn(made.stderr)}`
  await copyStoreSettings(context, { ...host, spec: throwaway }, files)
  await runOk(context, host, markFirstBlocks(throwaway, user))
  const engine = executes === 'evm' ? `${home}/empty-engine.sh` : undefined
  if (engine !== undefined)
    await installInOrder(context, host, [
      { path: engine, text: shellFile('empty-engine.sh'), mode: 0o600, owner: user },
    ])
  const container = holdsContainer(unit) ? memberContainer(containerDir(spec)) : undefined
  const { passphraseFile } = throwawayKey(spec)
  await startTrial(
    context,
    host,
    'smoke',
    stopTrialUnit(unit, { name: spec.unit, binary, home, passphraseFile, engine, container }),
  )
  return null
}

async function stopThrowaway(context: TrialContext, node: Host, invocation: string) {
  const { spec } = node
  const version = await versionForMarks(context, node)
  if (version !== null || context.dryRun) await runOk(context, node, leaveMarks(spec, noMarks, version ?? 0n))
  const stop = stopAndRecordArgv(spec, 'trial', 1, {
    asks: quoteAll(askToStop(spec.unit).argv),
    marks: marksPath(spec),
    question: heightQuestion(context, spec),
    asksAlways: true,
  })
  await runOk(context, node, changes('stop the throwaway sequencer', stop, { timeoutMs: stopWithinMs }))
  const [hostTime = '', , recorded = '', log = ''] = parts(
    await runOk(context, node, inspectStopped(spec, 'trial', 1, invocation)),
    4,
  )
  const { stopAtMs = 0, exitAtMs = 0, storeSaid = '' } = parseStopRecord(recorded) ?? {}
  return { log, storeSaid, stopMs: exitAtMs - stopAtMs, openMs: msOf(hostTime) - exitAtMs }
}

async function hasIncluded(context: TrialContext, node: Host): Promise<boolean> {
  const argv = asServiceUser(serviceUser(context, node.spec), toFirstBlockArgv(node.spec))
  const { stdout, stderr } = await runCommand(
    context,
    node,
    changes('ask the throwaway store what is final', argv, { timeoutMs: stopWithinMs }),
  )
  return refusedAsFinal.test(stdout + stderr)
}

export const waitsUnseenInWords = `does not log "${idleText}", so evha cannot end its wait for DA at a stop`

/** A gate says when the stop is unknown, or slow. */
export function untriedStopRows(seen: StopTrial | undefined): (readonly [string, string])[] {
  if (seen === undefined) return []
  if ('untried' in seen) return [['stop not tried', seen.untried]]
  return seen.waitsUnseen
    ? [['slow stop', `this build ${waitsUnseenInWords}; that takes ${duration(seen.stopMs)}`]]
    : []
}
