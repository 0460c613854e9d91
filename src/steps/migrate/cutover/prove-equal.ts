import { replayAt } from '../../../evm/client-behind.ts'
import { clientOf } from '../../../evm/execution.ts'
import { tryFence } from '../../../host/fence/try-fence.ts'
import type { ClientStands } from '../../../step-kit/facts.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import { done, fact, notYet, type Verdict } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from '../facts.ts'
import { compareStores, listWithEqualHoles, takeEqualListings } from './copy/compare-stores.ts'
import { handed } from './handovers.ts'
import { peersNeeded, proveClients } from './prove-clients.ts'
import { tryTheFence } from './try-the-fence.ts'

/** Proves that every node to be started has the same store and execution client, and that the fence holds. */
export const proveEqual: MigrationStep<'proveEqual'> = {
  name: 'proveEqual',
  plan: (context) => [
    `compare the content of every store with ${context.source.spec.name}; at least ${context.quorum} peers, or all if there are fewer, must be equal`,
    ...(clientOf(context, context.source) === null
      ? []
      : [
          `ask every execution client for the last block: if it differs from that of ${context.source.spec.name}, evha does not start the node`,
        ]),
    `try to start ${context.source.spec.unit} on ${context.source.spec.name}: systemd must refuse`,
  ],
  apply: async (context) => {
    const [refusal, stores, clients] = await Promise.all([
      testFence(context),
      compareStores(context),
      proveClients(context),
    ])
    if (clients === null) return { refusal, ...stores }
    const proved = withClients(stores, clients)
    const { height: last } = fact(context, 'stopSource')
    const replay = replayAt(context, { stands: clients, names: proved.equal, last })
    return { refusal, ...proved, clients, replay }
  },
  changesOnly: async (context) => {
    await runOk(context, context.source, tryFence(context.source.spec))
    if (takeEqualListings(context) === null) await listWithEqualHoles(context)
  },
  verify: (context, measured = {}) => Promise.resolve(verifyEnoughEqual(context, measured)),
}

/** The result of the test that ran beside the last pass. If this process made none, it makes one now. */
function testFence(context: MigrationContext): Promise<string> {
  return handed.refusal.take(context) ?? tryTheFence(context)
}

/** A node is not started if its client holds another chain, or if its store differs. */
export function withClients<T extends Pick<MigrationFacts['proveEqual'], 'equal' | 'different'>>(
  stores: T,
  clients: ClientStands,
): T {
  const different = { ...stores.different }
  for (const name of stores.equal) {
    const why = clients[name]?.why ?? 'evha did not ask its execution client'
    if (why !== '') different[name] = why
  }
  return { ...stores, different, equal: stores.equal.filter((name) => different[name] === undefined) }
}

function verifyEnoughEqual(
  context: MigrationContext,
  { refusal, equal, different, manifestSha256, clients, replay }: Partial<MigrationFacts['proveEqual']>,
): Verdict<MigrationFacts['proveEqual']> {
  if (refusal === undefined || equal === undefined || different === undefined || manifestSha256 === undefined)
    return notYet('evha has not checked the fence and the content yet')
  if (equal.length < peersNeeded(context)) {
    const which = Object.entries(different).map(([name, why]) => `${name}: ${why}`)
    return notYet(
      `only ${equal.length} of ${context.peers.length} peers have the content of ${context.source.spec.name}: ${which.join('; ')}`,
    )
  }
  return done({
    equal,
    different,
    manifestSha256,
    refusal,
    ...(clients === undefined ? {} : { clients }),
    ...(replay === undefined ? {} : { replay }),
  })
}
