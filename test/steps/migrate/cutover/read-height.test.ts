import { expect, test } from 'vitest'
import type { Command } from '../../../../src/base/command.ts'
import type { Host, StepContext } from '../../../../src/step-kit/step.ts'
import { confirmLastHeight } from '../../../../src/steps/migrate/cutover/warm-peers.ts'
import { nodeIn } from '../../../host/locally.ts'
import { recording } from '../../../remote/recording.ts'

/** The sequencer ended with block 41; every store answers with `said`. */
function afterTheProof(said: string, equal: readonly string[]) {
  const asked: string[] = []
  const nodes = ['node-1', 'node-2', 'node-3', 'node-4', 'node-5'].map((name): Host => {
    const answer = ({ argv }: Command) => {
      asked.push(`${name}: ${argv.slice(argv.indexOf('rollback')).join(' ')}`)
      return { exitCode: 1, stderr: said }
    }
    return { spec: { ...nodeIn('/d'), name }, remote: recording(name, answer) }
  })
  const facts = {
    stopSource: { height: 41 },
    proveEqual: { equal },
    check: { user: '' },
  }
  const context = { nodes, source: nodes[0], peers: nodes.slice(1), facts, dryRun: false, signal: undefined }
  return { asked, see: () => confirmLastHeight(context as unknown as StepContext, nodes.slice(3)) }
}

const says = (height: number) =>
  `failed to rollback ev-node state: current height ${height} is already less than or equal to rollback height 18446744073709551615`

test('only a stopped copy is asked, and never for a height to which it could go back', async () => {
  const { asked, see } = afterTheProof(says(41), ['node-2', 'node-3', 'node-4'])
  await see()
  expect(asked).toEqual(['node-4: rollback --home /d/home --height 18446744073709551615'])
})

test.each([
  [
    'a block more than the stop',
    says(42),
    /node-1: its last block was 41, but the same store on node-5 ends at block 42/,
  ],
  ['a block less', says(40), /ends at block 40/],
  ['nothing', 'no such file', /node-5: the height of the stopped node's store cannot be read: no such file/],
  [
    'that somebody holds it',
    'Cannot acquire directory lock on "/d". Another process is using this Badger database.',
    /another process holds its lock/,
  ],
])('a store that says %s stops the window before the decision', async (_what, said, why) => {
  const { see } = afterTheProof(said, ['node-2', 'node-3', 'node-4', 'node-5'])
  await expect(see()).rejects.toThrow(why)
})

test('without a stopped peer with the same content, the step fails', async () => {
  const { asked, see } = afterTheProof(says(41), ['node-2', 'node-3'])
  await expect(see()).rejects.toThrow(/no idle peer has the same content/)
  expect(asked).toEqual([])
})
