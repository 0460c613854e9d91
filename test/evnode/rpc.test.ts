import { connect } from 'node:net'
import { Duplex, PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { EvhaError } from '../../src/base/errors.ts'
import { nodeRpc } from '../../src/evnode/rpc/rpc.ts'
import { freePort } from '../free-ports.ts'
import { fixture } from './fixture.ts'
import { dial, http, player } from './player.ts'
import { wholeRpc } from './whole-rpc.ts'

const patient = { timeoutMs: 20_000 }
const saying = async (status: number, body: string) => {
  const { open, requests } = await player((socket) => socket.end(http(status, body)))
  return { rpc: wholeRpc(open, patient), requests }
}
const [missingBody = ''] = fixture('rpc/raft-GetBlock-missing.txt').split('\n')

test('the state of a running cluster', async () => {
  const { rpc, requests } = await saying(200, fixture('rpc/raft-GetState.json'))
  expect(await rpc.state()).toEqual({
    kind: 'ok',
    value: {
      chainId: 'lab-chain',
      initialHeight: 1,
      lastBlockHeight: 547,
      lastBlockTimeMs: Date.parse('2026-11-23T08:41:09.931Z'),
      daHeight: 12,
      appHash: expect.stringMatching(/^L2hlaWdodC8xMC/),
      nextProposerAddress: 'QDNeIx3e49rTBJFzfjpLeJr+VRkrgkzBO61ZwACuwv4=',
    },
  })
  expect(requests[0]).toContain('POST /evnode.v1.StoreService/GetState HTTP/1.1\r\n')
  expect(requests[0]).toContain('content-type: application/json')
  expect(requests[0]?.endsWith('\r\n\r\n{}')).toBe(true)
})

test('a block, with its height as text in the request', async () => {
  const { rpc, requests } = await saying(200, fixture('rpc/raft-GetBlock-22.json'))
  const answer = await rpc.block(22)
  expect(answer).toMatchObject({ kind: 'ok', value: { header: { height: 22 }, headerDaHeight: 90 } })
  expect(requests[0]?.endsWith('{"height":"22"}')).toBe(true)
})

test('a missing block has its own value, and no other failure gives it', async () => {
  const missing = await saying(500, missingBody)
  expect(await missing.rpc.block(99)).toEqual({ kind: 'missing' })
  const broken = await saying(500, '{"code":"internal","message":"disk failure"}')
  expect(await broken.rpc.block(99)).toEqual({ kind: 'refused', status: 500, message: 'disk failure' })
})

test('the heads of the P2P stores', async () => {
  const { rpc } = await saying(200, fixture('rpc/raft-GetP2PStoreInfo.json'))
  expect(await rpc.storeInfo()).toMatchObject({
    kind: 'ok',
    value: {
      header: { height: 548, hash: 'YTt8Km58O+2yBgpuOTHIiefHlfSzDfqOHQsHU9XS5oU=' },
      data: { height: 548 },
    },
  })
})

test('namespaces have no 0x', async () => {
  const { rpc } = await saying(200, fixture('rpc/raft-GetNamespace.json'))
  const hex = '000000000000000000000000000000000000008bd344d8949134a3ad3b'
  expect(await rpc.namespace()).toEqual({ kind: 'ok', value: { header: hex, data: hex } })
})

test('counters are little-endian', async () => {
  const [line = ''] = fixture('rpc/raft-GetMetadata.txt').split('\n')
  const { rpc } = await saying(200, line)
  expect(await rpc.counter('last-submitted-header-height')).toEqual({ kind: 'ok', value: 543 })
})

test('identity and signer of the running node', async () => {
  const net = await saying(200, fixture('rpc/raft-GetNetInfo.json'))
  expect(await net.rpc.netInfo()).toMatchObject({
    kind: 'ok',
    value: { peerId: '12D3KooWNopb21uSZmz5vwL3Dw1XScL1cCwdqHrycvDixYgABoLs' },
  })
  const signer = await saying(200, fixture('rpc/raft-GetSignerInfo.json'))
  expect(await signer.rpc.signerAddress()).toEqual({
    kind: 'ok',
    value: 'QDNeIx3e49rTBJFzfjpLeJr+VRkrgkzBO61ZwACuwv4=',
  })
})

test('the role in a cluster, and the empty reply of a node without Raft', async () => {
  const lines = fixture('rpc/raft-http.txt')
    .split('\n')
    .filter((line) => line.startsWith('{'))
  const leaders = await Promise.all(lines.map(async (line) => (await saying(200, line)).rpc.raftNode()))
  expect(leaders.map((answer) => answer.kind === 'ok' && answer.value)).toEqual([
    { isLeader: false, nodeId: 'node-1' },
    { isLeader: true, nodeId: 'node-2' },
    { isLeader: false, nodeId: 'node-3' },
  ])
  const silent = await player((socket) => socket.end())
  expect(await nodeRpc(silent.open, patient).raftNode()).toEqual({ kind: 'noRaft' })
  expect((await nodeRpc(silent.open, patient).state()).kind).toBe('closed')
})

test('peers have an address at which others can reach them', async () => {
  const { rpc } = await saying(200, fixture('rpc/raft-GetPeerInfo.json'))
  const answer = await rpc.peerAddresses()
  expect(answer.kind === 'ok' && answer.value).toEqual([
    '/ip4/10.77.0.3/tcp/26656/p2p/12D3KooWRJaabxk5aqTSPAPSMHhpQdxQqHLkeYC3YhwicFwajVZr',
    '/ip4/10.77.0.5/tcp/26656/p2p/12D3KooWEK7yqE49aLM6Yj6FSKH5vhPkpRE4hbqU9DdqVB4RXaA6',
    '/ip4/10.77.0.2/tcp/26656/p2p/12D3KooWNXj9q6DnswosTD5N3yLMY41EeCciL8wJDRU2cm5B5cAY',
    '/ip4/10.77.0.4/tcp/26656/p2p/12D3KooWBvYeo37eeCSDA5BFC9wdh1Wv6vkJPz34uzkro4JtLwbx',
  ])
  const alone = await saying(200, '{}')
  expect(await alone.rpc.peerAddresses()).toEqual({ kind: 'ok', value: [] })
})

test('an answer to another question is invalid, and not misread', async () => {
  const { rpc } = await saying(200, fixture('rpc/raft-GetPeerInfo.json'))
  expect((await rpc.state()).kind).toBe('garbled')
  expect((await rpc.netInfo()).kind).toBe('garbled')
  expect((await rpc.block(1)).kind).toBe('garbled')
})

test('an unknown path gives 404, so the node does not live there', async () => {
  const { rpc } = await saying(404, fixture('rpc/raft-Livez.json'))
  expect(await rpc.live()).toEqual({ kind: 'ok', value: false })
  expect(await rpc.state()).toMatchObject({ kind: 'refused', status: 404 })
})

test('health', async () => {
  const up = await saying(200, 'READY\n')
  expect(await up.rpc.ready()).toEqual({ kind: 'ok', value: { ready: true, reason: 'READY' } })
  expect(await up.rpc.live()).toEqual({ kind: 'ok', value: true })
  const down = await saying(503, 'UNREADY: no peers')
  expect(await down.rpc.ready()).toEqual({ kind: 'ok', value: { ready: false, reason: 'UNREADY: no peers' } })
  expect(await down.rpc.live()).toEqual({ kind: 'ok', value: false })
})

test('a closed port is a value, whether the stream fails to open or breaks at once', async () => {
  const port = await freePort()
  const waited = wholeRpc(() => dial(port), patient)
  const lazy = wholeRpc(() => Promise.resolve(connect(port, '127.0.0.1')), patient)
  for (const rpc of [waited, lazy]) {
    expect(await rpc.state()).toMatchObject({ kind: 'closed', why: expect.stringContaining('ECONNREFUSED') })
    expect((await rpc.raftNode()).kind).toBe('closed')
    expect((await rpc.live()).kind).toBe('closed')
  }
})

test('a reset and an incomplete answer count as closed, not as an empty reply', async () => {
  const reset = await player((socket) => socket.resetAndDestroy())
  expect((await nodeRpc(reset.open, patient).raftNode()).kind).toBe('closed')
  const cut = await player((socket) => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 400\r\n\r\n{"sta'))
  expect((await nodeRpc(cut.open, patient).state()).kind).toBe('closed')
})

test('another protocol and an answer of another shape are invalid', async () => {
  const ssh = await player((socket) => socket.end('SSH-2.0-OpenSSH_9.2\r\n'))
  expect((await nodeRpc(ssh.open, patient).state()).kind).toBe('garbled')
  for (const body of ['{}', '[]', 'OK', '{"state":{"chainId":"x","lastBlockHeight":"many"}}']) {
    expect((await (await saying(200, body)).rpc.state()).kind).toBe('garbled')
  }
})

test('an answer above the limit is dropped, and the connection with it', async () => {
  const endless = await player((socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    const more = () => {
      while (!socket.destroyed && socket.write(Buffer.alloc(1 << 20))) {}
    }
    socket.on('drain', more)
    more()
  })
  expect((await nodeRpc(endless.open, patient).state()).kind).toBe('garbled')
})

test('a silent node and a stream that never opens end at the time limit', async () => {
  const silent = await player(() => {})
  expect(await nodeRpc(silent.open, { timeoutMs: 50 }).state()).toEqual({ kind: 'timeout', afterMs: 50 })
  let opened: (stream: Duplex) => void = () => {}
  const opening = new Promise<Duplex>((resolve) => {
    opened = resolve
  })
  expect(await nodeRpc(() => opening, { timeoutMs: 50 }).state()).toEqual({ kind: 'timeout', afterMs: 50 })
  const late = new PassThrough()
  const destroyed = new Promise((resolve) => late.on('close', resolve))
  opened(late)
  await destroyed
})

test('an unreachable host stays an error, and so does an aborted question', async () => {
  const lost = new EvhaError({
    kind: 'unreachable',
    message: 'x',
    changedAnything: 'no',
    retryable: true,
    hint: '',
  })
  await expect(nodeRpc(() => Promise.reject(lost), patient).state()).rejects.toBe(lost)
  const silent = await player(() => {})
  const stop = new AbortController()
  const asked = nodeRpc(silent.open, { ...patient, signal: stop.signal }).state()
  stop.abort(new Error('enough'))
  await expect(asked).rejects.toThrow('enough')
})

test('a stream that is not a socket works too', async () => {
  const { open } = await player((socket) => socket.end(http(200, fixture('rpc/raft-GetState.json'))))
  const tunnel = async () => {
    const socket = await open()
    const back = socket.pipe(new PassThrough())
    return Duplex.from({ readable: back, writable: socket }) as Duplex
  }
  expect((await nodeRpc(tunnel, patient).state()).kind).toBe('ok')
})
