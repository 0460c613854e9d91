// What a watcher shows, says and may do, on a recorded snapshot.
import { expect, test } from 'vitest'
import { ifKnown } from '../../src/check/measured.ts'
import { EventTracker } from '../../src/check/watch/events.ts'
import type { Pulse, Readings } from '../../src/check/watch/readings.ts'
import { whyNoRepair } from '../../src/check/watch/repair-rule.ts'
import { type ClusterView, viewOf } from '../../src/check/watch/view.ts'
import { plain } from '../../src/ui/style.ts'
import { exposition } from '../../src/ui/watch/metrics.ts'
import { screenLines } from '../../src/ui/watch/screen.ts'
import { watchUnit } from '../../src/ui/watch/unit.ts'
import { type Changes, is, noBlock, on, snapshotWith } from './snapshot.ts'

const startMs = snapshotWith().atMs

function readingsAt(seconds: number, ...changes: Changes[]): Readings {
  const [value, atMs] = [snapshotWith(...changes), startMs + seconds * 1_000]
  const pulses = value.nodes.map(({ spec, status, later }): [string, Pulse | null] => {
    const [height, before] = [ifKnown(later)?.height, ifKnown(status)]
    if (height == null) return [spec.name, null]
    const times = {
      atMs,
      blockAtMs: atMs - 400,
      unsubmittedSinceMs: atMs,
      roseAtMs: height === before?.height ? null : atMs,
    }
    return [
      spec.name,
      { ...times, height, role: before?.isLeader ? 'leader' : 'follower', submitted: 50, included: 48 },
    ]
  })
  const reading = { value, atMs, beganMs: atMs }
  return {
    names: pulses.map(([name]) => name),
    pace: value.pace,
    pulses: new Map(pulses),
    proxies: new Map(),
    standing: reading,
    snapshot: reading,
  }
}

const viewAt = (seconds: number, ...changes: Changes[]) =>
  viewOf(readingsAt(seconds, ...changes), startMs + seconds * 1_000)

