import { expect, test } from 'vitest'
import type { StepName } from '../../src/base/names.ts'
import { ignores, type RunEvent, viewOf } from '../../src/machine/decider.ts'
import { stateRows } from '../../src/machine/graph.ts'
import { migrateMachine } from '../../src/machine/migrate/table.ts'
import {
  approve,
  chain,
  committed,
  deciding,
  done,
  failed,
  opened,
  path,
  pathAfter,
  play,
  stopped,
  verified,
  warm,
} from './walk.ts'

test.each<[string, readonly RunEvent[]]>([
  ['check', []],
  ['gate.cutover', path['gate.cutover']],
  ['window.arm', opened],
  ['window.sync', stopped],
  ['gate.commit', warm],
  ['commit.decide', deciding],
  ['commit.start', committed],
  ['soak', verified],
  ['gate.finish', [...verified, done('soak')]],
  [
    'done',
    [...verified, done('soak'), done('weighFinish', { digest: 'finish' }), approve('finish'), done('finish')],
  ],
])('the straight path leads to %s', (state, events) => {
  expect(pathAfter(events)).toBe(state)
})

test('an approval counts only for this chain, this gate and the digest that the gate shows', () => {
  const shown = play([...path['gate.cutover'], done('weighCutover', { digest: 'now' })])
  const wrong: RunEvent[] = [
    approve('cutover', 'before'),
    approve('commit', 'now'),
    { type: 'APPROVE', gate: 'cutover', chain: 'other', digest: 'now', by: 'test' },
    { type: 'APPROVE', gate: 'cutover', chain, digest: '', by: 'test' },
  ]
  for (const event of wrong) expect(ignores(shown, event)).toBe(true)
  expect(ignores(shown, approve('cutover', 'now'))).toBe(false)
})

test('an approval before any evidence does not count', () => {
  expect(pathAfter([...path['gate.cutover'], approve('cutover', '')])).toBe('gate.cutover')
})

test('a resume voids every approval and its evidence', () => {
  const resumed = play([
    ...warm,
    done('weighCommit', { digest: 'commit' }),
    { type: 'RESUME', windowOverran: false },
  ])
  expect(ignores(resumed, approve('commit'))).toBe(true)
})

test.each<[string, readonly RunEvent[], StepName]>([
  ['window.arm', opened, 'arm'],
  ['window.stop', [...opened, done('arm'), done('fence')], 'stopSource'],
  ['window.prove', [...stopped, done('finalSync')], 'proveEqual'],
])('a failure in %s returns to the single sequencer', (_state, events, step) => {
  const view = viewOf(play([...events, failed(step)]))
  expect(view.path).toBe('abort.copies')
  expect(view.context.returnCause).toBe('failure')
})

test.each<[string, RunEvent]>([
  ['the budget is spent', { type: 'BUDGET_SPENT' }],
  ['the commit is declined', { type: 'DECLINE', gate: 'commit' }],
  ['the operator aborts', { type: 'ABORT' }],
  ['the run is resumed too late', { type: 'RESUME', windowOverran: true }],
])('at the commit gate, when %s, the run returns', (_why, event) => {
  expect(pathAfter([...warm, event])).toBe('abort.copies')
})

test('after the point of no return only a rollback leads back to the old sequencer', () => {
  for (const event of [
    { type: 'ABORT' },
    { type: 'BUDGET_SPENT' },
    { type: 'RESUME', windowOverran: true },
  ] as const)
    expect(pathAfter([...committed, event])).toBe('commit.start')
  expect(pathAfter([...committed, failed('startQuorum')])).toBe('commit.start')
  expect(pathAfter([...committed, { type: 'ROLLBACK' }])).toBe('gate.rollback')
})

test.each([
  ['committed', 'commit.start'],
  ['open', 'abort.copies'],
  ['returned', 'abort.copies'],
])('a decision without a known end is read from the arbiter: %s leads to %s', (decision, state) => {
  const lost = [...deciding, failed('decide')]
  expect(pathAfter(lost)).toBe('commit.settle')
  expect(pathAfter([...lost, done('readDecision', { decision })])).toBe(state)
})

test('after a crash during the decision the arbiter is read, even when the budget was spent long ago', () => {
  expect(pathAfter([...deciding, { type: 'RESUME', windowOverran: true }])).toBe('commit.settle')
})

