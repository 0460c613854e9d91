// What check concludes from the notes of the members' guards.
import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { inspectUpkeep, readUpkeep } from '../../src/check/inspect/settings.ts'
import { guardEndingOn } from '../../src/host/guard/guard-status.ts'
import type { CommonContext } from '../../src/step-kit/step.ts'
import { locally, nodeIn, scratch } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'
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

test.each([
  ['runs', notes(1, { silentMs: 21_000 })],
  ['is out', is(1, 'crashing')],
])('a missing iptables is named when the member %s', (_, state) => {
  const changes = [state, on(1, { 'settings.upkeep.lacksIptables': true })]
  expect(foundWith(...changes)).toEqual(['blocks guard-stopped node-1'])
  expect(judged(snapshotWith(...changes)).cause).toMatchObject({
    what: expect.stringContaining('has no iptables'),
    cure: expect.stringMatching(/^evha check RUNBOOK --fix.*--reinstall iptables/),
  })
})

test('a loopback that is down is named, in the place of a repair', () => {
  const changes = [is(1, 'crashing'), on(1, { 'settings.upkeep.isLoopbackDown': true })]
  expect(foundWith(...changes)).toEqual(['blocks guard-stopped node-1'])
  expect(judged(snapshotWith(...changes)).cause?.cure).toBe('on node-1: ip link set lo up')
})

test('the host says whether it has iptables, in either form', () => {
  const dir = scratch()
  const lacks = () => {
    const command = inspectUpkeep(nodeIn(dir))
    const [shell, flag, text = '', ...args] = command.argv
    // This machine may have iptables where the script looks last.
    const here = `PATH=${dir}; ${text.replace(':/usr/sbin:/sbin', '')}`
    return readUpkeep(locally({ ...command, argv: [shell, flag ?? '', here, ...args] }).stdout).lacksIptables
  }
  const install = (name: string) => writeFileSync(`${dir}/${name}`, '#!/bin/sh\n', { mode: 0o755 })
  install('systemctl')
  expect(lacks()).toBe(true)
  install('iptables-legacy')
  expect(lacks()).toBeUndefined()
})

test('a guard that fails at each start is quoted, and one that runs is not', async () => {
  const journal = [
    'Starting evha-guard-ev-node.service...',
    'evha: iptables cannot match strings on this host',
    'evha-guard-ev-node.service: Control process exited, code=exited, status=1/FAILURE',
  ].join('\n')
  const endingIn = (state: string) => {
    const remote = recording('node-1', ({ argv }) => ({ stdout: argv[0] === 'systemctl' ? state : journal }))
    return guardEndingOn({ run: '' } as CommonContext, { spec: nodeIn('/x'), remote })
  }
  expect(await endingIn('ActiveState=active\nResult=success\nNRestarts=3')).toBe('')
  const guardEnding = await endingIn('ActiveState=activating\nResult=success\nNRestarts=3')
  const failing = on(1, { 'settings.guardEnding': guardEnding })
  expect(judged(snapshotWith(notes(1, { silentMs: 21_000 }), failing)).cause).toMatchObject({
    what: 'its guard keeps failing',
    evidence: expect.stringContaining('cannot match strings'),
  })
})
