import { advice, thenResume } from '../../../base/advice.ts'
import { blocksBetween } from '../../../chain/blocks.ts'
import { resumeSubmissions } from '../../../chain/da/before-stop.ts'
import { downtimeAfter, downtimeBetween } from '../../../chain/downtime.ts'
import { heightOf } from '../../../chain/head.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { awaitFirstBlock } from '../../../cluster/single/first-block.ts'
import { clientsBack } from '../../../evm/clients-back.ts'
import { afterStop, fitClient } from '../../../evm/fit-client.ts'
import { endDeadMan } from '../../../host/dead-man/commands.ts'
import { deadManFiles } from '../../../host/dead-man/place.ts'
import { fencedFile, putKeyBack } from '../../../host/fence/key-aside.ts'
import { givePermit, listPermits } from '../../../host/fence/permits.ts'
import { digests, readDigests } from '../../../host/files/files.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { endRestoring, restoreTried } from '../../../host/start-files/start-files.ts'
import { isUp, killUnit, resetFailed, startUnit, type UnitState } from '../../../host/systemd/systemd.ts'
import { sourceFilesSeen } from '../../../host/systemd/unit-files.ts'
import { isUnitUp, unitStateOn } from '../../../host/systemd/unit-state.ts'
import { orNull, runOk, stuck, until } from '../../../step-kit/run-command.ts'
import { done, fact, notYet } from '../../../step-kit/step.ts'
import type { Downtime } from '../../../step-kit/window-figures.ts'
import { release } from '../../../traffic/intake.ts'
import { single } from '../../../traffic/proxy-config.ts'
import { seenUsers } from '../../../traffic/users.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { filesOf } from '../tried-files.ts'

const newBlockTimeoutMs = 60_000
/**
 * How long to wait for a stop in progress. The chain is down meanwhile, and a kill loses nothing in a store that
 * continues alone.
 */
const stopMaxMs = 3_000

/** Before a window evha has stopped nothing, so the operator's files stay as they are. */
const hasWindow = ({ facts }: MigrationContext) => facts.arm !== undefined

export const checkConfigs: MigrationStep<'checkConfigs'> = {
  name: 'checkConfigs',
  plan: ({ source }) => [
    `restore the files with which ${source.spec.name} passed its trial start, and keep edited ones beside them`,
  ],
  apply: async (context) => {
    if (hasWindow(context))
      await runOk(context, context.source, restoreTried(context, context.source.spec, filesOf.sequencer))
    return {}
  },
  verify: async (context, measured) => {
    const { source, facts } = context
    if (measured === undefined) return notYet('the files were not compared yet')
    // An earlier release has opened its window without a copy.
    if (!hasWindow(context) || facts.weighCutover?.starts !== undefined || (await isUnitUp(context, source)))
      return done({})
    const seen = sourceFilesSeen(context)
    const now = readDigests(await runOk(context, source, digests(seen.map(({ path }) => path))))
    const changed = seen.filter(({ path, sha256 }) => now.get(path) !== sha256).map(({ path }) => path)
    if (changed.length === 0) return done({})
    throw stuck(
      `${source.spec.name}: ${changed.join(' and ')} changed since the run began`,
      advice`restore the old content, ${thenResume}`,
    )
  },
}

export const unfence: MigrationStep<'unfence'> = {
  name: 'unfence',
  plan: ({ source }) => [`put the key of ${source.spec.name} back, and give it the permit for single mode`],
  apply: async (context) => {
    const { source } = context
    if (hasWindow(context)) {
      const heights = afterStop(context, source, context.facts.stopSource?.height)
      // A client that does not answer may still fit, so the node gets its try.
      const unfit = await orNull(context, () => fitClient(context, source, heights, 0))
      if (unfit !== null) context.tell(unfit.why)
    }
    // The key comes first, because with the permit systemd may start the unit at any moment.
    await runOk(context, source, putKeyBack(source.spec))
    await runOk(context, source, givePermit(source.spec, 'single', 'durable'))
    return {}
  },
  verify: async (context) => {
    const { source } = context
    const permits = await runOk(context, source, listPermits(source.spec))
    if (!permits.includes('single durable')) return notYet(`${source.spec.name}: the permit is not back yet`)
    return (await fileExists(context, source, fencedFile(source.spec)))
      ? done({})
      : notYet(`${source.spec.name}: the key is not back yet`)
  },
}

/** The source's unit after a stop in progress; a stop that takes too long is ended by SIGKILL. */
async function awaitStopOrKill(context: MigrationContext): Promise<UnitState> {
  const { source } = context
  const inspect = () => unitStateOn(context, source)
  const settled = async () => {
    const unit = await inspect()
    return unit.active === 'deactivating' ? null : unit
  }
  const waits = { timeoutMs: stopMaxMs, everyMs: 200 }
  const unit = await until(context, waits, settled)
  if (unit !== null) return unit
  await runOk(context, source, killUnit(source.spec.unit))
  return (await until(context, waits, settled)) ?? inspect()
}

