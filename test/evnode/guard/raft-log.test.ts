// The guard's own reader of the Raft log, on logs that the real node wrote.
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'

const recorded = (name: string) =>
  gunzipSync(
    readFileSync(join(import.meta.dirname, '..', '..', 'fixtures', 'evnode', 'raft', `${name}.db.gz`)),
  )

function guardOn(log: Buffer, snapshots: Readonly<Record<string, readonly number[]>> = {}) {
  const raftDir = mkdtempSync(join(tmpdir(), "evha-guard '$x "))
  onTestFinished(() => rmSync(raftDir, { recursive: true }))
  writeFileSync(join(raftDir, 'raft-log.db'), log)
  for (const [name, bytes] of Object.entries(snapshots)) {
    mkdirSync(join(raftDir, 'snapshots', name), { recursive: true })
    writeFileSync(join(raftDir, 'snapshots', name, 'state.bin'), Buffer.from(bytes))
  }
  return (commands: string) => {
    const program = withLibraries(`. guard-start.sh\n${commands}`)
    const env = { ...process.env, raftDir, kept: raftDir, volatile: join(raftDir, 'none') }
    return spawnSync('bash', ['-u', '-c', program], { env, encoding: 'utf8' }).stdout.trimEnd()
  }
}

const logged = 'read_logged; echo "$? $logged"'

test('it lists the entries from the last one down to a block', () => {
  const guard = guardOn(recorded('raft-log'))
  expect(guard('raft_entries 33')).toBe(
    ['41 0 02 35', '40 4 02 0', '39 4 02 0', '38 0 02 34', '37 4 02 0', '36 4 02 0', '35 0 02 33'].join('\n'),
  )
  expect(guard('raft_entries 0 | cut -d " " -f 1 | xargs')).toBe(
    Array.from({ length: 41 }, (_, k) => 41 - k).join(' '),
  )
  expect(guard(logged)).toBe('0 35')
})

test('it reads the time of the last block', () => {
  expect(guardOn(recorded('raft-log'))('read_logged; date -u -d "@$loggedTime" +%FT%T')).toBe(
    '2026-11-25T20:09:08',
  )
})

test('a log without blocks has height 0, and a finished snapshot counts when it is higher', () => {
  expect(guardOn(recorded('bootstrapped-log'))(logged)).toBe('0 0')
  const snapshots = { '2-9-1': [8, 0xac, 2], '2-12-2.tmp': [8, 0xff, 0x7f], '2-3-0': [8, 5] }
  expect(guardOn(recorded('raft-log'), snapshots)(logged)).toBe('0 300')
})

test.each([
  ['empty', Buffer.alloc(0)],
  ['no bolt file', Buffer.alloc(65_536, 1)],
  ['cut off', recorded('raft-log').subarray(0, 8_192)],
])('a log that is %s is a failure, and not a log without blocks', (_, log) => {
  expect(guardOn(log)(logged)).toMatch(/^1 /)
})

test('a former leader has executed its last block, and after two barriers one more', () => {
  const guard = guardOn(recorded('raft-log'))
  const executed = (led: string) =>
    Number(guard(`synced=34; write_durably "$kept/led" '${led}'; read_executed; echo "$executed"`))
  expect([executed(''), executed('02')]).toEqual([0, 35])
  expect(executed('03'), 'the log does not tell').toBeGreaterThan(1e18)
  const without = (last: number) => guard(`last_executed 02 "$(raft_entries 33 | tail -n +${last + 1})"`)
  expect([1, 2, 3].map(without)).toEqual(['35', '34', '34'])
})

// An entry is `INDEX TYPE TERM HEIGHT`, the last one first. Type 0 is a block, 1 a leader's first entry, and 4 a barrier.
test.each([
  ['nothing follows it', ['41 0 02 35', '40 4 02 0'], '34'],
  ['a barrier of its term follows it', ['42 4 02 0', '41 0 02 35'], '35'],
  ["only a later leader's entries follow it", ['43 4 03 0', '42 1 03 0', '41 0 02 35'], '34'],
  ['both follow it', ['44 4 03 0', '43 1 03 0', '42 4 02 0', '41 0 02 35'], '35'],
  ['the later term reads as the same number', ['43 4 1e 0', '42 1 1e 0', '41 0 01 35'], '34'],
  ['the log has no block', ['3 4 02 0', '2 1 02 0'], '0'],
])('the last block is certainly committed, or only the one below it: %s', (_, entries, height) => {
  expect(guardOn(Buffer.alloc(0))(`summarize '${entries.join('\n')}'; echo "$committed"`)).toBe(height)
})
