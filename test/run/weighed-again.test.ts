import { expect, test } from 'vitest'
import type { DriveOptions } from '../../src/run/api.ts'
import { realClock } from '../../src/run/clock.ts'
import { type AtGate, Gates } from '../../src/run/drive/gates.ts'
import type { OperatorRequests } from '../../src/run/drive/operator-requests.ts'
import type { Hooks } from '../../src/run/hooks/hooks.ts'
import type { OpenRun } from '../../src/run/state/open-run.ts'

interface Asked {
  readonly hooks?: Readonly<Record<string, readonly string[]>>
  readonly by: '--confirm' | 'terminal'
  /** The chain waits for the answer. */
  readonly isStopped?: boolean
}

/** Approves a gate on evidence of this second; returns what happened. */
async function approved({ hooks: commands = {}, by, isStopped = false }: Asked): Promise<string[]> {
  const did: string[] = []
  const run = {
    runbook: { chain: 'demo', hooks: { commands }, window: { budgetSeconds: 60 } },
    journal: { records: [], appendWithNext: () => undefined },
  } as unknown as OpenRun
  const options = {
    confirms: new Map(by === '--confirm' ? [['cutover', 'demo']] : []),
    approver: { ask: () => Promise.resolve('approved') },
    stopNow: new AbortController().signal,
    stopSoon: () => false,
  } as unknown as DriveOptions
  const hooks = { call: () => Promise.resolve(null) } as unknown as Hooks
  const requests = {
    watch: () => ({ asked: () => false, signal: new AbortController().signal, release: () => undefined }),
  } as unknown as OperatorRequests
  const at = {
    gate: 'cutover',
    view: {
      work: 'weighCutover',
      tags: new Set(isStopped ? ['budgeted'] : []),
      asks: { lastHook: 'beforeCutover' },
      context: { evidence: { cutover: 'digest' }, facts: { weighCutover: { evidence: [] } } },
    },
    window: { deadlineMs: 0 },
    hosts: [],
    gone: [],
    weighedAtMs: () => Date.now(),
    refreshEvidence: () => {
      did.push('weighed')
      return Promise.resolve({ stop: null, same: true })
    },
    state: { refuses: () => false, give: ({ type }: { type: string }) => did.push(type) },
  } as unknown as AtGate
  expect(await new Gates(run, options, hooks, requests, realClock).ask(at)).toBeNull()
  return did
}

test.each<[string, Asked, string[]]>([
  [
    'the last hook may have restarted the sequencer',
    { by: '--confirm', hooks: { beforeCutover: ['/x'] } },
    ['weighed', 'APPROVE'],
  ],
  ['the one who types may have restarted it', { by: 'terminal' }, ['weighed', 'APPROVE']],
  ['an approval in advance follows the evidence at once', { by: '--confirm' }, ['APPROVE']],
  ['the chain waits for the answer', { by: 'terminal', isStopped: true }, ['APPROVE']],
])('%s: the evidence is weighed again, or not', async (_, asked, did) => {
  expect(await approved(asked)).toEqual(did)
})
