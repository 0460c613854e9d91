// The journey `power-cut` shows that these are the words of today's guard.

import { expect, test } from 'vitest'
import { scratch } from '../journal/scratch.ts'
import { judgeActions, type Recovery } from './explained.ts'
import { type Fault, faultsOf, isFault, noteIfFault } from './faults.ts'
import { eventsIn, GuardJournals } from './guard-actions.ts'
import { isOverloaded } from './machine-load.ts'

const ends = 'The guard ends the process, and systemd starts it again.'
const said = {
  unread: `evha: This member's DA-included height stays at 7, although DA has the next block. ${ends}`,
  hang: `evha: This member has not answered for 21 s; it hangs. ${ends}`,
  stale: `evha: This member leads with block 7 in its store and block 8 in its Raft log. ${ends}`,
  stuck: 'evha: Its DA-included height stays at 7. It gives the lead to a member that has read DA.',
  planned: 'evha: This member makes a planned hand-over. It gives the lead to 10.78.0.12.',
  copies: 'evha: The guard has published them again, at DA height 9.',
  lost: 'Error: leader lock lost',
  replay: 'evha: It takes the blocks between from that log.',
}

/** A journal, as what was said at which second. */
type Told = Readonly<Record<number, keyof typeof said>>

const eventsOf = (told: Told, host = 'node-1') =>
  eventsIn(
    host,
    Object.entries(told)
      .map(([second, what]) => `${second}.000123 ${host} evha-guard[42]: ${said[what]}`)
      .join('\n'),
  )
const lasting = (from: number, to: number): Fault => ({ what: 'a fault', fromMs: from * 1e3, toMs: to * 1e3 })

const always = [{ fromMs: 0, toMs: 1e9 }]

function judged(
  told: Told,
  faults: readonly Fault[] = [],
  recoveries: readonly Recovery[] = [],
  overloaded = always,
) {
  const { unexplained, overload } = judgeActions(eventsOf(told), faults, recoveries, overloaded)
  return [unexplained, overload].map((events) => events.map(({ atMs }) => atMs / 1e3))
}

test('a journal shows restarts, hand-overs and submissions, each once', () => {
  const told: Told = {
    1: 'unread',
    2: 'replay',
    3: 'stuck',
    4: 'planned',
    5: 'lost',
    6: 'copies',
    20: 'planned',
  }
  expect(eventsOf(told).map(({ kind, atMs }) => `${atMs} ${kind}`)).toEqual([
    '1000 restart',
    '3000 hand-over',
    '5000 lost lead',
    '6000 submission',
    '20000 hand-over',
  ])
})

test('a journal that cannot be read is no quiet one', async () => {
  await expect(new GuardJournals({ dir: scratch(), names: ['node-1'] }).events()).rejects.toThrow()
})

test.each(['unread', 'planned', 'copies'] as const)(
  'a fault explains an action from its start until three minutes after its end: %s',
  (what) => {
    const told = { 90: what, 100: what, 680: what, 690: what }
    expect(judged(told, [lasting(100, 500)])).toEqual([[90, 690], []])
    expect(judged(told, [{ what: 'still at work', fromMs: 100_000 }])).toEqual([[90], []])
  },
)

test('a fault explains nothing once the cluster has recovered from it', () => {
  const told: Told = { 135: 'copies', 150: 'unread' }
  const recoveries = [{ fromMs: 110_000, toMs: 130_000 }]
  expect(judged(told, [lasting(90, 100)], recoveries)).toEqual([[150], []])
  expect(judged(told, [lasting(90, 120)], recoveries)).toEqual([[], []])
})

test('a lead that no guard took explains the remedies after it', () => {
  expect(judged({ 100: 'lost', 140: 'stuck', 300: 'copies' })).toEqual([[300], [100]])
})

test('a lead that is lost after restarts explains that of a stale successor, and none for finality', () => {
  const others = eventsOf({ 50: 'stale', 90: 'unread', 95: 'stale' }, 'node-2')
  const { unexplained } = judgeActions([...others, ...eventsOf({ 100: 'lost' })], [], [], always)
  expect(unexplained).toEqual(others.slice(0, 2))
})

test('a hand-over does not explain the next one', () => {
  expect(judged({ 170: 'stuck', 185: 'lost', 240: 'stuck' }, [lasting(1, 2)])).toEqual([[240], []])
})

test('one hang is put down to the machine, with what follows from it, and a later one is not', () => {
  expect(judged({ 100: 'hang', 110: 'hang', 150: 'stuck', 400: 'hang' })).toEqual([[400], [100]])
})

test.each(['lost', 'hang'] as const)('only measured overload just before it excuses: %s', (what) => {
  const withOverload = (...seconds: number[]) =>
    judged(
      { 100: what, 140: 'stuck' },
      [],
      [],
      seconds.map((at) => ({ fromMs: at * 1e3, toMs: (at + 1) * 1e3 })),
    )
  expect(withOverload()).toEqual([[100, 140], []])
  expect(withOverload(60, 101)).toEqual([[100, 140], []])
  expect(withOverload(80)).toEqual([[], [100]])
})

test('a machine is overloaded when processes queue, wait for a resource, or stand still', () => {
  const busy = { queue: 0.6, waits: { cpu: 0.4, io: 0.1, memory: 0 }, lateMs: 20 }
  const waiting = ['cpu', 'io', 'memory'].map((one) => ({ waits: { ...busy.waits, [one]: 0.9 } }))
  expect(isOverloaded(busy)).toBe(false)
  for (const change of [{ queue: 1.2 }, { lateMs: 900 }, ...waiting])
    expect(isOverloaded({ ...busy, ...change })).toBe(true)
})

const onHost = (command: string) => ['exec', 'node-1', command]
const evha = (line: string) => ['within', 'node', 'dist/cli/main.js', ...line.split(' ')]

test.each([
  [true, ['cut', 'node-1']],
  [true, onHost('systemctl kill --kill-who=main -s STOP ev-node')],
  [true, onHost('sync; systemctl --no-block stop evha-guard-ev-node')],
  [true, onHost('systemctl restart da')],
  [true, onHost('iptables -I OUTPUT -p tcp --dport 7980 -j REJECT')],
  [true, onHost('docker compose -f x.yml restart ev-reth')],
  [true, onHost('sync && kill -INT 7')],
  [true, evha('restart runbook.yaml --leader node-2')],
  [true, evha('check runbook.yaml --fix --yes')],
  [false, evha('check runbook.yaml --json')],
  [false, evha('migrate runbook.yaml --dry-run')],
  [false, evha('watch runbook.yaml --confirm repair=chain')],
  [false, onHost('systemctl is-active ev-node; iptables-legacy-save; docker ps; kill -0 7')],
  [false, onHost('systemctl start haproxy; journalctl -u ev-node')],
  [false, onHost('curl -s -d late=1 127.0.0.1:9090/tx')],
])('a fault is %s for %j', (is, words) => expect(isFault(words)).toBe(is))

test('a fault is on record from the start of its command, and gets its end also when that fails', async () => {
  const dir = scratch()
  const ended = Promise.reject(new Error('no such host'))
  noteIfFault(dir, ['kill', 'node-9'], ended)
  noteIfFault(dir, onHost('uptime'), ended)
  expect(faultsOf(dir)).toEqual([{ what: 'kill node-9', fromMs: expect.any(Number) }])
  await ended.catch(() => {})
  expect(faultsOf(dir)).toMatchObject([{ what: 'kill node-9', toMs: expect.any(Number) }])
})
