import { createHash } from 'node:crypto'
import {
  appendFileSync,
  chmodSync,
  closeSync,
  existsSync,
  linkSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { expect, test } from 'vitest'
import { readFiles } from '../../../src/host/files/read-files.ts'
import { lockDir, storeTree } from '../../../src/host/files/tree.ts'
import { keepEarlierDigests } from '../../../src/host/listing/earlier-digests.ts'
import { listChanges } from '../../../src/host/listing/list-changes.ts'
import type { Listing } from '../../../src/host/listing/list-files.ts'
import {
  type DigestCache,
  difference,
  type ManifestEntry,
  readChanges,
  unread,
  unreadIn,
} from '../../../src/host/listing/manifest.ts'
import { partBytes, partOf, readParts } from '../../../src/host/transfer/read-parts.ts'
import type { NodeSpec } from '../../../src/runbook/node-spec.ts'
import { contentHere, listedHere } from '../listed-here.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

const [table, manifestFile] = ['data/testapp/000001.sst', 'data/testapp/MANIFEST']

function storeIn(dir: string): NodeSpec {
  const spec = nodeIn(dir)
  mkdirSync(lockDir(spec), { recursive: true })
  writeFileSync(`${lockDir(spec)}/000001.sst`, 'blocks')
  writeFileSync(`${lockDir(spec)}/MANIFEST`, 'tables: 1')
  return spec
}

const marksIn = (dir: string, scope = 'one', run = 'r'): DigestCache => ({
  file: `${dir}/evha/runs/${run}/marks`,
  scope,
})

/**
 * All digests, and the files that were read for them. A program that comes first on PATH notes each call of the reader.
 */
function content(spec: NodeSpec, dir: string, listing: Listing) {
  const bin = `${dir}/bin`
  mkdirSync(bin, { recursive: true })
  const shim = `#!/bin/sh\necho "$*" >> ${dir}/was-read\nexec /usr/bin/sha256sum "$@"\n`
  writeFileSync(`${bin}/sha256sum`, shim, { mode: 0o755 })
  writeFileSync(`${dir}/was-read`, '')
  const manifest = contentHere(storeTree(spec), listing, bin)
  return { manifest, read: readFileSync(`${dir}/was-read`, 'utf8') }
}

test('a list reads no content: a file without a mark is named, and equals nothing', () => {
  const dir = scratch()
  const tree = storeTree(storeIn(dir))
  const { manifest } = listedHere(tree, { marks: marksIn(dir) })
  expect([...manifest]).toEqual([
    [table, { size: 6, digest: unread, dataBytes: 6, touched: expect.stringMatching(/^\d+\.\d+$/) }],
    [manifestFile, expect.objectContaining({ digest: unread })],
  ])
  expect(difference(manifest, manifest).toCopy).toEqual([table, manifestFile])
})

test('a file is read only once', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  const marks = marksIn(dir)
  const first = content(spec, dir, { marks })
  expect(first.read).toContain(table)
  const again = content(spec, dir, { marks })
  expect(again.read).toBe('')
  expect(again.manifest).toEqual(first.manifest)
})

test.each<[string, (path: string) => void]>([
  ['other content of the same size in place', (path) => writeFileSync(path, 'blockz')],
  ['another size', (path) => appendFileSync(path, 'more')],
  [
    'another inode',
    (path) => {
      const { atime, mtime } = statSync(path)
      writeFileSync(`${path}.new`, 'blockz')
      utimesSync(`${path}.new`, atime, mtime)
      renameSync(`${path}.new`, path)
    },
  ],
])('a table is read again after %s', (_what, change) => {
  const dir = scratch()
  const spec = storeIn(dir)
  const marks = marksIn(dir)
  content(spec, dir, { marks })
  change(`${spec.home}/${table}`)
  const after = content(spec, dir, { marks })
  expect(after.read).toContain(table)
  expect(after.read).not.toContain('MANIFEST')
  expect(difference(after.manifest, contentHere(storeTree(spec)))).toEqual({ toCopy: [], toRemove: [] })
})

