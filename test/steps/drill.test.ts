import { expect, test } from 'vitest'
import type { StepContext } from '../../src/step-kit/step.ts'
import type { DrillFacts } from '../../src/steps/drill/facts.ts'
import { drillSteps } from '../../src/steps/drill/steps.ts'
import { strike } from '../../src/steps/drill/strike.ts'
import { nodeIn } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

const hold = 'hold new requests at the proxy'

test('a drill kills the leader only after a hold, and a block that shows its queue to be empty', async () => {
  let nowMs = 0
  const firstAtMs = new Map<string, number>()
  const spec = nodeIn('/d')
  const remote = recording(spec.name, ({ says }) => {
    if (!firstAtMs.has(says)) firstAtMs.set(says, nowMs)
    return { stdout: says.includes('proxy') ? '# pxname,svname,scur,status\nchain,BACKEND,0,UP\n' : '' }
  })
  /** The blocks have transactions until three seconds after the hold. */
  const emptyFromMs = () => (firstAtMs.get(hold) ?? Number.POSITIVE_INFINITY) + 3_000
  const ok = <T>(value: T) => Promise.resolve({ kind: 'ok', value })
  const context = {
    runbook: { chain: 'c', nodes: [spec], traffic: { route: { proxies: [spec.name] } } },
    nodes: [{ spec, remote }],
    others: [],
    asked: { by: 'kill' },
    facts: { check: { blockTimeMs: 1_000 }, chooseNode: { next: spec.name, led: true } },
    rpc: () => ({
      raftNode: () => ok({ isLeader: true }),
      state: () => ok({ lastBlockHeight: 1 + Math.floor(nowMs / 1_000) }),
      counter: () => Promise.resolve({ kind: 'closed' }),
      block: () => ok({ transactionCount: nowMs < emptyFromMs() ? 5 : 0, header: { timeNs: '0' } }),
    }),
    signal: new AbortController().signal,
    tell: () => undefined,
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
  } as unknown as StepContext<DrillFacts>
  await drillSteps.strikeNode.apply(context)
  expect(firstAtMs.get(strike(spec, 'kill').says)).toBeGreaterThanOrEqual(emptyFromMs())
})
