// The trial of a build, in simulated time. The guard's answer is given; the record is real.

import { expect, test } from 'vitest'
import { proveHold, unprovedAmong } from '../../src/cluster/prove-hold.ts'
import { provedOn } from '../../src/host/guard/proved-builds.ts'
import type { NodesContext } from '../../src/step-kit/step.ts'
import { locally, nodeIn, scratch } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

function trialWith(proof: string) {
  const hostOf = (name: string) => ({
    spec: { ...nodeIn(scratch()), name },
    remote: recording(name, (command) => {
      if (command.says.endsWith('proved')) return { stdout: locally(command).stdout }
      if (command.says.startsWith('digest')) return { stdout: 'aa\n' }
      return { stdout: `status 5 9 -\nuptime 5\nproof ${proof}\n` }
    }),
  })
  const [leads, host] = [hostOf('node-1'), hostOf('node-2')]
  let nowMs = 0
  const context = {
    run: 'run',
    nodes: [leads, host],
    others: [],
    // DA's pause has its own test.
    rpc: () => ({ raftNode: async () => ({ kind: 'closed' }) }),
    runbook: { traffic: { route: null } },
    signal: new AbortController().signal,
    tell: () => undefined,
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
  } as unknown as NodesContext
  return {
    ended: proveHold(context, { host, pace: { blockTimeMs: 1_000 }, leader: async () => 'node-1' }),
    records: () => Promise.all(context.nodes.map((one) => provedOn(context, one))),
    unproved: () => unprovedAmong(context, context.nodes),
  }
}

test('every member records a build that was held back', async () => {
  const { ended, records, unproved } = trialWith('held')
  await ended
  expect([await records(), await unproved()]).toEqual([[['aa'], ['aa']], []])
})

test.each([
  ['passes the filter', 'leaked', 'cannot stop this build from signing'],
  ['is never held', '', 'has not shown in 4 elections'],
])('a build that %s is refused, and stays unproved', async (_name, proof, says) => {
  const { ended, unproved } = trialWith(proof)
  await expect(ended).rejects.toThrow(says)
  expect(await unproved()).toHaveLength(2)
})