test('after a restart of the sequencer only the files that a database writes are read again, and a linked table is not', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  content(spec, dir, { marks: marksIn(dir, 'one') })
  linkSync(`${spec.home}/${table}`, `${dir}/a-backup`)
  const { read } = content(spec, dir, { marks: marksIn(dir, 'two') })
  expect(read).toContain('MANIFEST')
  expect(read).not.toContain(table)
})

test('after a reboot of the host everything is read again, because a power cut may lose unsynced data', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  const marks = marksIn(dir)
  content(spec, dir, { marks })
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  const noted = readFileSync(marks.file, 'utf8')
  expect(noted).toContain(boot)
  writeFileSync(marks.file, noted.replaceAll(boot, 'the boot before'))
  expect(content(spec, dir, { marks }).read).toContain(table)
})

/** The marks of a run that begins with those of the run before. */
function marksAfter(dir: string, run: string): DigestCache {
  const marks = marksIn(dir, 'one', run)
  expect(locally(keepEarlierDigests(marks))).toMatchObject({ code: 0, stderr: '' })
  return marks
}

test('a later run reads no table again that has stayed as it was, but every other file', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  const rewritten = 'data/testapp/000002.sst'
  writeFileSync(`${spec.home}/${rewritten}`, 'before')
  expect(content(spec, dir, { marks: marksAfter(dir, 'first') }).read).toContain(table)
  writeFileSync(`${spec.home}/${rewritten}`, 'after!')
  const { read, manifest } = content(spec, dir, { marks: marksAfter(dir, 'second') })
  expect([table, rewritten, manifestFile].filter((path) => read.includes(path))).toEqual([
    rewritten,
    manifestFile,
  ])
  expect(manifest).toEqual(contentHere(storeTree(spec)))
  utimesSync(marksIn(dir, 'one', 'first').file, 0, 0)
  expect(content(spec, dir, { marks: marksAfter(dir, 'third') }).read).not.toContain('.sst')
})

test('a run that is resumed keeps its own digests', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  content(spec, dir, { marks: marksAfter(dir, 'first') })
  content(spec, dir, { marks: marksAfter(dir, 'second') })
  expect(content(spec, dir, { marks: marksAfter(dir, 'second') }).read).toBe('')
})

test('a later run keeps no digest of an earlier boot, and none that was cut off', () => {
  const dir = scratch()
  const marks = marksIn(dir)
  content(storeIn(dir), dir, { marks })
  const [line = ''] = readFileSync(marks.file, 'utf8').match(/^w.*/m) ?? []
  expect(line).toContain('full:')
  writeFileSync(marks.file, `${line.replace(/[^\t]*$/, 'the boot before')}\n${line.slice(0, -1)}`)
  expect(readFileSync(marksAfter(dir, 'second').file, 'utf8')).toBe('')
})

test('all value logs of a database except the newest are final', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  mkdirSync(`${spec.home}/data/executor`)
  const logs = ['data/testapp/000009.vlog', 'data/testapp/000010.vlog', 'data/executor/000002.vlog']
  for (const path of logs) writeFileSync(`${spec.home}/${path}`, 'values')
  content(spec, dir, { marks: marksIn(dir, 'one') })
  const { read } = content(spec, dir, { marks: marksIn(dir, 'two') })
  expect(logs.filter((path) => read.includes(path))).toEqual(logs.slice(1))
})

