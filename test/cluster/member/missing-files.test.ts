// What a member lacks for its next start, in real files: a recorded store and Raft log of the real node, and the stand-in's database.

import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { RaftDir } from '../../../lab/standin/raft/disk/raft-dir.ts'
import { Database } from '../../../lab/standin/store/database.ts'
import type { Command } from '../../../src/base/command.ts'
import { findFiles } from '../../../src/cluster/member/missing-files.ts'
import { readTableList } from '../../../src/evnode/store/table-list.ts'
import { filesIn } from '../../../src/steps/repair/inspect.ts'
import { giveFiles } from '../../../src/steps/repair/own-store.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'

const fixture = (name: string) =>
  gunzipSync(readFileSync(join(import.meta.dirname, '../../fixtures/evnode', name)))

type Recorded = Record<string, { files: Record<string, string> }>
const stores = Object.values(JSON.parse(fixture('stores/compacted.json.gz').toString()) as Recorded)
const recorded = Object.entries(stores.at(-1)?.files ?? {}).map(
  ([name, text]) => [name, Buffer.from(text, 'base64')] as const,
)
const manifest = new Map(recorded).get('MANIFEST') ?? Buffer.alloc(0)
const table = `data/testapp/${String([...readTableList(manifest).levels.keys()][0]).padStart(6, '0')}.sst`

/** A running member whose unit has this user. */
function member(user = '') {
  const dir = scratch()
  const spec = { ...nodeIn(dir), passphraseFile: `${dir}/home/passphrase` }
  const at = (path: string) => join(spec.home, path)
  const log = fixture('raft/raft-log.db.gz')
  const files = [
    ...recorded.map(([name, bytes]) => [`data/testapp/${name}`, bytes] as const),
    ...['LOCK', '00001.mem', '000001.vlog'].map((name) => [`data/testapp/${name}`, 'open'] as const),
    ...['evnode.yaml', 'genesis.json', 'signer.json', 'node_key.json'].map(
      (name) => [`config/${name}`, '{"a": "b"}\n'] as const,
    ),
    ['passphrase', 'secret'],
    ['raft/raft-log.db', log],
    ['raft/raft-stable.db', log],
    // The second look comes at once.
    ['../bin/sleep', '#!/bin/sh\n'],
    ['../bin/systemctl', `#!/bin/sh\necho User=${user}\n`],
  ] as const
  for (const [path, content] of files) {
    mkdirSync(dirname(at(path)), { recursive: true })
    writeFileSync(at(path), content, { mode: 0o755 })
  }
  const second = new Database(at('data/executor'))
  onTestFinished(() => second.abandon())
  chmodSync(dir, 0o755)
  const run = (command: Command) =>
    locally({ ...command, argv: ['env', `PATH=${dir}/bin:${process.env['PATH']}`, ...command.argv] })
  return { spec, at, run, lacks: (runs?: boolean) => run(findFiles(spec, runs)).stdout.trim() }
}

const faults = {
  deleted: (path: string) => rmSync(path, { recursive: true }),
  'cut short': (path: string) => truncateSync(path, statSync(path).size >> 1),
  emptied: (path: string) => truncateSync(path, 0),
  zeroed: (path: string) => writeFileSync(path, Buffer.alloc(statSync(path).size)),
  'zeroed after two pages': (path: string) => writeFileSync(path, readFileSync(path).fill(0, 8192)),
  overwritten: (path: string) => writeFileSync(path, 'other bytes'),
  'cut to three pages': (path: string) => truncateSync(path, 12_288),
}

test('a healthy member lacks nothing', () => {
  const { run, spec } = member()
  expect(run(findFiles(spec))).toEqual({ code: 0, stdout: '', stderr: '' })
})

test.each<[string, keyof typeof faults, string]>([
  ['data/testapp', 'deleted', 'store'],
  ['data/testapp/MANIFEST', 'deleted', 'store'],
  ['data/testapp/MANIFEST', 'cut short', 'store'],
  ['data/testapp/MANIFEST', 'overwritten', 'store'],
  ['data/testapp/00001.mem', 'deleted', 'store'],
  [table, 'deleted', 'store'],
  [table, 'cut short', 'store'],
  [table, 'zeroed', 'store'],
  ['data/executor', 'deleted', 'store'],
  ['data/executor/MANIFEST', 'cut short', 'store'],
  ['raft/raft-log.db', 'zeroed after two pages', 'raft'],
  ['raft/raft-log.db', 'cut to three pages', 'raft'],
  ['raft/raft-stable.db', 'deleted', 'raft'],
  ['config/signer.json', 'cut short', 'file signer.json'],
  ['config/evnode.yaml', 'zeroed', 'file evnode.yaml'],
  ['passphrase', 'emptied', 'file passphrase'],
])('%s is %s: %s', (path, fault, printed) => {
  const { at, lacks } = member()
  faults[fault](at(path))
  expect(lacks()).toBe(printed)
})

test("the stand-in's Raft directory is healthy, until its snapshot is damaged", () => {
  const { at, lacks } = member()
  faults.deleted(at('raft'))
  const raft = new RaftDir(at('raft'), 1)
  onTestFinished(() => raft.log.close())
  raft.stable.set(1, '')
  raft.save({ index: 1, term: 1, voters: [], state: null })
  expect(lacks()).toBe('')
  faults['cut short'](at(`raft/snapshots/${readdirSync(at('raft/snapshots'))[0]}/meta.json`))
  expect(lacks()).toBe('raft')
})

test('what a crash leaves of a stopped store is no damage', () => {
  const { at, lacks } = member()
  faults.deleted(at('data/testapp/00001.mem'))
  writeFileSync(at('data/testapp/MANIFEST'), Buffer.concat([manifest, Buffer.from([0, 0, 0, 9, 1])]))
  expect([lacks(false), lacks(true)]).toEqual(['', 'store'])
})

test('a table that a compaction has removed during the first look is no damage', () => {
  const { at, lacks } = member()
  writeFileSync(at('../bin/sleep'), `#!/bin/sh\nmv ${at('aside')} ${at(table)}\n`)
  writeFileSync(at('aside'), readFileSync(at(table)))
  faults.deleted(at(table))
  expect(lacks()).toBe('')
  expect(readdirSync(at('.'))).not.toContain('aside')
})

test.runIf(process.getuid?.() === 0)(
  "files that the unit's user cannot read are named, and given back",
  () => {
    const { at, lacks, run, spec } = member('nobody')
    run(giveFiles(spec, 'nobody', []))
    expect(lacks()).toBe('')
    for (const path of ['passphrase', table, 'raft']) chmodSync(at(path), 0)
    const { unreadable, lost } = filesIn(lacks())
    expect([lost, unreadable]).toEqual([[], ['passphrase', 'data/testapp', 'raft'].map(at)])
    expect(run(giveFiles(spec, 'nobody', unreadable)).code).toBe(0)
    expect(lacks()).toBe('')
    // The user has got another number.
    chownSync(spec.home, 47_110, 47_110)
    chmodSync(spec.home, 0o750)
    expect(filesIn(lacks()).unreadable).toContain(spec.home)
    expect(run(giveFiles(spec, 'nobody', filesIn(lacks()).unreadable)).code).toBe(0)
    expect([lacks(), statSync(spec.home).uid]).toEqual(['', 65_534])
  },
)
