import { expect, onTestFinished, test, vi } from 'vitest'
import { reads } from '../../src/base/command.ts'
import type { Remote } from '../../src/remote/remote.ts'
import { withTimeBudget } from '../../src/remote/time-budget.ts'
import { recording } from './recording.ts'

test('a host is given up when evha has waited for it as long as its budget; rests and slow work do not count', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const quick = recording('node-1', () => ({ stdout: '' }))
  const slow: Remote = {
    ...quick,
    run: (command) => new Promise((resolve) => setTimeout(resolve, 40_000)).then(() => quick.run(command)),
  }
  const remote = withTimeBudget(slow, 90_000)
  const answers: string[] = []
  for (const timeoutMs of [60_000, 20_000, 20_000, 20_000, 60_000]) {
    const answer = remote.run(reads('ask', ['true'], { timeoutMs })).then(({ kind }) => kind, String)
    await vi.advanceTimersByTimeAsync(600_000)
    answers.push(await answer)
  }
  const givenUp = expect.stringContaining('node-1 answers so slowly')
  expect(answers).toEqual(['finished', 'finished', 'finished', givenUp, givenUp])
  await expect(remote.tunnel({ host: 'localhost', port: 1 })).rejects.toThrow('answers so slowly')
})