test.each([
  ['a large log is final if its directory has a newer one', 17 * 1024 ** 2, false],
  ['a small log is read again rather than the names of its directory', 6, true],
])('read alone, %s', (_what, bytes, isReadAgain) => {
  const dir = scratch()
  const spec = storeIn(dir)
  const [tree, older] = [storeTree(spec), 'data/testapp/000009.vlog']
  writeFileSync(`${spec.home}/${older}`, Buffer.alloc(bytes, 'values'))
  writeFileSync(`${lockDir(spec)}/000012.vlog`, 'values')
  expect(locally(readFiles(tree, [older], { marks: marksIn(dir, 'one') })).code).toBe(0)
  const { manifest } = listedHere(tree, { marks: marksIn(dir, 'two') })
  expect(unreadIn(manifest).includes(older)).toBe(isReadAgain)
})

test('if a digest were kept after a change of the file, a peer with other content would count as equal', () => {
  const [dir, peerDir] = [scratch(), scratch()]
  const [source, peer] = [storeIn(dir), storeIn(peerDir)]
  const [here, there] = [marksIn(dir), marksIn(peerDir)]
  const differs = () =>
    difference(
      content(source, dir, { marks: here }).manifest,
      content(peer, peerDir, { marks: there }).manifest,
    ).toCopy
  expect(differs()).toEqual([])
  const old = readFileSync(there.file, 'utf8').split('\n')
  writeFileSync(`${peer.home}/${table}`, 'blockz')
  expect(differs()).toEqual([table])
  // Without the guard: the old digest with the file's present key.
  const [was = ''] = old
  const now = readFileSync(there.file, 'utf8').trim().split('\n').at(-1) ?? ''
  appendFileSync(there.file, `${[now.split('\t')[0], ...was.split('\t').slice(1)].join('\t')}\n`)
  expect(differs()).toEqual([])
})

test('after an earlier list only changes are reported, whatever the number of files', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  const tree = storeTree(spec)
  for (let k = 2; k <= 400; k += 1)
    writeFileSync(`${lockDir(spec)}/${String(k).padStart(6, '0')}.sst`, `${k}`)
  const marks = marksIn(dir)
  const { id } = listedHere(tree, { marks })
  const changed = () => locally(listChanges(tree, marks, id))
  expect(changed()).toMatchObject({ code: 0, stdout: `= ${id}\n` })
  writeFileSync(`${lockDir(spec)}/900000.sst`, 'the last blocks')
  writeFileSync(`${lockDir(spec)}/MANIFEST`, 'tables: 2')
  rmSync(`${lockDir(spec)}/000007.sst`)
  expect([...readChanges(changed().stdout)].sort()).toEqual([
    ['data/testapp/000007.sst', null],
    ['data/testapp/900000.sst', expect.objectContaining({ digest: unread })],
    [manifestFile, expect.objectContaining({ size: 9, digest: unread })],
  ])
  // The host has another list now.
  listedHere(tree, { marks })
  expect(changed().code).toBe(1)
})

test('a list that changes nothing on the host leaves nothing there', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  listedHere(storeTree(spec), { marks: marksIn(dir), looksOnly: true })
  contentHere(storeTree(spec))
  expect(existsSync(`${dir}/evha`)).toBe(false)
})

const sha256 = (bytes: string | Buffer) => createHash('sha256').update(bytes).digest('hex')

test.each([3, 250])(
  'each of %i files has its own digest in the list, also with spaces in its name',
  (count) => {
    const dir = scratch()
    const spec = storeIn(dir)
    const names = Array.from({ length: count }, (_, k) => `one ${k}.vlog`)
    for (const name of names) writeFileSync(`${lockDir(spec)}/${name}`, name)
    const { manifest } = content(spec, dir, { marks: marksIn(dir) })
    expect(manifest.size).toBe(count + 2)
    for (const name of names)
      expect(manifest.get(`data/testapp/${name}`)?.digest).toBe(`full:${sha256(name)}`)
    const again = content(spec, dir, { marks: marksIn(dir) })
    expect(again.manifest).toEqual(manifest)
    expect(again.read).toBe('')
  },
)

