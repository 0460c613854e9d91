import { advice, cited } from '../../../base/advice.ts'
import { EvhaError } from '../../../base/errors.ts'
import { resumeSubmissions } from '../../../chain/da/before-stop.ts'
import { heightOf } from '../../../chain/head.ts'
import { lazyMs } from '../../../chain/lazy.ts'
import { refusingLoops } from '../../../cluster/crash-loop.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { dropBest } from '../../../cluster/single/best-store.ts'
import { endDeadMan } from '../../../host/dead-man/commands.ts'
import { fencedFile, putKeyBack } from '../../../host/fence/key-aside.ts'
import { allowRaft } from '../../../host/fence/permits.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { inspectHostState } from '../../../host/inspect.ts'
import { restoreTried } from '../../../host/start-files/start-files.ts'
import { staged } from '../../../host/systemd/unit-files.ts'
import { runOk, stuck, until } from '../../../step-kit/run-command.ts'
import { done, type Host, notYet } from '../../../step-kit/step.ts'
import { release } from '../../../traffic/intake.ts'
import { startPeer } from '../cutover/start-peer.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { membersOf } from '../members.ts'
import { filesOf } from '../tried-files.ts'
import { isTakenBack } from './hold-down.ts'

/** A whole cluster took 6.6 to 8.4 s from its start to the first block, and the leader's P2P wait can add 30 s. */
const leadsTimeoutMs = 90_000

/** Gives the rollback up for the cluster: starts every former member from its own store and Raft log. */
export const startAgain: MigrationStep<'startAgain'> = {
  name: 'startAgain',
  plan: ({ nodes }) => [`restore the Raft permits of ${nodes.length} members, and start them as they were`],
  precheck: async (context) => {
    if (await isTakenBack(context))
      throw stuck(
        `${context.source.spec.name}: the commit was reverted, or may have been, so this node may have made blocks as the single sequencer since`,
        advice`${cited('rollback')} continues with the single sequencer`,
      )
  },
  apply: async (context) => {
    const started: string[] = []
    await onReachable(context, membersOf(context), async (host) => {
      if (!(await startMemberAgain(context, host))) return
      started.push(host.spec.name)
      // With its permit and an enabled unit, systemd restarts it after any failure.
      await runOk(context, host, endDeadMan(host.spec))
    })
    await onReachable(context, [context.source], async ({ spec }) => {
      await runOk(context, context.source, dropBest(spec))
    })
    await release(context, context.nodes)
    await onReachable(context, membersOf(context), (host) => resumeSubmissions(context, host))
    return { started: started.sort() }
  },
  /** A node's RPC opens only when there is a leader. */
  verify: async (context, measured) => {
    const left = await notGivenBack(context)
    if (left.length > 0)
      return notYet(`${left.join(', ')}: the key, the Raft permit or the start at boot is not restored yet`)
    const timeoutMs = measured === undefined ? 2_000 : leadsTimeoutMs
    const refuseLoops = refusingLoops(context, membersOf(context), context.quorum)
    const open = await until(context, { timeoutMs, everyMs: 500 }, async () => {
      const heights = await heightsOf(context)
      return heights.size >= context.quorum ? heights : refuseLoops().then(() => null)
    })
    if (open === null) return notYet('no majority of the members follows a leader yet')
    if (!(await makesBlock(context, Math.max(...open.values()), timeoutMs)))
      return notYet('the cluster has a leader, but no new block yet')
    return done({ started: [...open.keys()] })
  },
  irreversible: 'the cluster produces blocks again',
  keepsJournal: 'first',
}

/** The heads of the members that answer, by name. */
async function heightsOf(context: MigrationContext): Promise<Map<string, number>> {
  const asked = membersOf(context).map(async (host) => {
    const height = await heightOf(context, host).catch(() => null)
    return height === null ? [] : [[host.spec.name, height] as const]
  })
  return new Map((await Promise.all(asked)).flat())
}

/** A new leader waits for a silent DA before its first block (node.md: DA at a start). A lazy chain owes no block. */
async function makesBlock(context: MigrationContext, head: number, timeoutMs: number): Promise<boolean> {
  if (lazyMs(context) > 0) return true
  const risen = await until(context, { timeoutMs, everyMs: 250, dryRun: true }, async () => {
    context.passing('waiting for a new block; a leader first asks DA, for up to a minute')
    return Math.max(...(await heightsOf(context)).values()) > head ? true : null
  })
  return risen !== null
}

/** False for a host that never was a member; the next step lets it join. */
async function startMemberAgain(context: MigrationContext, host: Host): Promise<boolean> {
  const { spec } = host
  if (!(await wasMember(context, host))) return false
  await runOk(context, host, restoreTried(context, spec, filesOf.memberAgain))
  if (host === context.source) await runOk(context, host, putKeyBack(spec))
  await runOk(context, host, allowRaft(spec))
  try {
    await startPeer(context, host)
  } catch (thrown) {
    context.signal.throwIfAborted()
    if (!(thrown instanceof EvhaError) || thrown.kind === 'unreachable') throw thrown
    context.tell(`${thrown.message}; the others keep running`)
  }
  return true
}

/** Members that would not start after an end or a reboot. */
async function notGivenBack(context: MigrationContext): Promise<string[]> {
  const left: string[] = []
  await onReachable(context, membersOf(context), async (host) => {
    if (!(await wasMember(context, host))) return
    const { permits, unit } = await inspectHostState(context, host)
    const hasKey = host !== context.source || (await fileExists(context, host, fencedFile(host.spec)))
    if (!permits.includes('raft') || unit.unitFileState === 'disabled' || !hasKey) left.push(host.spec.name)
  })
  return left.sort()
}

/**
 * A source whose staged unit is still there never became a member. A node without its Raft directory would bootstrap a
 * cluster of its own.
 */
async function wasMember(context: MigrationContext, host: Host): Promise<boolean> {
  if (host === context.source && (await fileExists(context, host, staged(host.spec).unit))) return false
  return fileExists(context, host, host.spec.raftDir)
}