export const startSource: MigrationStep<'startSource'> = {
  name: 'startSource',
  plan: ({ source }) => [`start ${source.spec.unit} on ${source.spec.name} as the single sequencer`],
  /** The last check before one writer starts: no Raft process may be left that could be part of a quorum. */
  precheck: async (context) => {
    await onReachable(context, context.peers, async (peer) => {
      const unit = await unitStateOn(context, peer)
      if (isUp(unit))
        throw stuck(
          `${peer.spec.name}: ${peer.spec.unit} runs; evha does not start ${context.source.spec.name} beside it`,
        )
    })
  },
  apply: async (context) => {
    const { source } = context
    const heightBefore = context.facts.stopSource?.height ?? (await heightOf(context, source))
    const unit = await awaitStopOrKill(context)
    if (unit.active === 'failed') await runOk(context, source, resetFailed(source.spec.unit))
    const start = startUnit(source.spec.unit)
    if (unit.active !== 'active')
      await runOk(
        context,
        source,
        hasWindow(context) ? restoreTried(context, source.spec, filesOf.sequencer, start) : start,
      )
    await release(context, single)
    if (unit.active === 'active') await resumeSubmissions(context, source)
    return { heightBefore }
  },
  verify: async (context, measured) => {
    const { source } = context
    const unit = await unitStateOn(context, source)
    // The next step finds out why a node has ended at once.
    if (!isUp(unit) && measured === undefined)
      return notYet(`${source.spec.name}: ${source.spec.unit} is ${unit.active}`)
    return done({ heightBefore: measured?.heightBefore ?? context.facts.stopSource?.height ?? null })
  },
}

export const seeBlock: MigrationStep<'seeBlock'> = {
  name: 'seeBlock',
  plan: ({ source }) => [
    `stop the dead-man switch of ${source.spec.name}`,
    `wait for a new block of ${source.spec.name}`,
  ],
  /** Not earlier: if evha dies on the way back, the dead-man restores the old sequencer. */
  apply: async (context) => {
    await runOk(context, context.source, endDeadMan(context.source.spec))
    const above = fact(context, 'startSource').heightBefore
    const restore = hasWindow(context) ? { restore: filesOf.sequencer } : {}
    const block = await awaitFirstBlock(context, context.source, {
      above,
      timeoutMs: newBlockTimeoutMs,
      ...restore,
    })
    const { unreached = [] } = context.facts.disarm ?? {}
    const reached = context.nodes.filter(({ spec }) => !unreached.includes(spec.name))
    return { ...block, ...(await endRestoring(context, reached, 'keep')) }
  },
  verify: async (context, measured) => {
    const { source } = context
    if (await fileExists(context, source, deadManFiles(source.spec).armed))
      return notYet(`${source.spec.name}: its dead-man switch is still armed`)
    const height = measured?.height
    if (height === undefined) return notYet(`${source.spec.name}: no new block was seen yet`)
    const standstill = await downtimeOfReturn(context, height)
    return done({
      ...measured,
      height,
      ...(standstill === null ? {} : { standstill }),
      ...(context.facts.fence === undefined ? {} : await seenUsers(context)),
      ...(await clientsBack(context, [source], height)),
    })
  },
}

/** When the last block before the stop is unknown, how many blocks to search after a known one. */
const blocksMax = 50
/** A shorter pause, in block times, is no downtime. */
const usualBlocks = 3

/**
 * How long the chain was down for the way to the window and back, read from the restarted sequencer; null when it
 * never stopped.
 */
async function downtimeOfReturn(context: MigrationContext, head: number): Promise<Downtime | null> {
  const { source, facts } = context
  if (facts.stopSource !== undefined) return downtimeAfter(context, source, facts.stopSource.height)
  // The stop itself failed, so the last block is unknown: it is the one before the longest pause.
  const from = facts.fence?.noted.height
  if (from === undefined) return null
  const blocks = (await blocksBetween(context, source, from, Math.min(head, from + blocksMax))) ?? []
  const longest = blocks
    .flatMap((first, k) => {
      const last = blocks[k - 1]
      return last === undefined ? [] : [downtimeBetween(last, first)]
    })
    .toSorted((one, other) => lengthOf(other) - lengthOf(one))[0]
  const usualMs = usualBlocks * fact(context, 'check').blockTimeMs
  return longest === undefined || lengthOf(longest) <= usualMs ? null : longest
}

const lengthOf = ({ lastBlockTimeMs, firstBlockTimeMs }: Downtime) => firstBlockTimeMs - lastBlockTimeMs
