import { expect, test } from 'vitest'
import {
  closeDirectCopy,
  directWays,
  withDirectCopy,
  worthBytes,
} from '../../../src/host/copy/direct-ways.ts'
import type { Copy } from '../../../src/host/copy/store-list.ts'
import type { Host } from '../../../src/step-kit/step.ts'
import { recording } from '../../remote/recording.ts'
import { nodeIn } from '../locally.ts'

function hosts(via: 'auto' | 'direct' | 'relay', peerExitCode = 0) {
  const told: string[] = []
  // The source has no ssh client, but the test only counts whether evha asks for one.
  const source = recording('node-1', ({ says }) => ({ exitCode: says.startsWith('make the run') ? 69 : 0 }))
  const peer = recording('node-2', () => ({ exitCode: peerExitCode }))
  const host = (remote: Host['remote']): Host => ({ spec: { ...nodeIn('/d'), name: remote.name }, remote })
  const context = {
    run: 'demo-1',
    runbook: { copy: { via } },
    from: host(source),
    to: [host(peer)],
    tell: (text: string) => void told.push(text),
  } as unknown as Copy
  return { context, told, asked: () => [...source.commands, ...peer.commands].map(({ says }) => says) }
}

test.each([
  ['auto', worthBytes - 1, false],
  ['auto', worthBytes, true],
  ['direct', 1, true],
  ['relay', worthBytes * 1_000, false],
] as const)('with copy.via %s, %i bytes: a key is made: %s', async (via, bytes, made) => {
  const { context, told, asked } = hosts(via)
  expect([...(await directWays(context, 60).open(bytes))]).toEqual([])
  expect(asked()).toEqual(made ? ["make the run's key for copies from host to host"] : [])
  expect(told).toEqual(
    made
      ? [
          'node-1: cannot copy from host to host (it has no ssh client); the data passes through this workstation',
        ]
      : [],
  )
})

test("a pass that measures for the window uses the window's way: a small later pass is relayed", async () => {
  const { context, asked } = hosts('direct')
  const ways = directWays(context, 60)
  await ways.open(1)
  await ways.open(worthBytes - 1)
  expect(asked()).toHaveLength(1)
})

test('lines and key are removed even if another process made them, but only where they may exist', async () => {
  for (const via of ['auto', 'direct'] as const) {
    const { context, asked } = hosts(via)
    await closeDirectCopy(context)
    expect(asked().sort()).toEqual(["remove the run's key", "take the run's key out of authorized_keys"])
  }
  const { context, asked } = hosts('relay')
  await closeDirectCopy(context)
  expect(asked()).toEqual([])
})

test('a key that stays on a host fails a good copy, and does not hide the error of a bad one', async () => {
  expect(await withDirectCopy(hosts('auto').context, 1, async () => 7)).toBe(7)
  const { context, asked } = hosts('auto', 1)
  await expect(withDirectCopy(context, 1, async () => 7)).rejects.toThrow("node-2: take the run's key out")
  await expect(withDirectCopy(context, 1, () => Promise.reject(new Error('torn')))).rejects.toThrow('torn')
  expect(asked()).toHaveLength(2)
})
