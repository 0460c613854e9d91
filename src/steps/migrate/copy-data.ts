import { sizeInWords } from '../../base/byte-words.ts'
import { clientCopy } from '../../evm/client-copy/copy.ts'
import { hasClients, warmUp } from '../../evm/warm-up/warm-up.ts'
import { closeDirectCopy, type DirectWays, withDirectCopy } from '../../host/copy/direct-ways.ts'
import { digestCacheOf, passTimeoutMs } from '../../host/copy/store-list.ts'
import { copyPass } from '../../host/copy/store-pass.ts'
import { endDeadMan } from '../../host/dead-man/commands.ts'
import { takePermit } from '../../host/fence/permits.ts'
import { keepEarlierDigests } from '../../host/listing/earlier-digests.ts'
import { isUnitUp, unitStateOn } from '../../host/systemd/unit-state.ts'
import { onEach, runOk, stuck } from '../../step/run-command.ts'
import { done, notYet } from '../../step/step.ts'
import type { LastPass, MigrationContext, MigrationFacts, MigrationStep } from './facts.ts'
import { movingMs } from './gates/prediction.ts'

/** The first pass moves everything, the second what changed meanwhile. More follow until one is short enough for the window. */
const passesMax = 5
const passesMin = 2
/** The next pass must fit into this part of the budget, with room for everything else in the window. */
const budgetShare = 0.25

export const seedData: MigrationStep<'seedData'> = {
  name: 'seedData',
  plan: (context) => {
    const { peers, source, runbook } = context
    return [
      ...clientCopy.plan(context),
      ...(hasClients(context) ? warmUp.plan(context) : []),
      `copy the data of ${source.spec.name} to ${peers.length} peers while the chain runs, without holes, then copy the changes`,
      ...(runbook.copy.via === 'relay'
        ? []
        : [
            `${runbook.copy.via === 'direct' ? '' : 'where that is much: '}from host to host, by a key made on ${source.spec.name} and one line in the authorized_keys of each peer, both removed after it`,
          ]),
    ]
  },
  precheck: async (context) => {
    for (const peer of context.peers)
      if (await isUnitUp(context, peer))
        throw stuck(
          `${peer.spec.name}: ${peer.spec.unit} runs; evha never copies data under a running node`,
          `see on ${peer.spec.name} what started it: \`systemctl status ${peer.spec.unit}\`; once it is stopped, \`evha resume\``,
        )
  },
  apply: async (context) => {
    // A permit may be left if a host did not answer during the last way back. With it more peers could start than are meant to.
    await onEach(context.peers, async (peer) => {
      // The keeper of an earlier rollback would give the permit back.
      await runOk(context, peer, endDeadMan(peer.spec))
      await runOk(context, peer, takePermit(peer.spec, 'raft'))
    })
    const copied = await clientCopy.begin(context)
    const copiedClients = copied === undefined ? {} : { copiedClients: copied }
    // The clients follow while the data is copied: on a long chain they need far longer.
    if (hasClients(context)) await warmUp.begin(context)
    const measured = await withDirectCopy(context, passesMaxMs(context), (ways) => copyPasses(context, ways))
    return hasClients(context)
      ? { ...measured, ...copiedClients, warmedUp: await warmUp.follow(context) }
      : measured
  },
  verify: async (context, measured) => {
    const {
      bytes,
      passes,
      lastPassBytes,
      lastPassMs,
      manifestMs,
      at,
      invocation,
      tables,
      warmedUp,
      copiedClients,
    } = measured ?? {}
    if (at === undefined) return notYet('the copy has not ended; it continues where it stopped')
    const followed = hasClients(context) ? await warmUp.verify(context, warmedUp) : null
    if (followed?.done === false) return followed
    return done({
      bytes: bytes ?? 0,
      passes: passes ?? 0,
      lastPassBytes: lastPassBytes ?? 0,
      lastPassMs: lastPassMs ?? 0,
      manifestMs: manifestMs ?? 0,
      at,
      ...(invocation === undefined ? {} : { invocation }),
      ...(tables === undefined ? {} : { tables }),
      ...(followed === null ? {} : { warmedUp: followed.output }),
      ...(copiedClients === undefined ? {} : { copiedClients }),
    })
  },
}

/** Ends what the seeding left running, and removes its temporary files. Safe to repeat. */
export async function endSeeding(context: MigrationContext): Promise<void> {
  await closeDirectCopy(context)
  if (hasClients(context)) await warmUp.undo(context)
  await clientCopy.undo(context)
}

const passesMaxMs = (context: MigrationContext) => passTimeoutMs(context, { source: 'hot' }) * passesMax

/** Passes until the next one would fit into the window. */
async function untilShort(
  { runbook }: MigrationContext,
  atLeast: number,
  pass: (number: number) => Promise<LastPass>,
): Promise<LastPass> {
  const fitsMs = runbook.window.budgetSeconds * 1_000 * budgetShare
  for (let number = 1; ; number++) {
    const last = await pass(number)
    if (number === passesMax || (number >= atLeast && movingMs(last) <= fitsMs)) return last
  }
}

async function copyPasses(context: MigrationContext, ways: DirectWays): Promise<MigrationFacts['seedData']> {
  // After a rollback all hosts have most of the store, and have read it.
  await onEach(context.nodes, (host) =>
    runOk(context, host, keepEarlierDigests(digestCacheOf(context, host, { source: 'hot' }))),
  )
  let [bytes, passes] = [0, 0]
  const last = await untilShort(context, passesMin, async (number) => {
    const pass = await hotPass(context, `pass ${number}`, ways)
    bytes += pass.lastPassBytes
    passes = number
    return pass
  })
  return { bytes, passes, ...last }
}

/** Copies what has changed since the last pass. */
export const catchUp = (context: MigrationContext): Promise<LastPass> =>
  withDirectCopy(context, passesMaxMs(context), (ways) =>
    untilShort(context, 1, () => hotPass(context, 'pass', ways)),
  )

/** One pass while the chain runs, reported in one line. */
async function hotPass(context: MigrationContext, named: string, ways: DirectWays): Promise<LastPass> {
  const invocation = await invocationOf(context)
  const { bytes, files, tables, ms, copyMs, manifestMs } = await copyPass(context, {
    source: 'hot',
    invocation,
    ways,
  })
  context.tell(`${named}: ${files} files, ${sizeInWords(bytes)} in ${(ms / 1000).toFixed(1)} s`, 'detail')
  return {
    lastPassBytes: bytes,
    lastPassMs: copyMs,
    manifestMs,
    at: new Date(context.now()).toISOString(),
    invocation,
    tables,
  }
}

/** Changes with each start of the old sequencer. */
export const invocationOf = async (context: MigrationContext): Promise<string> =>
  (await unitStateOn(context, context.source)).invocation
