import { EvhaError } from '../../../base/errors.ts'
import { endDeadMan } from '../../../host/dead-man/commands.ts'
import { allowRaft } from '../../../host/fence/permits.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { staged } from '../../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import { onEach, runOk } from '../../../step/run-command.ts'
import { done, fact, type Host, notYet } from '../../../step/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { joining } from './join-source.ts'
import { type PeerStart, startPeer } from './start-peer.ts'
import { hostsNamed } from './start-quorum.ts'

/** A lost or slow host keeps the others from being enabled for this long. */
const enableAfterMs = 5_000

export const startRest: MigrationStep<'startRest'> = {
  name: 'startRest',
  plan: ({ source }) => [
    'start the remaining peers, and enable the units of all',
    `replace config and unit of ${source.spec.name} by the staged ones, keep the old ones, restore its key, and start it as a member`,
  ],
  apply: async (context) => {
    const { equal } = fact(context, 'proveEqual')
    const rest = hostsNamed(context, equal)
    const starts = new Map(rest.map((peer) => [peer, orLater(context, peer, { permit: 'durable' })]))
    // When peers are lost, the quorum needs the source, so it joins whatever became of them.
    const joined = joinSource(context)
    const allRun = Promise.race([
      Promise.allSettled([...starts.values(), joined]),
      context.sleep(enableAfterMs),
    ])
    const both = await Promise.allSettled([
      onEach(rest, async (peer) => {
        // Enabling makes systemd read all units again. While only a quorum runs, one busy host ends the leader's lease.
        await Promise.all([starts.get(peer), allRun])
        await runOk(context, peer, allowRaft(peer.spec))
      }),
      joined,
    ])
    for (const one of both) if (one.status === 'rejected') throw one.reason
    return {}
  },
  /**
   * Right after the starts a member may be down, and the next step heals it. After a crash it may never have been
   * started.
   */
  verify: async (context, measured) => {
    const { equal } = fact(context, 'proveEqual')
    const members = [...hostsNamed(context, equal), context.source]
    const started: string[] = []
    for (const host of members) {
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
      return notYet(`${source.spec.name}: the staged unit was not swapped in`)
    return done({ started })
  },
  irreversible: 'the cluster produces; its members are only added to',
  keepsJournal: 'first',
}

/**
 * Makes the source a member: keeps its old files, puts the staged ones in place, brings its key back, gives the Raft
 * permit, ends the guard and starts the unit.
 */
async function joinSource(context: MigrationContext): Promise<void> {
  const { source } = context
  // The dead-man may be doing the same; the run continues its work.
  await runOk(context, source, endDeadMan(source.spec))
  for (const command of joining(context)) await runOk(context, source, command)
  await orLater(context, source)
}

/** A member that does not start now may start by itself in a moment, or the next step heals it; the others continue. */
async function orLater(context: MigrationContext, host: Host, options?: PeerStart): Promise<void> {
  try {
    await startPeer(context, host, options)
  } catch (thrown) {
    context.signal.throwIfAborted()
    if (!(thrown instanceof EvhaError) || thrown.kind === 'unreachable') throw thrown
    context.tell(`${thrown.message}; the cluster keeps running, and evha tries this node again next`)
  }
}
