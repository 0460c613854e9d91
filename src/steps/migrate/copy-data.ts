import { advice, cited } from '../../base/advice.ts'
import { clientCopy } from '../../evm/client-copy/copy.ts'
import { hasClients, warmUp } from '../../evm/warm-up/warm-up.ts'
import { closeDirectCopy } from '../../host/copy/direct-ways.ts'
import { endDeadMan } from '../../host/dead-man/commands.ts'
import { takePermit } from '../../host/fence/permits.ts'
import { isUnitUp } from '../../host/systemd/unit-state.ts'
import { onEach, runOk, stuck } from '../../step-kit/run-command.ts'
import { done, notYet, toPeers } from '../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from './facts.ts'
import { copyStore } from './seed/passes.ts'

/** Copies the store to the peers while the chain runs, so that little is left to copy in the downtime. */
export const seedData: MigrationStep<'seedData'> = {
  name: 'seedData',
  plan: (context) => {
    const { peers, source, runbook } = context
    return [
      ...clientCopy.plan(context),
      ...(hasClients(context) ? warmUp.plan(context) : []),
      `copy the data of ${source.spec.name} to ${peers.length} peers while the chain runs, and then copy what has changed meanwhile`,
      ...(runbook.copy.via === 'relay'
        ? []
        : [
            `${runbook.copy.via === 'direct' ? '' : 'if the data is large, '}copy from host to host: ${source.spec.name} gets a temporary SSH key, which each peer accepts until the copy has ended`,
          ]),
    ]
  },
  precheck: refuseRunningPeers,
  apply: async (context) => {
    await revokeOldPermits(context)
    const copiedClients = await clientCopy.begin(context)
    if (!hasClients(context)) return copyStore(context)
    // The execution clients catch up while the store is copied: on a long chain they need far longer.
    await warmUp.begin(context)
    const copied = await copyStore(context)
    const warmedUp = await warmUp.follow(context)
    return { ...copied, ...(copiedClients === undefined ? {} : { copiedClients }), warmedUp }
  },
  verify: async (context, measured = {}) => {
    const { at, invocation, tables, copiedClients } = measured
    if (at === undefined) return notYet('the copy has not ended; it continues where it stopped')
    const warm = hasClients(context) ? await warmUp.verify(context, measured.warmedUp) : null
    if (warm?.done === false) return warm
    return done({
      bytes: measured.bytes ?? 0,
      passes: measured.passes ?? 0,
      lastPassBytes: measured.lastPassBytes ?? 0,
      lastPassMs: measured.lastPassMs ?? 0,
      manifestMs: measured.manifestMs ?? 0,
      at,
      ...(invocation === undefined ? {} : { invocation }),
      ...(tables === undefined ? {} : { tables }),
      ...(warm === null ? {} : { warmedUp: warm.output }),
      ...(copiedClients === undefined ? {} : { copiedClients }),
    })
  },
}

async function refuseRunningPeers(context: MigrationContext): Promise<void> {
  for (const peer of context.peers)
    if (await isUnitUp(context, peer))
      throw stuck(
        `${peer.spec.name}: ${peer.spec.unit} runs; evha never copies data under a running node`,
        advice`see on ${peer.spec.name} what started it: \`systemctl status ${peer.spec.unit}\`; once it is stopped, ${cited('resume')}`,
      )
}

/** A host that did not answer in an earlier abort or rollback may still have its permit. More peers than planned could then start. */
async function revokeOldPermits(context: MigrationContext): Promise<void> {
  await onEach(context.peers, async (peer) => {
    // The dead-man switch of an earlier rollback would give the permit back.
    await runOk(context, peer, endDeadMan(peer.spec))
    await runOk(context, peer, takePermit(peer.spec, 'raft'))
  })
}

/** Ends what the seeding left running, and removes its temporary files. Safe to repeat. */
export async function endSeeding(context: MigrationContext): Promise<void> {
  await closeDirectCopy(toPeers(context))
  if (hasClients(context)) await warmUp.undo(context)
  await clientCopy.undo(context)
}
