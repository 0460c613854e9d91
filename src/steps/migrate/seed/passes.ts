import { sizeInWords } from '../../../base/byte-words.ts'
import { type DirectWays, withDirectCopy } from '../../../host/copy/direct-ways.ts'
import { digestCacheOf, passTimeoutMs } from '../../../host/copy/store-list.ts'
import { copyPass } from '../../../host/copy/store-pass.ts'
import { keepEarlierDigests } from '../../../host/listing/earlier-digests.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import { toPeers } from '../../../step-kit/step.ts'
import type { LastPass, MigrationContext, MigrationFacts } from '../facts.ts'
import { movingMs } from '../gates/prediction.ts'

/** The first pass moves everything, the second what changed meanwhile. More follow until one is short enough for the window. */
const passesMax = 5
const passesMin = 2
/** The next pass must fit into this part of the budget, with room for everything else in the window. */
const budgetShare = 0.25

/** Copies the store while the chain runs, pass after pass, until the next pass would fit into the window. */
export const copyStore = (context: MigrationContext): Promise<MigrationFacts['seedData']> =>
  withDirectCopy(toPeers(context), passesMaxMs(context), (ways) => copyPasses(context, ways))

/** Copies what has changed since the last pass. */
export const catchUp = (context: MigrationContext): Promise<LastPass> =>
  withDirectCopy(toPeers(context), passesMaxMs(context), (ways) =>
    repeatUntilShort(context, 1, () => hotPass(context, 'pass', ways)),
  )

const passesMaxMs = (context: MigrationContext) =>
  passTimeoutMs(toPeers(context), { source: 'hot' }) * passesMax

async function copyPasses(context: MigrationContext, ways: DirectWays): Promise<MigrationFacts['seedData']> {
  // After a rollback all hosts have most of the store, and have read it.
  await onEach(context.nodes, (host) =>
    runOk(context, host, keepEarlierDigests(digestCacheOf(context, host, { source: 'hot' }))),
  )
  let [bytes, passes] = [0, 0]
  const last = await repeatUntilShort(context, passesMin, async (number) => {
    const pass = await hotPass(context, `pass ${number}`, ways)
    bytes += pass.lastPassBytes
    passes = number
    return pass
  })
  return { bytes, passes, ...last }
}

/** Repeats the pass until the next one would fit into the window. */
async function repeatUntilShort(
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

/** One pass while the chain runs, reported in one line. */
async function hotPass(context: MigrationContext, label: string, ways: DirectWays): Promise<LastPass> {
  const invocation = await invocationOf(context)
  const { bytes, files, tables, ms, copyMs, manifestMs } = await copyPass(toPeers(context), {
    source: 'hot',
    invocation,
    ways,
  })
  context.tell(`${label}: ${files} files, ${sizeInWords(bytes)} in ${(ms / 1000).toFixed(1)} s`, 'detail')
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
