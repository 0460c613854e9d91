// A fault passes only if `check` has told the truth, and counts only if it has changed something.
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { scratch } from '../../journal/scratch.ts'
import { hasDropped, strikeFile } from './draw.ts'
import type { Sample } from './harm.ts'
import { errorsIn, lastingHarms, type Scene, type Told } from './judge.ts'
import { countLost } from './lost.ts'
import { tableOf } from './series.ts'
import { passes, type Result } from './surprise.ts'

type Changes = (second: number) => Partial<Sample>

/** Two minutes in which `a-1` leads and is struck, and all is well but for `changes`. */
const sceneWith = (changes: Changes, kind: Scene['fault']['kind'] = 'port'): Scene => ({
  fault: { host: 'a-1', kind },
  names: ['a-1', 'b-2', 'c-3'],
  blockMs: 1_000,
  samples: Array.from({ length: 61 }, (_, k) => 2 * k).map((at) => ({
    atMs: 1_000 * at,
    heads: [at + 20, at + 20, at + 20],
    included: [at, at, at],
    leader: 0,
    isServed: true,
    ...changes(at),
  })),
})
const well: Changes = () => ({})
const pace =
  (share: number): Changes =>
  (at) => ({ heads: [0, 1, 2].map(() => 20 + Math.floor(share * at)) })

const told = (id: Told['id'], host: string, more: Partial<Told> = {}): Told => ({
  id,
  host,
  level: 'blocks',
  what: '',
  cure: '',
  ...more,
})
const errorsOf = (scene: Scene, ...findings: Told[]) =>
  errorsIn({ fromMs: 101_000, toMs: 110_000, findings }, scene)

test.each<[Told, Changes]>([
  [told('chain-down', 'every node'), (at) => pace(1)(Math.min(at, 100))],
  [told('blocks-slow', 'b-2'), pace(0.6)],
  [told('leaders-lost', 'every node'), (at) => ({ leader: Number(at > 20) })],
  [told('users-unserved', 'edge'), (at) => ({ isServed: at !== 104 })],
  [told('da-inclusion-stuck', 'b-2'), (at) => ({ included: [at, 5, at] })],
  [told('member-stuck', 'b-2'), (at) => ({ heads: [at + 20, 30, at + 20] })],
])('a finding about another host is right only if the witness saw it: $id', (finding, changes) => {
  expect(errorsOf(sceneWith(changes), finding)).toEqual([])
  expect(errorsOf(sceneWith(well), finding)).toEqual([expect.stringContaining('names neither')])
})

test('a finding must block and name the struck host, and an exit alone names nothing', () => {
  const isRight = (...findings: Told[]) => errorsOf(sceneWith(well), ...findings).length === 0
  expect(isRight(told('not-checked', 'a-1'))).toBe(true)
  expect(isRight(told('raft-port-closed', 'b-2', { what: 'a-1 cannot reach it' }))).toBe(true)
  expect(isRight(told('raft-port-closed', 'b-2', { what: 'a-10 cannot reach it' }))).toBe(false)
  expect(isRight(told('member-behind', 'a-1', { level: 'warns' }))).toBe(false)
  expect(isRight(told('not-checked', 'b-2'))).toBe(false)
  expect(isRight()).toBe(false)
})

test('a leader that makes blocks needs no repair, also when its RPC is cut', () => {
  const repair = told('member-silent', 'a-1', { cure: 'evha repair RUNBOOK a-1' })
  const silent =
    (leader: number): Changes =>
    (at) => ({ heads: [0, at + 20, at + 20], leader })
  const wrong = ['member-silent advises a repair of a-1, which makes the blocks']
  expect(errorsOf(sceneWith(well), repair)).toEqual(wrong)
  expect(errorsOf(sceneWith(silent(-1)), repair)).toEqual(wrong)
  expect(errorsOf(sceneWith(silent(1)), repair)).toEqual([])
  expect(
    errorsOf(
      sceneWith(() => ({ heads: [0, 30, 30], leader: -1 })),
      repair,
    ),
  ).toEqual([])
  expect(errorsOf(sceneWith(well, 'file'), repair)).toEqual([])
})

test('harm lasts when it has held for two checks, in one piece or not', () => {
  const lasting = (changes: Changes, toMs = 120_000) => lastingHarms(10_000, toMs, sceneWith(changes))
  expect(lasting(pace(0.37))).toEqual(['blocks are slow'])
  expect(lasting((at) => ({ isServed: at % 40 === 0 }))).toContain('no request is served')
  expect(lasting((at) => ({ isServed: at < 20 || at > 46 }))).toEqual([])
  // So the short faults of a journey never have one.
  expect(lasting(() => ({ isServed: false }), 40_000)).toEqual([])
})

test.each([
  ['', 'truncate -c -s 0', ''],
  ['\0\0', 'truncate -c -s 2', ''],
  ['key', 'truncate -c -s 1', 'changed\n'],
  ['key', 'chmod 000', 'changed\n'],
  ['', 'rm -f', 'changed\n'],
])('a file with %j after %s prints %j', (text, command, printed) => {
  const path = join(scratch(), 'a file')
  writeFileSync(path, text)
  expect(String(execFileSync('sh', ['-c', strikeFile(command, path)]))).toBe(printed)
})

test('a cut has changed something when it has dropped a packet', () => {
  const rules = (counts: string) =>
    `-P OUTPUT ACCEPT -c 9 900\n-A OUTPUT -p tcp -m tcp --dport 5001 -c ${counts} -j DROP\n`
  expect([
    hasDropped(rules('10 600'), 5001),
    hasDropped(rules('0 0'), 5001),
    hasDropped(rules('1 60'), 500),
  ]).toEqual([true, false, false])
})

test('an accepted transaction that is in no block is lost; an unread block leaves that unknown', async () => {
  const blocks = [['old'], ['a'], [], ['c', 'other']]
  expect(await countLost(['a', 'b', 'c'], 0, async (height) => blocks[height] ?? 'missing', 0)).toBe(1)
  expect(await countLost(['a', 'b'], 0, async (height) => blocks[height], 0)).toBeNull()
})

test('the table counts lost transactions, and no pass of a fault that has changed nothing', () => {
  const good: Result = {
    ...{ number: 1, fault: '', hasChanged: true, seconds: 1, pace: 60, accepted: 50, lost: 0 },
    ...{
      harms: [],
      findings: [],
      typed: [],
      calledHealthy: [],
      unnamed: [],
      misjudged: [],
      signedTwice: [],
      left: [],
    },
  }
  const results = [
    { ...good, lost: 2 },
    { ...good, hasChanged: false },
    { ...good, unnamed: ['blocks are slow'], lost: null },
    { ...good, misjudged: ['no finding'], hasChanged: false },
  ]
  expect(results.map(passes)).toEqual([true, true, false, false])
  expect(tableOf(results)[2]).toBe('| 3 | 1 | 0 | 0 | 1 | 1 | 0 | 2 of 100 | 0 | 1 |')
})