test('a crash before the decision counts as an interruption, which is repeated at once', () => {
  const crashed = [
    ...deciding,
    { type: 'RESUME', windowOverran: false } as const,
    done('readDecision', { decision: 'open' }),
  ]
  expect(viewOf(play(crashed))).toMatchObject({
    path: 'abort.copies',
    context: { returnCause: 'interrupted' },
  })
})

const back: RunEvent[] = [
  done('killCopies'),
  done('revokePermits'),
  done('stopRaft'),
  done('disarm'),
  done('returnDecision', { decision: 'returned' }),
  done('checkConfigs'),
  done('unfence'),
  done('startSource'),
]

test('a return keeps its order: Raft stopped, decision returned, then unfence, then start', () => {
  const states = back.map((_, i) => pathAfter([...warm, { type: 'ABORT' }, ...back.slice(0, i + 1)]))
  expect(states).toEqual([
    'abort.permits',
    'abort.raft',
    'abort.disarm',
    'abort.decide',
    'abort.configs',
    'abort.unfence',
    'abort.start',
    'abort.block',
  ])
})

test('a return that finds the decision committed becomes a migration again', () => {
  const found = [...back.slice(0, 4), done('returnDecision', { decision: 'committed' })]
  expect(pathAfter([...warm, { type: 'BUDGET_SPENT' }, ...found])).toBe('commit.start')
})

test('an abort by the operator ends the run; after any other return the run can continue from seeding', () => {
  const byHand = [...warm, { type: 'ABORT' } as const, ...back, done('seeBlock'), done('tidy')]
  expect(pathAfter(byHand)).toBe('aborted')
  const byBudget = [...warm, { type: 'BUDGET_SPENT' } as const, ...back, done('seeBlock')]
  expect(pathAfter(byBudget)).toBe('window.returned')
  const again = viewOf(play([...byBudget, { type: 'NEXT_ATTEMPT' }]))
  expect(again.path).toBe('seedData')
  expect(again.context).toMatchObject({ attempt: 2, approvals: {}, evidence: {}, returnCause: null })
  const byPreparing = stateRows(migrateMachine).flatMap(({ phase, work }) =>
    phase === 'prepare' ? (work ?? []) : [],
  )
  expect(Object.keys(again.context.facts)).toEqual(byPreparing)
})

test('an abort after an automatic return repeats the whole return, and removes the preparations', () => {
  const returned = [...warm, { type: 'BUDGET_SPENT' } as const, ...back, done('seeBlock')]
  const aborted = [...returned, { type: 'ABORT' } as const]
  expect(pathAfter(aborted)).toBe('abort.copies')
  expect(pathAfter([...aborted, ...back, done('seeBlock')])).toBe('abort.tidy')
  expect(pathAfter([...aborted, ...back, done('seeBlock'), done('tidy')])).toBe('aborted')
})

test('contradicting evidence needs a person, wherever it is found', () => {
  expect(pathAfter([...stopped, failed('finalSync', 'contradiction')])).toBe('needsHuman')
  expect(
    pathAfter([
      ...committed,
      done('startQuorum'),
      done('startRest'),
      failed('verifyElection', 'contradiction'),
    ]),
  ).toBe('needsHuman')
})

test('a height signed twice first stops all writers, and then asks a person, with the evidence', () => {
  const failure = {
    kind: 'contradiction',
    message: 'twice',
    changedAnything: 'yes',
    retryable: false,
    hint: '',
  } as const
  const signedTwice = { type: 'SIGNED_TWICE', failure, heights: [7], seen: ['twice'], proofs: [] } as const
  const found = (events: readonly RunEvent[]) => [...events, signedTwice]
  for (const events of [warm, committed, verified, [...verified, done('soak')]]) {
    expect(pathAfter(found(events))).toBe('halt')
    // Not even a contradiction leads past the stop.
    expect(pathAfter([...found(events), failed('stopWriters', 'contradiction')])).toBe('halt')
    const { path: state, context } = viewOf(play([...found(events), done('stopWriters', { unreached: [] })]))
    expect(state).toBe('needsHuman')
    expect(context).toMatchObject({ signedTwice: { heights: [7], seen: ['twice'] }, returnFailure: failure })
  }
  // During the decision, its result comes first.
  expect(pathAfter(found(deciding))).toBe('commit.decide')
  // The members are down, so a declined rollback does not continue with them.
  const down = [...found(verified), done('stopWriters', { unreached: [] })]
  const asked: RunEvent[] = [...down, { type: 'ROLLBACK' }, done('weighRollback', { digest: 'rollback' })]
  expect(pathAfter(asked)).toBe('gate.rollback')
  expect(pathAfter([...asked, { type: 'DECLINE', gate: 'rollback' }])).toBe('gate.rollback')
  expect(pathAfter([...found(warm), done('stopWriters'), { type: 'ABORT' }])).toBe('abort.copies')
})

