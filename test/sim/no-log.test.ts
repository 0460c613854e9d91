// Nodes that log to a file, so that the journals of their hosts have no line of them.
import { expect, test } from 'vitest'
import { simulate } from './simulate.ts'

test.each([3, 5])(
  'a cluster of %i with logs in files is made at the first attempt, and rolled back',
  async (nodes) => {
    const silent = (goal: 'migrate' | 'roll back') =>
      simulate({
        seed: 1,
        nodes,
        goal,
        faults: [],
        quiet: true,
        prepare: (sim) => {
          sim.logsIntoFiles = true
        },
      })
    const migrated = await silent('migrate')
    expect(migrated).toMatchObject({ state: 'done', human: false, commands: 1, broken: [] })
    expect(migrated.story.filter((line) => line.includes('window.stop'))).toHaveLength(1)
    expect(await silent('roll back')).toMatchObject({ state: 'rolledBack', human: false, broken: [] })
  },
)
