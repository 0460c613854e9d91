import { expect, test } from 'vitest'
import type { NodesContext } from '../../src/step-kit/step.ts'
import { holdAndSeal, withoutIntake, withWalletsAway } from '../../src/traffic/intake.ts'
import { holdVariable, type Pace, single } from '../../src/traffic/proxy-config.ts'
import { proxyPlace } from '../../src/traffic/route-units.ts'
import { shimmedHost } from '../evm/shimmed-host.ts'
import { nodeIn } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

test('the last wait before a stop also takes place when none of the stopping nodes produces', async () => {
  const stdout = '# pxname,svname,scur,status\nchain,other,0,UP\nchain,BACKEND,0,UP\n'
  const host = { spec: nodeIn('/d'), remote: recording('node-1', () => ({ stdout })) }
  const context = {
    runbook: { chain: 'c', traffic: { route: { proxies: [host.spec.name] } } },
    nodes: [host],
    others: [],
    rpc: () => ({ raftNode: async () => ({ kind: 'ok', value: { isLeader: false } }) }),
    signal: new AbortController().signal,
    now: () => 0,
    sleep: () => Promise.resolve(),
  } as unknown as NodesContext
  const looks = [null, null, true as const]
  const lastly = { timeoutMs: 1_000, look: async () => looks.shift() ?? null }
  await holdAndSeal(context, { who: [host], pace: { blockTimeMs: 1_000 } as Pace, until: 'empty', lastly })
  expect(looks).toEqual([])
  expect(host.remote.commands.at(-1)?.says).toBe('hold new requests at the proxy')
})

test("wallets are held at the single sequencer's client before that stops, and released afterwards", async () => {
  const stdout = '# pxname,svname,scur,status\nchain,node-1,0,UP\nchain,BACKEND,0,UP\n'
  const host = { spec: nodeIn('/d'), remote: recording('node-1', () => ({ stdout })) }
  let nowMs = 0
  const context = {
    runbook: { chain: 'c', nodes: [], traffic: { route: { proxies: [host.spec.name], forWallets: true } } },
    source: host,
    nodes: [host],
    others: [],
    rpc: () => ({ state: async () => ({ kind: 'down' }), counter: async () => ({ kind: 'down' }) }),
    signal: new AbortController().signal,
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
  } as unknown as NodesContext
  const lastOrder = () => host.remote.commands.at(-1)?.argv.join(' ')
  const stopping = { who: single, pace: { blockTimeMs: 1_000 }, until: 'empty', withClients: true } as const
  const held = await withoutIntake(context, { ...stopping, daPause: { atMs: 0 } }, async () => lastOrder())
  expect(held).toContain(`${holdVariable(host.spec.name)} date(0,ms)`)
  expect(lastOrder()).toContain(`${holdVariable(host.spec.name)} int(0)`)
})

test('a proxy that does not answer may lose transactions, but not one that is still to be installed', async () => {
  const { dir, host, put } = shimmedHost()
  const told: string[] = []
  let nowMs = 0
  const context = {
    runbook: { chain: 'c', nodes: [], traffic: { route: { proxies: [host.spec.name], forWallets: true } } },
    nodes: [host],
    others: [],
    rpc: () => ({ raftNode: async () => ({ kind: 'ok', value: { isLeader: false } }) }),
    signal: new AbortController().signal,
    tell: (text: string) => told.push(text),
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
  } as unknown as NodesContext
  await withWalletsAway(context, host, async () => {})
  expect(told).toEqual([])
  put({ [proxyPlace(host.spec, 'c').config.slice(dir.length)]: '' })
  await withWalletsAway(context, host, async () => {})
  expect(told[0]).toMatch(/its proxy does not take a command.*may be lost/s)
})

test("a run that stops only nodes behind the wallets' proxy begins a count of its own", async () => {
  const stdout = '# pxname,svname,scur,status\nchain,node-1,0,UP\nchain,BACKEND,0,UP\n'
  for (const isSingle of [true, false]) {
    const host = { spec: nodeIn('/d'), remote: recording('node-1', () => ({ stdout })) }
    const context = {
      run: 'this-run',
      runbook: { chain: 'c', traffic: { route: { proxies: [host.spec.name], forWallets: true } } },
      source: host,
      nodes: [host],
      others: [],
      rpc: () => ({
        raftNode: async () => ({ kind: 'ok', value: { isLeader: false } }),
        state: async () => ({ kind: 'down' }),
        counter: async () => ({ kind: 'down' }),
      }),
      signal: new AbortController().signal,
      now: () => 0,
    } as unknown as NodesContext
    const who = isSingle ? single : [host]
    await holdAndSeal(context, { who, pace: { blockTimeMs: 1_000 }, until: 'next', daPause: { atMs: 0 } })
    expect(host.remote.commands[0]?.says).toMatch(/^set the counters of the proxy to zero/)
    expect(host.remote.commands[0]?.argv).toContain('this-run')
  }
})
