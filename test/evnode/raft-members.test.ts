// The members of a Raft cluster, from the log file that a node writes at its bootstrap.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { membersInRaftLog } from '../../src/evnode/store/raft-members.ts'

const recorded = (name: string) =>
  gunzipSync(readFileSync(join(import.meta.dirname, '..', 'fixtures', 'evnode', name)))

test('a real node that logs nothing below warn has bootstrapped, and its log file names the members', async () => {
  expect(await membersInRaftLog(recorded('raft/bootstrapped-log.db.gz'))).toEqual([
    'node-1@127.0.0.1:15001',
    'node-2@127.0.0.2:15001',
    'node-3@127.0.0.3:15001',
  ])
})

test('a missing or incomplete file names no member', async () => {
  const whole = recorded('raft/bootstrapped-log.db.gz')
  for (const file of [Buffer.alloc(0), Buffer.alloc(32_768), whole.subarray(0, 5_000), Buffer.from('{"ki')])
    expect(await membersInRaftLog(file)).toEqual([])
})

test('the simulation has one entry a line', async () => {
  const voters = [
    { id: 'node-2', address: '127.0.0.12:5001' },
    { id: 'node-1', address: '127.0.0.11:5001' },
  ]
  const file = Buffer.from(`${JSON.stringify({ index: 1, term: 1, kind: 'configuration', voters })}\n{"ind`)
  expect(await membersInRaftLog(file)).toEqual(['node-1@127.0.0.11:5001', 'node-2@127.0.0.12:5001'])
})
