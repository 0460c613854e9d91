import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import type { Donor } from '../../../src/evm/client-copy/donor.ts'
import { untilShortPass, whilePaused } from '../../../src/evm/client-copy/from-donor.ts'
import type { Copy, CopyContext } from '../../../src/host/copy/store-list.ts'
import { runLocal } from '../../../src/remote/local.ts'
import { nodeIn, scratch } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

type Pass = readonly [megabytes: number, seconds: number]

/** Runs these passes on a clock of its own; all must be used, and no more. */
async function afterAll(...passes: Pass[]) {
  let nowMs = 0
  const told: string[] = []
  const context = {
    from: { spec: nodeIn('/d') },
    now: () => nowMs,
    tell: (text: string) => told.push(text),
  }
  await untilShortPass(context as unknown as Copy, async () => {
    const [megabytes, seconds] = passes.shift() ?? expect.fail('one pass too many')
    nowMs += 1_000 * seconds
    return 1e6 * megabytes
  }).finally(() => expect(passes).toEqual([]))
  return told.at(-1)
}

test('the pause is predicted from the last pass', async () => {
  expect(await afterAll([5, 2])).toMatch(/for about 2.0 s$/)
  expect(await afterAll([9_000, 300], [900, 70], [800, 50])).toMatch(/for about 50.0 s$/)
  // A first pass may be slow for other reasons than its bytes.
  expect(await afterAll([5, 90], [1, 3])).toMatch(/for about 3.0 s$/)
})

test('passes that do not shrink lead to no pause, and the refusal names copyFrom', async () => {
  await expect(afterAll([500e3, 17_000], [260e3, 9_000], [250e3, 8_640])).rejects.toMatchObject({
    message: expect.stringMatching(/would be paused for about 2 h 24 min.* has not paused it/),
    hint: expect.stringContaining('execution.copyFrom'),
  })
})

test('few changes in a database that takes long to read lead to no pause either', async () => {
  await expect(afterAll([90e3, 3_000], [2, 200], [2, 199])).rejects.toThrow(/about 3 min 19 s/)
})

test('a pause that outlasts its prediction is ended, and so is its pass', async () => {
  const client = spawn(process.execPath, ['-e', 'setInterval(console.log, 5)', '--', '--authrpc.port=1'])
  onTestFinished(() => void client.kill('SIGKILL'))
  await once(client.stdout, 'data')
  const isStopped = () => readFileSync(`/proc/${client.pid}/status`, 'utf8').includes('stopped')
  const host = { spec: nodeIn(scratch()), remote: { ...recording('full'), run: runLocal } }
  const seen: boolean[] = []
  const context = {
    signal: new AbortController().signal,
    now: () => 50_000 * seen.length,
    sleep: async () => {
      if (seen.push(isStopped()) > 9) throw new Error('the pause has no end')
    },
  } as unknown as CopyContext
  const ending = new AbortController()
  const donor = { host, pid: client.pid, isMember: false } as unknown as Donor
  await expect(whilePaused(context, donor, () => once(ending.signal, 'abort'), ending)).rejects.toMatchObject(
    {
      message: expect.stringContaining('not complete after a pause of 2 min'),
      hint: expect.stringContaining('execution.copyFrom'),
    },
  )
  expect([...seen, isStopped()]).toEqual([true, true, true, false])
})
