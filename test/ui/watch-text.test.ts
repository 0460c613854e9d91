import { expect, test } from 'vitest'
import type { WatchedStatus } from '../../src/run/report/watched.ts'
import { printable } from '../../src/ui/printable.ts'
import { watchLine, watchLines } from '../../src/ui/text/watch.ts'
import { migrated, status } from './examples.ts'

const nowMs = Date.parse('2026-01-31T12:02:03.400Z')

const inWindow: WatchedStatus = {
  ...status,
  state: 'window.prove',
  says: 'proving that every node to be started has the same data',
  phase: 'window',
  running: true,
  stateDir: '/s',
  gate: null,
  open: true,
  irreversible: false,
  stoppedSinceMs: nowMs - 3_400,
  deadlineMs: nowMs + 24_000,
  live: {
    at: '',
    progress: 'node-2: 3 of 8 files',
    heights: { 'node-2': 48_213, 'node-1': 48_213 },
    heightsAt: new Date(nowMs - 900).toISOString(),
  },
  steps: migrated.steps,
}

test('the running work, how long the chain has been down, and the possible keys', () => {
  expect(watchLines(inWindow, nowMs)).toEqual([
    'lab-chain: proving that every node to be started has the same data',
    '  state          window.prove',
    '  chain is down  for 3.4 s',
    '  budget         24.0 s left, then back to the old sequencer',
    '  now            node-2: 3 of 8 files',
    '  heights        node-1 48213  node-2 48213',
    '  done           ok 1.2 s  inspecting every host; nothing is changed',
    '                 failed 88 ms  preparing the peers of node-1; the chain runs',
    '  you can type:',
    `  evha pause ${status.run} --state-dir /s`,
    `  evha abort ${status.run} --state-dir /s`,
  ])
})

test('an open gate says where to answer it; after the point of no return abort is not offered', () => {
  const lines = watchLines(
    { ...inWindow, gate: 'finish', irreversible: true, stoppedSinceMs: null, deadlineMs: null },
    nowMs,
  )
  expect(lines.join('\n')).toContain('at the gate finish, for your answer in the terminal of the run')
  expect(lines.join('\n')).not.toMatch(/evha abort|is down|budget/)
})

test('older heights are shown with their age, because the chain keeps running at a gate', () => {
  const live = { at: '', progress: '', heights: { 'node-1': 35 }, heightsAt: '2026-01-31T12:00:00.000Z' }
  expect(watchLines({ ...inWindow, live }, nowMs)).toContain('  heights        node-1 35, 2 min 3 s ago')
})

test('a finished step has one line, however narrow the terminal', () => {
  const lines = watchLines(inWindow, nowMs, 50)
  expect(lines).toContainEqual(expect.stringMatching(/^ {2}done +ok 1.2 s {2}inspecting .*…$/))
  for (const line of lines.filter((one) => !one.startsWith('  evha ')))
    expect(line.length).toBeLessThanOrEqual(50)
})

test('a run without a running process says so, with the command that continues it', () => {
  const lines = watchLines({ ...inWindow, running: false, live: null }, nowMs, 200)
  expect(lines[0]).toBe('The migration of lab-chain waits for your approval.')
  expect(lines.at(-1)).toBe(`  ${status.next}`)
})

test("a host's words cannot draw on the screen", () => {
  const live = { at: '', progress: 'x\u001b[2J\ny', heights: { 'n\u001b[1m': 1 }, heightsAt: null }
  for (const line of watchLines({ ...inWindow, live }, nowMs)) expect(printable(line)).toBe(line)
  expect(watchLine({ ...inWindow, live })).toBe('window.prove: x\ufffd[2J y')
})
