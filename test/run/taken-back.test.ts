// An approval given in advance, and the Ctrl-C that withdraws it.
import { expect, test } from 'vitest'
import { viewOf } from '../../src/machine/decider.ts'
import type { DriveOptions } from '../../src/run/api.ts'
import { type AtGate, Gates } from '../../src/run/drive/gates.ts'
import { OperatorRequests } from '../../src/run/drive/operator-requests.ts'
import type { Hooks } from '../../src/run/hooks/hooks.ts'
import { silentObserver } from '../../src/run/observer.ts'
import type { OpenRun } from '../../src/run/state/open-run.ts'
import type { WindowBudget } from '../../src/run/window/window-budget.ts'
import { realWorld } from '../../src/run/world.ts'
import { scratch } from '../journal/scratch.ts'
import { chain, done, play, warm } from '../machine/walk.ts'

/** The commit gate with `--confirm commit=CHAIN`; `meanwhile` happens during the second look at the evidence. */
async function atCommit(confirms: Map<'commit', string>, meanwhile: () => void = () => undefined) {
  const view = viewOf(play([...warm, done('weighCommit', { digest: 'shown', evidence: [] })]))
  const given: string[] = []
  let asked = 0
  const options = {
    confirms,
    observer: silentObserver,
    stopNow: new AbortController().signal,
    stopSoon: () => confirms.size === 0,
    approver: {
      ask: () => {
        asked += 1
        return Promise.resolve('later')
      },
    },
  } as unknown as DriveOptions
  const journal = { records: [], appendWithNext: () => undefined }
  const run = { runbook: { chain }, journal } as unknown as OpenRun
  const { clock } = realWorld
  const gates = new Gates(
    run,
    options,
    {} as Hooks,
    new OperatorRequests(scratch(), options, false, clock),
    clock,
  )
  const at: AtGate = {
    state: { refuses: () => false, give: ({ type }) => void given.push(type) },
    view,
    gate: 'commit',
    window: { deadlineMs: null, isSpent: false } as unknown as WindowBudget,
    hosts: [],
    gone: [],
    // Old enough for a second look.
    weighedAtMs: () => 0,
    refreshEvidence: () => {
      meanwhile()
      return Promise.resolve({ stop: null, same: true })
    },
    hookFailed: (failure) => ({ why: 'failed', failure }),
  }
  await gates.ask(at)
  return { given, asked }
}

test('an approval given in advance passes the gate without a question', async () => {
  expect(await atCommit(new Map([['commit', chain]]))).toEqual({ given: ['APPROVE'], asked: 0 })
})

test('withdrawn before the gate, the gate asks; nobody approves, so the run returns', async () => {
  const confirms = new Map([['commit' as const, chain]])
  confirms.clear()
  expect(await atCommit(confirms)).toEqual({ given: ['DECLINE'], asked: 1 })
})

test('withdrawn during the second look at the evidence, it no longer counts', async () => {
  const confirms = new Map([['commit' as const, chain]])
  expect(await atCommit(confirms, () => confirms.clear())).toEqual({ given: [], asked: 0 })
})
