// evha is killed after the commit, and comes back when the nodes have pruned the blocks around the cutover.
import { expect, test } from 'vitest'
import { followPrinted } from './printed.ts'
import type { Sim } from './sim.ts'

async function prunes(sim: Sim): Promise<void> {
  sim.keepsBlocks = 20
  await sim.timeline.wait(120_000)
}

test.each([
  ['migrate', 'verifyElection'],
  ['rollback', 'gate.rollback'],
] as const)('%s is resumed at %s, and reaches its end', async (verb, state) => {
  const seen = await followPrinted({ verb, at: { state, nth: 1 }, lost: [], meanwhile: prunes })
  expect(seen).toMatchObject({ wrong: [], typed: ['evha resume'] })
})

test('headers on DA that do not link end the run with exit 6', async () => {
  const meanwhile = async (sim: Sim) => {
    await prunes(sim)
    const { da } = sim.chain
    for (const [at, blobs] of da.entries())
      da[at] = blobs.map((block) => ({ ...block, parent: 'YW5vdGhlcg==' }))
  }
  const { story } = await followPrinted({
    verb: 'migrate',
    at: { state: 'verifyElection', nth: 1 },
    lost: [],
    meanwhile,
  })
  expect(story.join('\n')).toMatch(/exit 6: DA: block \d+ does not link/)
})