test('from needsHuman the way depends on whether the commit was made', () => {
  const before = [...stopped, failed('finalSync', 'contradiction')]
  const after = [...committed, failed('startQuorum', 'contradiction')]
  expect(pathAfter([...before, { type: 'ROLLBACK' }])).toBe('needsHuman')
  expect(pathAfter([...before, { type: 'ABORT' }])).toBe('abort.copies')
  expect(pathAfter([...after, { type: 'ABORT' }])).toBe('needsHuman')
  expect(pathAfter([...after, { type: 'ROLLBACK' }])).toBe('gate.rollback')
})

test('a failed preparation stays in its state, and can be repeated', () => {
  const view = viewOf(play([done('check'), failed('preparePeers')]))
  expect(view.path).toBe('preparePeers')
  expect(view.context.failure?.message).toBe('no')
  expect(
    viewOf(play([{ type: 'RETRY' }], play([done('check'), failed('preparePeers')]))).context.failure,
  ).toBeNull()
})

test('a return finds a dead-man that was quicker, ends it and waits for a block', () => {
  const quicker = [...deciding, failed('decide'), done('readDecision', { decision: 'returned' })]
  expect(viewOf(play(quicker))).toMatchObject({
    path: 'abort.copies',
    context: { returnCause: 'deadMan' },
  })
  expect(pathAfter([...quicker, ...back, done('seeBlock')])).toBe('window.returned')
})

const declined: RunEvent[] = [{ type: 'ROLLBACK' }, { type: 'DECLINE', gate: 'rollback' }]

test.each<[string, string, readonly RunEvent[]]>([
  ['the quorum was not started', 'commit.start', committed],
  ['the others were not started', 'commit.rest', [...committed, done('startQuorum')]],
  ['all were started', 'verifyElection', verified],
])('a declined rollback continues the migration: when %s, at %s', (_when, state, events) => {
  expect(pathAfter([...events, ...declined])).toBe(state)
})

test('after the approval of a rollback, declining has no effect: only the rollback is left', () => {
  const rollingBack = [
    ...verified,
    { type: 'ROLLBACK' } as const,
    done('weighRollback', { digest: 'rollback' }),
    approve('rollback'),
    failed('stopAll', 'contradiction'),
  ]
  expect(pathAfter([...rollingBack, ...declined])).toBe('gate.rollback')
})

test('a gate drops its evidence when the run leaves it', () => {
  const shown = [...verified, { type: 'ROLLBACK' } as const, done('weighRollback', { digest: 'rollback' })]
  expect(viewOf(play(shown)).context.evidence).toEqual({ rollback: 'rollback' })
  const again = [...shown, { type: 'DECLINE', gate: 'rollback' } as const, { type: 'ROLLBACK' } as const]
  expect(viewOf(play(again)).context.evidence).toEqual({})
  expect(ignores(play(again), approve('rollback'))).toBe(true)
})

test('the failure of the decision is reported as the reason of the return', () => {
  for (const decision of ['open', 'returned'] as const) {
    const view = viewOf(play([...deciding, failed('decide'), done('readDecision', { decision })]))
    expect(view.context).toMatchObject({ failure: null, returnFailure: { message: 'no' } })
  }
})

test('in the window a dead-man that acted causes a return, and is reported as the reason; elsewhere it is ignored', () => {
  const failure = {
    kind: 'interrupted',
    message: 'gone',
    changedAnything: 'yes',
    retryable: true,
    hint: '',
  } as const
  for (const events of [opened, stopped, warm])
    expect(viewOf(play([...events, { type: 'DEAD_MAN', failure }]))).toMatchObject({
      path: 'abort.copies',
      context: { returnCause: 'deadMan', returnFailure: failure },
    })
  for (const events of [path['gate.cutover'], deciding, committed, verified])
    expect(ignores(play(events), { type: 'DEAD_MAN', failure })).toBe(true)
})
