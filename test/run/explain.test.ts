import { expect, test } from 'vitest'
import { EvhaError } from '../../src/base/errors.ts'
import { createRun } from '../../src/journal/runs.ts'
import { stateFacts } from '../../src/machine/graph.ts'
import { migrateMachine } from '../../src/machine/migrate/table.ts'
import { explainRun, explainState } from '../../src/run/report/explain.ts'
import type { Producing } from '../../src/run/report/who-produces.ts'
import { explainText } from '../../src/ui/text/explain.ts'
import { runbookOn } from '../cli/runbook.ts'
import { header } from '../journal/header.ts'
import { scratch } from '../journal/scratch.ts'
import { prepared, stopped } from '../machine/walk.ts'

/** A run that waits at its first gate, with its evidence shown. */
function atTheGate(): string {
  const stateDir = scratch()
  const { journal } = createRun(stateDir, header, runbookOn(22, stateDir))
  const outputs = [
    ...prepared.map((event) => (event.type === 'STEP_DONE' ? event.step : 'check')),
    'weighCutover',
  ]
  for (const step of outputs) {
    journal.append({ type: 'intent', step, attempt: 1, key: 'k' })
    journal.append({ type: 'outcome', step, attempt: 1, ok: true, output: { digest: 'shown' } })
  }
  journal.close()
  return stateDir
}

test('explains a run where it stands, with its own commands', () => {
  const stateDir = atTheGate()
  const told = explainRun(stateDir)
  expect(told).toMatchObject({ state: 'gate.cutover', source: 'node-1', reversible: true })
  expect(told.runningNow).toMatch(
    /^the hosts were not asked; as of \d{4}-\d\d-\d\d [\d:]{8} UTC: node-1 is the single sequencer; no node runs Raft\. Since then: the chain keeps running/,
  )
  expect(told.choices.map(({ command }) => command.replace(told.run ?? '', 'RUN'))).toEqual([
    `evha resume RUN --state-dir ${stateDir}`,
    `evha abort RUN --state-dir ${stateDir}`,
  ])
  expect(told.choices[0]?.irreversible).toBe('the chain stops until the cluster produces or node-1 is back')
  const text = explainText(told)
  expect(text).toContain('lab-chain, gate.cutover: ready to cut over')
  expect(text).toContain('  can be undone  yes, all of it')
  expect(
    Math.max(
      ...text
        .split('\n')
        .filter((line) => !line.startsWith('  evha '))
        .map((line) => line.length),
    ),
  ).toBeLessThan(81)
})

/** A run that stopped in its window, with the chain stopped. */
function leftInWindow(): string {
  const stateDir = scratch()
  const { journal } = createRun(stateDir, header, runbookOn(22, stateDir))
  for (const event of stopped)
    if (event.type === 'STEP_DONE') {
      const { step, output } = event
      journal.append({ type: 'intent', step, attempt: 1, key: 'k' })
      journal.append({ type: 'outcome', step, attempt: 1, ok: true, output })
    } else journal.append({ type: 'event', event: { ...event, chain: 'lab-chain' } })
  journal.close()
  return stateDir
}

test('stopped in the window, it says what the hosts answer now, or without an answer what may have happened since', () => {
  const stateDir = leftInWindow()
  const silent = explainRun(stateDir)
  expect(silent.state).toBe('window.sync')
  expect(silent.runningNow).toMatch(
    /^the hosts were not asked; as of .* UTC: the chain is down: node-1 is fenced, and stopped.*\. Since then: .* dead-man switch of node-1 starts it again as the single sequencer$/,
  )
  const seen: Producing = {
    at: '2026-01-31T03:12:07.000Z',
    by: 'single',
    node: 'node-1',
    height: 120,
    says: 'node-1 produces as the single sequencer, block 120',
  }
  const back = explainRun(stateDir, undefined, seen)
  expect(back.runningNow).toBe(`${seen.says} (seen 2026-01-31 03:12:07 UTC)`)
  expect(back.says).toContain('the hosts have gone back')
  expect(back.choices[0]?.does).toContain('begins the next attempt')
  // No host waits for a heartbeat any more.
  expect(back.ifLost.workstation).toBe('the chain keeps running; no host needs the workstation')
  const unknown = {
    ...seen,
    by: 'unknown' as const,
    says: 'who produces is not known: no answer from node-1',
  }
  expect(explainRun(stateDir, undefined, unknown).runningNow).toMatch(/^who produces is not known.*; as of /)
})

test.each([
  ['gate.commit', ['evha resume', 'evha abort'], 'yes, all of it'],
  ['commit.start', ['evha resume', 'evha rollback'], 'you can only go forward'],
  ['rollback.rank', ['evha resume'], 'can be undone  no\n'],
  ['done', [], 'can be undone  no\n'],
])('%s offers %j', (state, commands, undone) => {
  const told = explainState(state)
  expect(told.choices.map(({ command }) => command)).toEqual(commands)
  expect(explainText(told)).toContain(undone)
})

test('every state can be explained, and none without a sentence', () => {
  for (const { path } of stateFacts(migrateMachine)) {
    const text = explainText(explainState(path))
    expect(text).not.toMatch(/\{|undefined/)
    expect(text).toContain('If one of these machines fails right now:')
  }
})

/** The hint for an unknown state. */
function hintFor(state: string): string {
  try {
    explainState(state)
  } catch (thrown) {
    if (thrown instanceof EvhaError) return thrown.hint
    throw thrown
  }
  throw new Error(`${state} was explained`)
}

test.each([
  ['gate.comit', 'type `evha explain --state gate.commit`'],
  ['Settle', 'type `evha explain --state commit.settle`'],
  ['commit.strt', 'type `evha explain --state commit.start`'],
  ['needhuman', 'type `evha explain --state needsHuman`'],
])('%s is not a state, and the nearest one is named', (typed, hint) => {
  expect(hintFor(typed)).toBe(hint)
})

test('an unknown state that resembles none or several gives a line or two, not all of them', () => {
  expect(() => explainState('nonsense')).toThrow('there is no state nonsense')
  expect(hintFor('nonsense')).toMatch(
    /gate\.cutover, gate\.commit, gate\.finish, gate\.rollback, gate\.unseen, gate\.bootstrap, gate\.restart, gate\.drill, gate\.repair, gate\.replace, gate\.recover, gate\.start; `evha graph`/,
  )
  expect(hintFor('window')).toMatch(/^name a state such as window\.arm, .*window\.returned; /)
  for (const { path } of stateFacts(migrateMachine)) expect(hintFor(`${path}x`)).toContain(path)
})
