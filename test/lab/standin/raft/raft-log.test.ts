import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { metaPage, pageBytes, valuesIn } from '../../../../lab/standin/raft/disk/bolt-pages.ts'
import { BoltTree } from '../../../../lab/standin/raft/disk/bolt-tree.ts'
import { RaftDir } from '../../../../lab/standin/raft/disk/raft-dir.ts'
import { entriesIn, RaftLog } from '../../../../lab/standin/raft/disk/raft-log.ts'
import type { Entry } from '../../../../lab/standin/raft/entry.ts'
import { encodeEntry } from '../../../../lab/standin/raft/format/log-entry.ts'
import { highestInRaftLog } from '../../../../src/evnode/store/raft-heights.ts'
import { membersInRaftLog, membersInSnapshots } from '../../../../src/evnode/store/raft-members.ts'
import { withDir } from '../scratch-dir.ts'
import { blockAt } from './blocks.ts'

const voters = [{ id: 'node-1', address: '127.0.0.1:1' }]
const noop = (index: number, term: number): Entry => ({ index, term, kind: 'noop' })
const first: Entry = { index: 1, term: 1, kind: 'configuration', voters }

function logWith(dir: string, ...entries: Entry[]): RaftLog {
  const log = new RaftLog(join(dir, 'raft-log.db'), undefined)
  for (const entry of entries) log.append(entry)
  return log
}

const highestIn = (file: Buffer) =>
  highestInRaftLog(
    async (ranges) => ranges.map(({ at, length }) => file.subarray(at, at + length)),
    file.length,
  )

test("evha's readers of the real log read it while it grows to three levels, and a restart finds every entry", () =>
  withDir(async (dir) => {
    const path = join(dir, 'raft-log.db')
    const log = logWith(dir, first)
    expect(await membersInRaftLog(readFileSync(path))).toEqual(['node-1@127.0.0.1:1'])
    for (let height = 1; height <= 300; height += 1) {
      log.append({ index: log.lastIndex + 1, term: 2, kind: 'barrier' })
      log.append({ index: log.lastIndex + 1, term: 2, ...blockAt(height, height % 2 === 0 ? 9_000 : 1) })
      if (height > 5 && height % 59 !== 0) continue
      await log.synced
      expect(await highestIn(readFileSync(path))).toBe(height)
    }
    await log.synced
    log.close()
    const again = new RaftLog(path, undefined)
    expect(again.from(1, 1_000)).toEqual(log.from(1, 1_000))
    expect([again.lastIndex, again.configuration]).toEqual([601, { index: 1, voters }])
    again.close()
  }))

test('a power cut within any round of writes leaves a log without a gap', () => {
  const values = Array.from({ length: 600 }, (_, k) => Buffer.alloc(k % 3 === 0 ? 5_000 : 80, k))
  const file = Buffer.alloc(1_000 * pageBytes)
  metaPage(0, 0).copy(file)
  const tree = new BoltTree(5_000)
  for (const [k, value] of values.entries()) {
    tree.append(k + 1, value)
    if (k % 7 !== 0) continue
    for (const round of tree.changes())
      for (const { id, bytes } of round.toReversed()) {
        bytes.copy(file, id * pageBytes)
        if (k === 0) continue
        const found = valuesIn(file)
        expect(found.every((one, at) => values[at]?.equals(one))).toBe(true)
      }
    expect(valuesIn(file).length).toBe(k + 1)
  }
})

test("an entry has the real node's bytes", () => {
  const fields = encodeEntry({ index: 300, term: 2, kind: 'barrier' }).toString('latin1')
  expect(fields.slice(0, 14)).toBe('\x86\xaaAppendedAt\xaf\x01')
  expect(fields.slice(28)).toBe('\xa4Data\xc0\xaaExtensions\xc0\xa5Index\xcd\x01\x2c\xa4Term\x02\xa4Type\x04')
})

test("a leader overwrites another leader's leftovers, and nothing else", () =>
  withDir(async (dir) => {
    const log = logWith(dir, first, noop(2, 2), noop(3, 2), noop(4, 2))
    expect(log.accept(2, 5, [noop(3, 5)])).toBe(false)
    expect(log.accept(9, 2, [])).toBe(false)
    expect(log.accept(1, 1, [noop(2, 2), noop(3, 2)])).toBe(true)
    expect(log.lastIndex).toBe(4)
    expect(log.accept(2, 2, [noop(3, 3)])).toBe(true)
    expect([log.lastIndex, log.lastTerm]).toEqual([3, 3])
    await log.synced
    log.close()
    expect(entriesIn(join(dir, 'raft-log.db'))).toEqual([first, noop(2, 2), noop(3, 3)])
  }))

test('a snapshot replaces the removed entries, also after a restart', () =>
  withDir(async (dir) => {
    const raft = new RaftDir(dir, 2)
    raft.log.append(first)
    for (let index = 2; index <= 20; index += 1) raft.log.append(noop(index, 2))
    const snapshot = { index: 15, term: 2, voters, state: blockAt(7) }
    raft.save(snapshot)
    const [name = ''] = readdirSync(join(dir, 'snapshots'))
    const saved = (file: string) => readFileSync(join(dir, 'snapshots', name, file))
    expect(name).toMatch(/^2-15-\d{13}$/)
    expect([...saved('state.bin').subarray(0, 2)]).toEqual([0x08, 7])
    expect(membersInSnapshots(saved('meta.json').toString())).toEqual(['node-1@127.0.0.1:1'])
    raft.log.compact(snapshot, 3)
    expect(raft.log.from(13, 2)).toEqual([noop(13, 2), noop(14, 2)])
    expect(raft.log.termAt(13)).toBe(2)
    expect(raft.log.termAt(12)).toBeUndefined()
    expect(raft.log.configuration.voters).toEqual(voters)
    raft.close()

    const again = new RaftDir(dir, 2)
    expect([again.log.lastIndex, again.log.snapshot.index, again.log.configuration.voters]).toEqual([
      20,
      15,
      voters,
    ])
    again.log.replaceBy({ index: 40, term: 4, voters, state: null })
    again.save({ index: 40, term: 4, voters, state: null })
    again.log.append(noop(41, 4))
    again.close()
    const last = new RaftDir(dir, 2)
    expect([last.log.lastIndex, last.log.termAt(40), last.log.entry(41)]).toEqual([41, 4, noop(41, 4)])
    last.close()
  }))

test('term and vote survive', () =>
  withDir((dir) => {
    const raft = new RaftDir(dir, 3)
    expect(raft.hasState).toBe(false)
    raft.stable.set(3, 'a node with a long name')
    raft.stable.set(4, 'node-2')
    raft.close()
    const again = new RaftDir(dir, 3)
    expect([again.stable.term, again.stable.votedFor, again.hasState]).toEqual([4, 'node-2', true])
    again.close()
  }))
