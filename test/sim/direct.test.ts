// The simulation really reaches the seeding from host to host, and its failures end well.
import { expect, test } from 'vitest'
import { authorizedKeys } from './direct.ts'
import { simulate } from './simulate.ts'

const seed = 5

/** How many streams came in from another host, and how many keys were found in a peer's file. */
async function seeded(faults: Parameters<typeof simulate>[0]['faults'] = []) {
  let streams = 0
  let keysSeen = 0
  const seen = await simulate({
    seed,
    nodes: 3,
    goal: 'migrate',
    faults,
    quiet: true,
    prepare: (sim) => {
      sim.withoutSshClient = 0
      for (const { inlets } of sim.hosts) {
        const set = inlets.set.bind(inlets)
        inlets.set = (path, stream) => {
          if (stream !== null && stream !== '') streams++
          return set(path, stream)
        }
      }
      sim.meets = (host) => {
        if ((host.files.read(authorizedKeys) ?? '').includes('evha seed')) keysSeen++
      }
    },
  })
  return { seen, streams, keysSeen }
}

test('hosts without a fault send to each other, and no key is left', async () => {
  const { seen, streams, keysSeen } = await seeded()
  expect(seen.broken).toEqual([])
  expect(seen.state).toBe('done')
  expect([streams > 0, keysSeen > 0]).toEqual([true, true])
})

test('wherever evha dies during the seeding, its next process ends the seeding, and no key is left', async () => {
  for (let nth = 1; nth < 60; nth += 13) {
    const fault = { kind: 'kill after it', state: 'seedData', nth } as const
    const { seen } = await seeded([fault])
    expect(seen.broken, `at point ${nth}`).toEqual([])
    // The window itself may return to the old sequencer, because a copy can be torn there too.
    expect(['done', 'window.returned'], `at point ${nth}`).toContain(seen.state)
  }
})
