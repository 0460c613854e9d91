import { expect, test } from 'vitest'
import { advance, ignores, type Snapshot, viewOf } from '../../src/machine/decider.ts'
import type { DeadMen } from '../../src/run/window/dead-men.ts'
import { Preemptions } from '../../src/run/window/preemptions.ts'
import { noAlarm, type Watch } from '../../src/run/window/watch.ts'
import { pathsWhere, recordedRun } from './recorded-run.ts'

const aborted = AbortSignal.abort()
const alarmed = { alarm: noAlarm, signal: aborted } as unknown as Watch
const gone = { failure: noAlarm.failure, signals: [aborted] } as unknown as DeadMen
const quiet = { alarm: null, signal: new AbortController().signal } as unknown as Watch
const there = { failure: null, signals: [] } as unknown as DeadMen

const voidsAt = (snapshot: Snapshot, watch: Watch, deadMen: DeadMen) =>
  new Preemptions(watch, deadMen, (event) => ignores(snapshot, event))

const { moments } = recordedRun('done')

test('a height signed twice halts the run from the fence on, but not during the decision', () => {
  const heeded = pathsWhere(moments, ({ snapshot }) => voidsAt(snapshot, alarmed, there).twice !== null)
  expect(heeded).toContain('window.fence')
  expect(heeded).toContain('soak')
  expect(heeded).not.toContain('commit.decide')
  expect(pathsWhere(moments, ({ snapshot }) => voidsAt(snapshot, alarmed, there).isAlarmed)).toEqual(heeded)
})

test('a source that returned by itself makes the run return until the decision, and never after it', () => {
  const heeded = pathsWhere(moments, ({ snapshot }) => voidsAt(snapshot, quiet, gone).back !== null)
  expect(heeded).toContain('window.stop')
  expect(heeded).toContain('gate.commit')
  for (const path of ['commit.decide', 'commit.start', 'verifyElection', 'soak', 'done'])
    expect(heeded).not.toContain(path)
})

test('each such event leads to a chain with one writer or none', () => {
  for (const { snapshot } of moments) {
    const { twice, back } = voidsAt(snapshot, alarmed, gone)
    if (twice !== null) expect(viewOf(advance(snapshot, twice)).path).toMatch(/^halt/)
    if (back !== null) expect(viewOf(advance(snapshot, back)).path).toMatch(/^abort/)
  }
})

test('without such an event nothing is void', () => {
  for (const { snapshot } of moments) {
    const preemptions = voidsAt(snapshot, quiet, there)
    expect([preemptions.twice, preemptions.back, preemptions.isAlarmed]).toEqual([null, null, false])
    expect(preemptions.signals.some((signal) => signal.aborted)).toBe(false)
  }
})