async function metricsOf(view: ClusterView): Promise<string> {
  const own = { leaderChanges: 0, completeMs: null, repairs: { repaired: 0, failed: 0 } }
  const { text } = await exposition({ ...own, view, chain: 'c', runbook: 'r', version: '1' })
  return text.replace(/^(#|evha_(leader_changes|repairs|watch)).*\n|^\n|\{chain="c"\}|,chain="c"/gm, '')
}

test('the metrics of a healthy cluster expire, and none becomes zero', async () => {
  const after = (seconds: number) => metricsOf(viewOf(readingsAt(0), startMs + seconds * 1_000))
  expect((await after(0)).split('\n')).toEqual(
    expect.arrayContaining([
      'evha_cluster_up 1',
      'evha_members_voting 3',
      'evha_members_spare 1',
      'evha_member_role{node="node-3",role="leader"} 1',
      'evha_last_block_age_seconds 0.4',
      'evha_heights_signed_twice 0',
    ]),
  )
  expect(await after(20)).not.toMatch(/evha_(cluster|member|last_block|da_lag)/)
  expect([await after(601), await after(-601)]).toEqual(['', ''])
})

test.each<[string, Changes[], Partial<ClusterView>]>([
  ['a stopped member', [is(2, 'stopped')], { state: 'degraded', voting: 2, spare: 0, produces: true }],
  ['a slow host', [is(2, 'slow')], { state: 'unknown', voting: null, spare: null, produces: true }],
  [
    'no host',
    [is('*', 'lost')],
    { state: 'unknown', voting: null, produces: null, daLag: null, leader: null },
  ],
  ['no block', [noBlock], { state: 'down', produces: false }],
  ['DA that cannot be read', [{ onDa: { unknown: 'no answer' } }], { state: 'unknown', signedTwice: null }],
])('the view of %s', (_, changes, expected) => expect(viewAt(0, ...changes)).toMatchObject(expected))

test('a chain without a block is up only if its settings are known to be lazy', () => {
  const lazy = readingsAt(0, noBlock, { 'pace.mayRest': true })
  expect([lazy, { ...lazy, pace: null }].map((one) => viewOf(one, startMs).produces)).toEqual([true, null])
})

test('a blocker pages after a second inspection, and is gone only when its rule has passed', () => {
  const tracker = new EventTracker()
  const pages = (view: ClusterView) =>
    tracker
      .next(view)
      .flatMap(({ event, finding }) =>
        finding?.id.startsWith('da-') && finding.level === 'blocks' ? event : [],
      )
  const poor = on(2, { 'da.funds.0.balance.value': 5 })
  expect(pages(viewAt(0, poor))).toEqual([])
  expect(pages(viewOf(readingsAt(0, poor), startMs + 11_000))).toEqual([])
  expect(pages(viewAt(12, poor))).toEqual(['found'])
  expect(pages(viewAt(30, on(2, { da: { unknown: 'no answer' } })))).toEqual([])
  expect(pages(viewAt(50, is(2, 'lost')))).toEqual([])
  expect(pages(viewAt(70))).toEqual(['gone'])
  expect(pages(viewAt(80, { 'onDa.contradicted': [7] }))).toEqual(['found'])
})

test("a guard's action is told once and counted, and a leak pages at once", async () => {
  const tracker = new EventTracker()
  const told = (view: ClusterView) =>
    tracker.next(view).flatMap(({ says }) => (says.includes('guard') ? says : []))
  const acted = on(2, { 'settings.guard.actions': 1, 'settings.guard.said': 'It hangs.' })
  expect([viewAt(0), viewAt(1, acted), viewAt(2, acted)].map(told)).toEqual([
    [],
    ['the guard of node-2: It hangs.'],
    [],
  ])
  expect(told(viewAt(3, on(1, { 'settings.guard.hasLeaked': true })))).toEqual([
    expect.stringMatching(/^blocks: node-1/),
  ])
  expect(
    (await metricsOf(viewAt(4, acted, on(1, { 'settings.guard.silentMs': 60_000 })))).split('\n'),
  ).toEqual(
    expect.arrayContaining([
      'evha_guard_up{node="node-1"} 0',
      'evha_guard_up{node="node-2"} 1',
      'evha_guard_actions_total{node="node-2"} 1',
    ]),
  )
})

const closed = {
  closedLinks: { value: ['node-1', 'node-3'].map((from) => ({ from, to: 'node-2', why: 'no answer' })) },
}

test.each<[string, Changes, RegExp]>([
  ['nothing else is wrong', {}, /^null$/],
  [
    'the members differ',
    { 'chains.differences': [{ height: 9, hashes: { 'node-1': 'a', 'node-3': 'b' } }] },
    /signed twice/,
  ],
  ['DA has had another block', { 'onDa.earlier': [9] }, /signed twice/],
  ['a member signs alone', is(1, 'alone'), /signed twice/],
  ['a second member is out', is(1, 'cutOff'), /healthy majority/],
  ['no block comes', noBlock, /healthy majority/],
  ['DA cannot be read', { onDa: { unknown: 'no answer' } }, /could not be compared/],
  ['leaders do not last', on(1, { 'log.leadLostAgoMs': [1, 2, 3] }), /leaders-lost/],
  ['its Raft port is closed', closed, /raft-port-closed/],
  ['its unit is disabled', on(2, { 'status.unit.unitFileState': 'disabled' }), /not enabled/],
])('the repair of a stopped member while %s', (_, changes, why) =>
  expect(String(whyNoRepair(viewAt(0, changes, is(2, 'stopped')), 'node-2', startMs))).toMatch(why),
)

test('a comparison from before the member went out allows no repair', () =>
  expect(whyNoRepair(viewAt(0, is(2, 'stopped')), 'node-2', startMs + 1)).toContain('could not be compared'))

test('the screen fits 80 x 24, and has the first fix on one line', () => {
  const events = Array.from(
    { length: 6 },
    () => ({ event: 'note', at: '2026-01-01T03:00:00Z', says: '\u001b[2J'.repeat(40) }) as const,
  )
  const lines = screenLines(
    { chain: 'c', mayRepair: false, view: viewAt(0, is(2, 'stopped')), events },
    79,
    plain,
  )
  expect(lines[0]).toBe('c  degraded  2 of 3 vote, failures tolerated: none')
  expect(lines).toContain('  evha repair RUNBOOK node-2')
  expect(lines.filter((line, k) => k >= 23 || line.length > 79 || line.includes('\u001b'))).toEqual([])
})

test('a path stays text in the unit', () =>
  expect(watchUnit('c', 'ops', ['/bin/evha', 'a b/100%/$HOME/"x"\n'])).toContain(
    'ExecStart=/bin/evha "a b/100%%/$$HOME/\\"x\\"\\n"\n',
  ))
