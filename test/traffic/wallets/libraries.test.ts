// The libraries that wallets use, over HTTP.

import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { JsonRpcProvider } from 'ethers'
import { createClient, type Hex, http } from 'viem'
import { getBlockNumber, sendRawTransaction } from 'viem/actions'
import { expect, onTestFinished, test } from 'vitest'
import { haproxy } from '../proxy-files.ts'
import { cluster, hashOf, soon, trace } from './members.ts'

interface Wallet {
  height(): Promise<number>
  send(raw: Hex): Promise<string>
}

/** Both put calls into batches. Neither caches a height, and viem repeats no call. */
function walletsAt(url: string): Wallet[] {
  const ethers = new JsonRpcProvider(url, 1, { staticNetwork: true, cacheTimeout: -1 })
  onTestFinished(() => ethers.destroy())
  const transport = http(url, { batch: true, retryCount: 0, timeout: 60_000 })
  const viem = createClient({ transport, cacheTime: 0 })
  return [
    { height: () => ethers.getBlockNumber(), send: (raw) => ethers.send('eth_sendRawTransaction', [raw]) },
    {
      height: async () => Number(await getBlockNumber(viem)),
      send: (serializedTransaction) => sendRawTransaction(viem, { serializedTransaction }),
    },
  ]
}

test.skipIf(!existsSync(haproxy))(
  'ethers and viem lose no call at a failover, and see no uncommitted block; a call of 12 s is answered',
  { timeout: 120_000 },
  async () => {
    const { a, b, c, url, result, readers } = await cluster()
    const heights = [new Set<number>(), new Set<number>()]
    const uses = async (wallet: Wallet, k: number) => {
      for (let nonce = 100; !heights[k]?.has(3); nonce++) {
        const raw: Hex = `0x${k}${nonce}`
        const [height, hash] = await Promise.all([wallet.height(), wallet.send(raw)])
        heights[k]?.add(height)
        expect([hash, b.pool.has(raw) || c.pool.has(raw)]).toEqual([hashOf(raw), true])
        await sleep(100)
      }
    }
    const failsOver = async () => {
      await expect.poll(() => heights.map(({ size }) => size), soon).toEqual([1, 1])
      a.blocks.push('0xa2')
      await sleep(500)
      ;[a.state, a.role, b.role] = ['dead', 'down', 'leader']
      await readers('c')
      c.traces = sleep(12_000)
      expect([await result(trace), c.count(trace.method)]).toEqual(['c 0xa1', 1])
      for (const one of [b, c]) one.blocks.push('0xb2', '0xb3')
    }
    await Promise.all([failsOver(), ...walletsAt(url).map(uses)])
    expect(heights).toEqual([new Set([1, 3]), new Set([1, 3])])
  },
)
