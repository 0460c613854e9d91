// Nodes that still name an old leader after an election, or no leader. The blocks prove that there is a leader, and the
// logs show which node it is.
import { expect, test } from 'vitest'
import type { SimHost } from './host.ts'
import { simulate } from './simulate.ts'

const named: readonly (readonly [who: string, saysItLeads: (host: SimHost) => boolean])[] = [
  ['nobody', () => false],
  ['everybody', () => true],
  ['a follower', (host) => host.sim.cluster.leader?.host !== host && host.name === 'node-3'],
]

test.each(named.flatMap(([who, says]) => [false, true].map((silent) => [who, silent, says] as const)))(
  'a cluster is recognised when %s is named; logs in files: %s',
  async (_who, silent, saysItLeads) => {
    const seen = await simulate({
      seed: 1,
      nodes: 3,
      goal: 'migrate',
      faults: [],
      quiet: true,
      prepare: (sim) => {
        sim.saysItLeads = saysItLeads
        sim.logsIntoFiles = silent
      },
    })
    expect(seen).toMatchObject({ state: 'done', human: false, commands: 1, broken: [] })
  },
)
