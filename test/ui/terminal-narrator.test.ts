import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { migrateMachine } from '../../src/machine/migrate/table.ts'
import { plain } from '../../src/ui/style.ts'
import { TerminalNarrator } from '../../src/ui/terminal/narrator.ts'
import { checkState, stoppedState } from './examples.ts'
import { Screen } from './screen.ts'

beforeEach(() => vi.useFakeTimers({ now: 1_000_000 }))
afterEach(() => vi.useRealTimers())

const linesOf = (screen: Screen) => screen.text.replace(/ +/g, ' ').split('\n')
const narrate = (screen: Screen) => new TerminalNarrator(screen, plain, () => Date.now())

test('running work is below finished work, and disappears at its end', () => {
  const screen = new Screen()
  const narrator = narrate(screen)
  narrator.opened({ id: 'r', chain: 'c', dir: '/d', resumed: false, machine: migrateMachine })
  narrator.entered(checkState, null)
  narrator.progress('3 of 5 hosts', 'detail')
  narrator.progress('node-3 is restarted')
  narrator.heights({ 'node-2': 6, 'node-1': 7 })
  vi.advanceTimersByTime(200)
  expect(linesOf(screen).slice(3)).toEqual([
    '• inspecting every host; nothing is changed 200 ms',
    ' now 3 of 5 hosts',
    ' steps left 17',
    ' heights node-1 7 node-2 6',
  ])
  narrator.left(checkState, 1_234)
  expect(linesOf(screen).slice(2)).toEqual([
    ' node-3 is restarted',
    '✓ inspecting every host; nothing is changed 1.2 s',
  ])
  narrator.end()
})

test('a rehearsal says at each step that it is one, and only its parts stay', () => {
  const screen = new Screen()
  const narrator = narrate(screen)
  narrator.rehearses('part 1')
  narrator.entered(stoppedState, null)
  expect(screen.text).toContain('rehearsal: stopping node-1')
  vi.advanceTimersByTime(2_000)
  narrator.left(stoppedState, 1)
  narrator.rehearses('')
  narrator.end()
  expect(linesOf(screen)).toEqual(['✓ part 1 2.0 s'])
})

test('in the window the seconds count: how long the chain has been down, and the rest of the budget', () => {
  const screen = new Screen()
  const narrator = narrate(screen)
  const deadlineMs = 1_030_000
  narrator.entered(stoppedState, { stoppedSinceMs: null, deadlineMs })
  vi.advanceTimersByTime(1_200)
  expect(screen.text).toContain('chain is down  for 1.2 s')
  expect(screen.text).toContain('budget         28.8 s left, then back to the old sequencer')
  narrator.entered({ ...stoppedState, path: 'window.sync' }, { stoppedSinceMs: 1_000_000, deadlineMs })
  vi.advanceTimersByTime(1_000)
  expect(screen.text).toContain('chain is down  for 2.2 s')
  narrator.end()
})

test('while another program uses the terminal nothing is drawn', async () => {
  const screen = new Screen()
  const narrator = narrate(screen)
  narrator.entered(stoppedState, { stoppedSinceMs: 1_000_000, deadlineMs: 1_030_000 })
  const before = await narrator.aside(async () => {
    const { writes } = screen
    vi.advanceTimersByTime(5_000)
    expect(screen.writes).toBe(writes)
    expect(screen.text).not.toContain('budget')
    return 'answered'
  })
  expect(before).toBe('answered')
  narrator.entered({ ...stoppedState, path: 'commit.start' }, { stoppedSinceMs: 1_000_000, deadlineMs: null })
  expect(screen.text).toContain('chain is down  for 5.0 s')
  narrator.end()
})

test('a narrow terminal that becomes narrower keeps its lines', () => {
  const screen = new Screen(60)
  const narrator = narrate(screen)
  narrator.entered(checkState, null)
  narrator.passing('word '.repeat(20).trim())
  vi.advanceTimersByTime(200)
  screen.columns = 48
  vi.advanceTimersByTime(200)
  for (const line of screen.text.split('\n').slice(1)) expect(line.length).toBeLessThanOrEqual(60)
  narrator.left(checkState, 1)
  narrator.end()
  expect(screen.text).toContain('✓ inspecting every host ')
})
