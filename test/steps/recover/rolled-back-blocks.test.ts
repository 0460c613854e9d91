import { expect, test } from 'vitest'
import { restoreRolledBackBlocks } from '../../../src/steps/recover/rolled-back-blocks.ts'
import type { RecoverContext } from '../../../src/steps/recover/survey.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

/** The block up to which a member applies this Raft log, after its guard has rolled its store back from 20 to 10. */
async function goalWith(log: string): Promise<string | undefined> {
  const answers: Readonly<Record<string, string>> = {
    'read where the guard rolled back from': '20\n',
    'read the last entries of the Raft log': `${log.length} ${btoa(log)}\n`,
  }
  const remote = recording('node-1', ({ says, argv }) => ({
    stdout:
      argv.at(-1) === '1'
        ? `${log.length} ${btoa(log.slice(0, 1))}\n`
        : (answers[says] ?? 'LoadState=loaded\nActiveState=active\nMainPID=7\n'),
  }))
  const context = {
    signal: new AbortController().signal,
    tell: () => undefined,
    rpc: () => ({ state: async () => ({ kind: 'ok', value: { lastBlockHeight: 10 } }) }),
  } as unknown as RecoverContext
  await restoreRolledBackBlocks(context, { spec: nodeIn('/d'), remote })
  return remote.commands.find(({ says }) => says === 'apply the Raft log')?.argv.at(-2)
}

test('a member takes back the blocks that its store has had, as far as its Raft log has them', async () => {
  expect([await goalWith('{"height":21}'), await goalWith('{"height":15}')]).toEqual(['20', '15'])
})

test('it takes them back also when evha reads no height from that log', async () => {
  expect(await goalWith('half written')).toBe('20')
})
