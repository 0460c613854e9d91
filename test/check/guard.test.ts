// What check concludes from the notes of the members' guards.
import { expect, test } from 'vitest'
import { type Changes, foundWith, is, judged, noBlock, on, snapshotWith } from './snapshot.ts'

const dropIn = '/etc/systemd/system/ev-node.service.d/94-evha-guard.conf'
const notes = (node: number | '*', values: Changes) =>
  on(node, Object.fromEntries(Object.entries(values).map(([key, value]) => [`settings.guard.${key}`, value])))
const restored = notes('*', { logged: 53, highest: 90, onDa: 88, absent: 'gone-back' })
const waits = { silentMs: 0, clockWait: { untilMs: 1_800_000_000_000, leftMs: 150_000 } }
const down = 'blocks chain-down every node'

test.each<[string, readonly Changes[], readonly string[]]>([
  ['a stopped guard', [on(1, { 'settings.isGuardStopped': true })], ['blocks guard-stopped node-1']],
  [
    'a stopped guard of another evha',
    [on(1, { 'settings.isGuardStopped': true, 'settings.guardDrift': '/x' })],
    ['warns guard-missing node-1', 'blocks guard-stopped node-1'],
  ],
  ['an old guard', [on(1, { 'settings.guardDrift': '/x' })], ['warns guard-missing node-1']],
  ['no guard', [on(1, { 'settings.guardDrift': dropIn })], ['blocks guard-missing node-1']],
  ['a frozen guard', [notes(1, { silentMs: 21_000 })], ['blocks guard-frozen node-1']],
  [
    'a leak, which no repair mends',
    [is(1, 'crashing'), notes(1, { hasLeaked: true })],
    ['blocks guard-leaked node-1'],
  ],
  ['DA is not read, and blocks come', [notes(1, { absent: 'da-unread' })], []],
  [
    'DA is not read, and none come',
    [noBlock, notes(1, { absent: 'da-unread' })],
    [down, 'blocks guard-in-doubt node-1'],
  ],
  ['a clock has jumped', [notes(1, { absent: 'clock-ahead' })], ['blocks clock-off node-1']],
  ['only one clock is behind the last block', [noBlock, notes(1, waits)], [down]],
  ['one member was not restored', [noBlock, restored, notes(3, { logged: 90, absent: '' })], [down]],
  ['too few logs are known', [noBlock, notes(1, { logged: 53, highest: 90, absent: 'gone-back' })], [down]],
])('%s', (_, changes, found) => {
  expect(foundWith(...changes)).toEqual(found)
})

test('a chain that waits for the clock is told until when, and no other cure', () => {
  const { cause, findings } = judged(
    snapshotWith(noBlock, is(2, 'crashing'), notes(1, waits), notes(3, waits)),
  )
  expect(cause).toMatchObject({
    id: 'chain-waits-for-clock',
    what: expect.stringContaining('until 2027-01-15T08:00:00Z'),
  })
  const others = findings.filter((one) => one.level === 'blocks' && one !== cause)
  expect(others.map(({ id }) => id)).toEqual(['chain-down', 'member-restarts'])
  for (const { id, cure } of others) expect(cure, id).toMatch(/^wait for the time/)
})

test('a restored cluster is told how far DA is ahead, and what to type', () => {
  expect(judged(snapshotWith(noBlock, restored)).cause).toMatchObject({
    id: 'chain-gone-back',
    what: expect.stringContaining('DA is 35 blocks ahead'),
    cure: expect.stringMatching(/^evha recover RUNBOOK/),
  })
})
