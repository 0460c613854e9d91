import { EvhaError } from '../../../base/errors.ts'
import { endDeadMan } from '../../../host/dead-man/commands.ts'
import { allowRaft } from '../../../host/fence/permits.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { staged } from '../../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import { done, fact, type Host, notYet } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { hostsNamed, membersOf } from '../members.ts'
import { joining } from './join-source.ts'
import { type PeerStart, startPeer } from './start-peer.ts'

/** Starts the other peers, and makes the source a member. The cluster already makes blocks. */
export const startRest: MigrationStep<'startRest'> = {
  name: 'startRest',
  plan: ({ source }) => [
    'start the remaining peers, and enable the units of all',
    `start ${source.spec.name} as a member, with its key and the member's files; keep its old files for a rollback`,
  ],
  apply: async (context) => {
    const peers = hostsNamed(context, fact(context, 'proveEqual').equal)
    const starts = new Map(
      peers.map((peer) => [peer, startOrLeaveToHealing(context, peer, { permit: 'durable' })]),
    )
    // When peers are lost, the quorum needs the source, so it joins whatever became of them.
    const joined = joinSource(context)
    const enabled = enableAfterStarts(context, starts, joined)
    for (const one of await Promise.allSettled([enabled, joined]))
      if (one.status === 'rejected') throw one.reason
    return {}
  },
  /**
   * Right after the starts a member may be down, and the next step heals it. After a crash it may never have been
   * started.
   */
  verify: async (context, measured) => {
    const started: string[] = []
    for (const host of membersOf(context)) {
      const unit = await unitStateOn(context, host)
      if (unit.unitFileState !== 'enabled')
        return notYet(`${host.spec.name}: ${host.spec.unit} is not enabled yet; a reboot would not start it`)
      const isUp = unit.active === 'active' || unit.active === 'activating'
      if (!isUp && measured === undefined)
        return notYet(`${host.spec.name}: ${host.spec.unit} is ${unit.active}`)
      if (isUp) started.push(host.spec.name)
    }
    const { source } = context
    if (await fileExists(context, source, staged(source.spec).unit))
      return notYet(`${source.spec.name}: the member's unit has not replaced the sequencer's yet`)
    return done({ started })
  },
  irreversible: 'the cluster produces; its members are only added to',
  keepsJournal: 'first',
}

/** A member that does not start now may start by itself in a moment, or the next step heals it; the others continue. */
async function startOrLeaveToHealing(
  context: MigrationContext,
  host: Host,
  options?: PeerStart,
): Promise<void> {
  try {
    await startPeer(context, host, options)
  } catch (thrown) {
    context.signal.throwIfAborted()
    if (!(thrown instanceof EvhaError) || thrown.kind === 'unreachable') throw thrown
    context.tell(`${thrown.message}; the cluster keeps running, and evha tries this node again next`)
  }
}

/**
 * Makes the source a member: keeps its old files, puts the staged ones in place, brings its key back, gives the Raft
 * permit, releases the store lock and starts the unit.
 */
async function joinSource(context: MigrationContext): Promise<void> {
  const { source } = context
  // The dead-man may be doing the same; the run continues its work.
  await runOk(context, source, endDeadMan(source.spec))
  for (const command of joining(context)) await runOk(context, source, command)
  await startOrLeaveToHealing(context, source)
}

/** A lost or slow host keeps the others from being enabled for this long. */
const enableAfterMs = 5_000

/**
 * Enabling a unit makes systemd read all units again. While only a quorum runs, one busy host ends the leader's lease, so
 * this waits for all starts first.
 */
function enableAfterStarts(
  context: MigrationContext,
  starts: ReadonlyMap<Host, Promise<void>>,
  joined: Promise<void>,
) {
  const allRun = Promise.race([
    Promise.allSettled([...starts.values(), joined]),
    context.sleep(enableAfterMs),
  ])
  return onEach([...starts.keys()], async (peer) => {
    await Promise.all([starts.get(peer), allRun])
    await runOk(context, peer, allowRaft(peer.spec))
  })
}
