// The bench's witness and its operator must not be blind, or every fault would pass.
import { expect, test } from 'vitest'
import { harmsIn, type Sample } from './harm.ts'
import { commandIn } from './printed.ts'

/** Two minutes of a healthy pair of members, but for what `changes` says of each second. */
const harmsWith = (changes: (second: number) => Partial<Sample>) =>
  harmsIn(
    Array.from({ length: 121 }, (_, at) => ({
      atMs: 1_000 * at,
      heads: [at, at],
      included: [at - 9, at - 9],
      leader: 0,
      isServed: true,
      ...changes(at),
    })),
    ['a', 'b'],
    1_000,
  )
const both = (head: number) => ({ heads: [head, head] })

test.each<[string, (second: number) => Partial<Sample>, string[]]>([
  ['a good day', () => ({}), []],
  ['a past outage', (at) => both(at < 60 ? at : Math.max(60, at - 30)), []],
  ['an outage that has just ended', (at) => both(at < 80 ? at : Math.max(80, at - 35)), []],
  ['an outage', (at) => both(Math.min(at, 104)), ['no block comes']],
  ['half the pace', (at) => both(at >> 1), ['blocks are slow']],
  ['half the pace across a failover', (at) => ({ ...both(at >> 1), leader: Number(at > 90) }), []],
  [
    'a tenth of the pace under changing leaders',
    (at) => ({ ...both(Math.floor(at / 10)), leader: Math.floor(at / 40) % 2 }),
    ['blocks are slow'],
  ],
  [
    'a long failover that has just ended',
    (at) => ({ ...both(at < 62 ? at : Math.max(62, at - 55)), leader: Number(at > 116) }),
    [],
  ],
  ['eight of nine requests that fail', (at) => ({ isServed: at % 9 === 3 }), ['most requests fail']],
  ['one of three requests that fails', (at) => ({ isServed: at % 3 !== 0 }), []],
  ['a proxy that has just come back', (at) => ({ isServed: at < 50 || at > 118 }), []],
  ['a dead proxy', (at) => ({ isServed: at < 95 }), ['no request is served']],
  ['no finality', () => ({ included: [9, 9] }), ['blocks do not become final']],
  ['a silent member', (at) => ({ heads: [at, at < 80 ? at : 0] }), ['b takes no block']],
])('the witness of %s', (_, changes, harms) => expect(harmsWith(changes)).toEqual(harms))

test.each([
  ['evha repair RUNBOOK node-2', { evha: ['repair', 'RUNBOOK', 'node-2'] }],
  ['evha check RUNBOOK --fix; it restores a copy', { evha: ['check', 'RUNBOOK', '--fix'] }],
  ['make room, then `evha resume`', { evha: ['resume'] }],
  ['on node-1: systemctl start x', { host: 'node-1', command: 'systemctl start x' }],
  ['wait 30 s, and check again. If it stays out: evha repair RUNBOOK node-2', null],
])('the operator reads "%s"', (fix, command) => expect(commandIn(fix)).toEqual(command))
