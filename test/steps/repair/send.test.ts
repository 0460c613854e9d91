import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { queueLeft, sendQueueOn } from '../../../src/steps/repair/queue/old-queue.ts'
import type { RepairContext } from '../../../src/steps/repair/sides.ts'
import { shimmedHost } from '../../evm/shimmed-host.ts'

test('a repair sends on what no block has, once, and with its own bytes', async () => {
  const [sealed, waiting] = ['6b3d31', '6b3dff00c328'].map((hex) =>
    Buffer.from(hex, 'hex').toString('base64'),
  )
  /** Each request becomes a block. */
  const blocks = [sealed]
  const server = createServer(async (request, response) => {
    blocks.push((await buffer(request)).toString('base64'))
    response.end()
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const { host, put } = shimmedHost()
  put({
    'bin/systemctl':
      '#!/bin/sh\necho LoadState=loaded; echo ActiveState=active; echo SubState=running; echo MainPID=9\n',
    'evha/old/queue-r': `{"from":1}\n${sealed}\n${waiting}\n`,
  })
  const ok = <T>(value: T) => ({ kind: 'ok', value })
  let nowMs = 0
  const context = {
    run: 'r',
    asked: { node: host.spec.name, without: [] },
    facts: { check: { blockTimeMs: 1 } },
    runbook: { traffic: { route: { proxies: [host.spec.name], listen: { host: '', port } } } },
    nodes: [{ ...host, spec: { ...host.spec, db: 'testapp' } }],
    others: [],
    rpc: () => ({
      raftNode: async () => ok({ isLeader: true }),
      state: async () => ok({ lastBlockHeight: blocks.length }),
      transactions: async (heights: number[]) => heights.map((height) => ok([blocks[height - 1]])),
    }),
    signal: new AbortController().signal,
    tell: () => undefined,
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
  } as unknown as RepairContext
  await sendQueueOn(context)
  await sendQueueOn(context)
  expect(blocks).toEqual([sealed, waiting])
  expect(await queueLeft(context)).toEqual([])
})
