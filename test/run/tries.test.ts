import { expect, test } from 'vitest'
import type { Failure } from '../../src/base/errors.ts'
import { viewOf } from '../../src/machine/decider.ts'
import { Tries } from '../../src/run/drive/tries.ts'
import type { Host } from '../../src/step-kit/step.ts'
import { committed, done, play, start, warm } from '../machine/walk.ts'
import { unreachable } from '../unreachable.ts'

const failure: Failure = {
  kind: 'unreachable',
  message: 'node-2 does not answer',
  changedAnything: 'no',
  retryable: true,
  hint: '',
}
const host = (name: string, isUp: boolean) =>
  ({
    spec: { name },
    remote: { run: () => (isUp ? Promise.resolve({ kind: 'finished' }) : Promise.reject(unreachable(name))) },
  }) as unknown as Host
const [up, down] = [host('node-1', true), host('node-2', false)]
const minute = 60_000

const preparing = viewOf(play([done('check')]))
const starting = viewOf(play([...committed, done('startQuorum')]))

test.each([
  ['while it is prepared', preparing],
  ['after the commit', starting],
])('evha waits for a rebooting host %s, as long as machines take', async (_, view) => {
  const tries = new Tries()
  // Repeated attempts have made five tries by then.
  for (let times = 0; times < 5; times++) await tries.next(view, failure, [up, down], 0)
  expect(await tries.next(view, failure, [up, down], 3 * minute)).toEqual({ pauseMs: 5_000, away: 'node-2' })
  expect(await tries.next(view, failure, [up, down], 6 * minute)).toBeNull()
})

test('waiting does not cure a failure with every host', async () => {
  expect(await new Tries().next(preparing, { ...failure, kind: 'failed' }, [up], 0)).toBeNull()
  expect(await new Tries().next(preparing, { ...failure, retryable: false }, [up, down], 0)).toBeNull()
})

test('with a host that is back at the first question the run continues at once, a few times', async () => {
  const tries = new Tries()
  for (let times = 0; times < 4; times++)
    expect(await tries.next(preparing, failure, [up], 0)).toEqual({ pauseMs: 1_000, away: null })
  expect(await tries.next(preparing, failure, [up], 0)).toBeNull()
})

test('the first look reports a silent host at once, and the window waits for none', async () => {
  expect(await new Tries().next(viewOf(start()), failure, [up, down], 0)).toBeNull()
  expect(await new Tries().next(viewOf(play(warm)), failure, [up, down], 0)).toBeNull()
})

test('a host that comes back right after a try gets another one, however long it was away', async () => {
  const tries = new Tries()
  for (let times = 0; times < 9; times++) await tries.next(starting, failure, [up, down], 0)
  expect(await tries.next(starting, failure, [up], minute)).toEqual({ pauseMs: 1_000, away: null })
})
