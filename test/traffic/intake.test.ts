import { expect, test } from 'vitest'
import type { NodesContext } from '../../src/step/step.ts'
import { holdAndSeal, type Pace } from '../../src/traffic/intake.ts'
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
