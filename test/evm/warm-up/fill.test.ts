import { expect, test } from 'vitest'
import { installSeeds } from '../../../src/evm/warm-up/fill.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

const gib = 1024 ** 3

test('while a peer copies a large seed for its full node, evha tells how much is left', async () => {
  let nowMs = 0
  const told: string[] = []
  // A hundred MiB a second.
  const copied = () => Math.min(300 * gib, (nowMs / 10) * 1024 ** 2)
  const answering = recording('node-2', () => ({ stdout: String(copied()) }))
  let end: () => void = () => undefined
  const ended = new Promise<void>((resolve) => {
    end = resolve
  })
  const run: Host['remote']['run'] = async (command, signal) => {
    if (command.says.startsWith('install a copy')) await ended
    return answering.run(command, signal)
  }
  const peer: Host = { spec: { ...nodeIn('/d'), name: 'node-2' }, remote: { ...answering, run } }
  const context = {
    facts: { check: { dataBytes: 300 * gib, user: '' } },
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
      if (copied() === 300 * gib) end()
    },
    passing: (text: string) => void told.push(text),
  } as unknown as StepContext
  await installSeeds(context, [peer])
  expect(told[600]).toMatch(
    /copying the data once more .*: 58\.\d GiB of 300\.0 GiB at 100\.0 MiB\/s, about 41 min/,
  )
})