test('a large file is read in parts, and one different byte changes its digest', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  const path = `${lockDir(spec)}/000002.sst`
  const part = Buffer.alloc(64 * 1024 * 1024, 'evha')
  for (let k = 0; k < 4; k += 1) appendFileSync(path, part)
  appendFileSync(path, 'the end')
  const digest = () => contentHere(storeTree(spec)).get('data/testapp/000002.sst')?.digest
  const parts = [part, part, part, part, 'the end'].map(sha256).join('')
  expect(digest()).toBe(`parts:${sha256(parts)}`)
  appendFileSync(path, '!')
  expect(digest()).toBe(`parts:${sha256([part, part, part, part, 'the end!'].map(sha256).join(''))}`)
})

test('parts of a large file that were read during the copy are not read again', () => {
  const dir = scratch()
  const spec = storeIn(dir)
  const file = 'data/testapp/000002.sst'
  const parts = [0, 1, 2, 3].map((k) => Buffer.alloc(partBytes, `part ${k}`))
  writeFileSync(`${spec.home}/${file}`, Buffer.concat([...parts, Buffer.from('the end')]))
  utimesSync(`${spec.home}/${file}`, 1_700_000_000, 1_700_000_000)
  const digest = (scope: string) =>
    contentHere(storeTree(spec), { marks: marksIn(dir, scope) }).get(file)?.digest
  const entry = listedHere(storeTree(spec)).manifest.get(file) as ManifestEntry
  const read = (from: number, to: number) => {
    const reading = { marks: marksIn(dir), gently: false, which: 'missing' } as const
    const command = readParts(storeTree(spec), { file, name: partOf(file, entry), from, to }, reading, 60_000)
    expect(locally(command)).toMatchObject({ code: 0, stderr: '' })
  }
  read(0, 2 * partBytes)
  // This change is invisible, so it shows whether the file is read again.
  const fd = openSync(`${spec.home}/${file}`, 'r+')
  writeSync(fd, 'other', 0)
  writeSync(fd, 'other', 3 * partBytes)
  closeSync(fd)
  utimesSync(`${spec.home}/${file}`, 1_700_000_000, 1_700_000_000)
  read(0, 4 * partBytes + 7)
  const [one, two, three, four] = parts as [Buffer, Buffer, Buffer, Buffer]
  const whole = (...all: (Buffer | string)[]) => `parts:${sha256(all.map(sha256).join(''))}`
  const changed = (part: Buffer) => Buffer.concat([Buffer.from('other'), part.subarray(5)])
  expect(digest('one')).toBe(whole(one, two, three, changed(four), 'the end'))
  rmSync(marksIn(dir).file)
  expect(digest('after a restart')).toBe(whole(changed(one), two, three, changed(four), 'the end'))
})

test('a file that vanishes while the node runs is left out, and no other file gets its digest', () => {
  const [dir, plainDir] = [scratch(), scratch()]
  const [spec, plain] = [storeIn(dir), storeIn(plainDir)]
  const sparse = (of: NodeSpec, name: string) => {
    writeFileSync(`${lockDir(of)}/${name}`, name)
    truncateSync(`${lockDir(of)}/${name}`, 8 * 1024 * 1024)
  }
  for (const name of ['1.vlog', '2.mem', '3.vlog']) sparse(spec, name)
  for (const name of ['1.vlog', '3.vlog']) sparse(plain, name)
  // The second sparse file disappears while it is read.
  mkdirSync(`${dir}/bin`)
  const tar = `#!/bin/sh\ncase $* in *2.mem) rm -f ${lockDir(spec)}/2.mem ;; esac\nexec /bin/tar "$@"\n`
  writeFileSync(`${dir}/bin/tar`, tar)
  chmodSync(`${dir}/bin/tar`, 0o755)
  const left = contentHere(storeTree(plain))
  const manifest = contentHere(storeTree(spec), { running: true }, `${dir}/bin`)
  for (const [path, { digest }] of left) expect(manifest.get(path)?.digest, path).toBe(digest)
})
