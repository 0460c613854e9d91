import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  closeSync,
  ftruncateSync,
  linkSync,
  mkdirSync,
  openSync,
  readFileSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { expect, test } from 'vitest'
import { changes } from '../../../src/base/command.ts'
import { lockDir, storeTree } from '../../../src/host/files/tree.ts'
import { difference, readChanges, unread } from '../../../src/host/listing/manifest.ts'
import { putPartInPlace, unpackRanges } from '../../../src/host/transfer/large-files.ts'
import { partOf } from '../../../src/host/transfer/read-parts.ts'
import {
  digHoles,
  dropFromStore,
  holdStoreLockArgv,
  packStore,
  storeIsFree,
  storeIsLocked,
  unpackStore,
} from '../../../src/host/transfer/store.ts'
import { render } from '../../../src/remote/render.ts'
import type { NodeSpec } from '../../../src/runbook/node-spec.ts'
import { contentHere, listedHere } from '../listed-here.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

function manifest(spec: NodeSpec, dug = false) {
  if (dug) locally(digHoles(storeTree(spec), 1_000))
  return contentHere(storeTree(spec))
}

/**
 * A store with a small file, an empty one, one with a space in its name, and one with 2 GiB of holes and data in two
 * places.
 */
function storeIn(dir: string): NodeSpec {
  const spec = nodeIn(dir)
  mkdirSync(lockDir(spec), { recursive: true })
  writeFileSync(`${lockDir(spec)}/000001.sst`, 'blocks')
  writeFileSync(`${lockDir(spec)}/empty`, '')
  writeFileSync(`${lockDir(spec)}/a name`, 'x')
  writeFileSync(`${lockDir(spec)}/LOCK`, '4711')
  sparse(`${lockDir(spec)}/000001.vlog`, 'data')
  return spec
}

function sparse(path: string, text: string): void {
  const fd = openSync(path, 'w')
  ftruncateSync(fd, 2_147_483_646)
  writeSync(fd, Buffer.from(text), 0, text.length, 0)
  writeSync(fd, Buffer.from(text), 0, text.length, 1_000_000_000)
  closeSync(fd)
}

async function copy(from: NodeSpec, to: NodeSpec, paths: readonly string[]): Promise<number | null> {
  const pack = packStore(storeTree(from), paths, { user: '', still: true }, 1_000)
  const unpack = unpackStore(storeTree(to), { owner: '', timeoutMs: 1_000 })
  return new Promise((resolve) => {
    const child = spawn('bash', ['-c', `set -o pipefail; ${render(pack)} | ${render(unpack)}`], {
      stdio: ['pipe', 'ignore', 'inherit'],
    })
    child.stdin.end(pack.stdin as string)
    child.on('close', resolve)
  })
}

test('after a copy of the differing files both manifests are equal, holes stay holes, and LOCK is not copied', async () => {
  const from = storeIn(scratch())
  const to = nodeIn(scratch())
  mkdirSync(to.home, { recursive: true })
  const { toCopy, toRemove } = difference(manifest(from), manifest(to))
  expect([...toCopy].sort()).toEqual([
    'data/testapp/000001.sst',
    'data/testapp/000001.vlog',
    'data/testapp/a name',
    'data/testapp/empty',
  ])
  expect(toRemove).toEqual([])
  expect(await copy(from, to, toCopy)).toBe(0)
  expect(difference(manifest(from), manifest(to))).toEqual({ toCopy: [], toRemove: [] })
  const seen = statSync(`${lockDir(to)}/000001.vlog`)
  expect(seen.size).toBe(2_147_483_646)
  expect(seen.blocks * 512).toBeLessThan(1_000_000)
})

test.each<[string, (dir: string) => void]>([
  ['a byte in a small file', (dir) => writeFileSync(`${dir}/000001.sst`, 'blockz')],
  ['data in the hole', (dir) => sparse(`${dir}/000001.vlog`, 'date')],
  ['a file too many', (dir) => writeFileSync(`${dir}/000002.sst`, 'more')],
])('%s is a difference', (_what, spoil) => {
  const one = storeIn(scratch())
  const other = storeIn(scratch())
  expect(difference(manifest(one), manifest(other))).toEqual({ toCopy: [], toRemove: [] })
  spoil(lockDir(other))
  const found = difference(manifest(one), manifest(other))
  expect(found.toCopy.length + found.toRemove.length).toBe(1)
})

test('equal content with other holes is equal after the holes are dug', () => {
  const one = storeIn(scratch())
  const other = storeIn(scratch())
  const fd = openSync(`${lockDir(other)}/000001.vlog`, 'r+')
  writeSync(fd, Buffer.alloc(8192), 0, 8192, 500_000_000)
  closeSync(fd)
  expect(difference(manifest(one), manifest(other)).toCopy).toEqual(['data/testapp/000001.vlog'])
  manifest(one, true)
  expect(difference(manifest(one, true), manifest(other, true)).toCopy).toEqual([])
})

test('in the window a peer says what has changed since a list, what it removed, and what it wrote with digests', () => {
  const dir = scratch()
  const [from, to] = [storeIn(scratch()), storeIn(dir)]
  const marks = { file: `${dir}/evha/marks`, scope: 'one' }
  const { id } = listedHere(storeTree(to), { marks })
  writeFileSync(`${lockDir(from)}/000002.sst`, 'the last blocks')
  writeFileSync(`${lockDir(to)}/a name`, 'somebody wrote here')
  const pack = packStore(storeTree(from), ['data/testapp/000002.sst'], { user: '', still: true }, 1_000)
  const write = (since: string) => {
    const unpack = unpackStore(storeTree(to), {
      owner: '',
      told: { marks, since, remove: ['data/testapp/000001.sst'] },
      timeoutMs: 1_000,
    })
    const all = `set -o pipefail; ${render(pack)} | ${render(unpack)}`
    return spawnSync('bash', ['-c', all], { input: pack.stdin as string, encoding: 'utf8' })
  }
  const sha256 = createHash('sha256').update('the last blocks').digest('hex')
  expect([...readChanges(write(id).stdout)].sort()).toEqual([
    ['data/testapp/000001.sst', null],
    ['data/testapp/000002.sst', expect.objectContaining({ digest: `full:${sha256}` })],
    ['data/testapp/a name', expect.objectContaining({ digest: unread })],
  ])
  expect(write('another').status).toBe(1)
})

test('files that the source does not have are removed', () => {
  const spec = storeIn(scratch())
  expect(locally(dropFromStore(storeTree(spec), '', ['data/testapp/a name', 'data/testapp/gone'])).code).toBe(
    0,
  )
  expect([...manifest(spec).keys()]).not.toContain('data/testapp/a name')
})

test('while the guard has the lock nobody can write, and afterwards anybody can', async () => {
  const spec = storeIn(scratch())
  const before = readFileSync(`${lockDir(spec)}/000001.sst`, 'utf8')
  expect(locally(storeIsFree(spec)).code).toBe(0)
  const guard = spawn('setsid', [...holdStoreLockArgv(spec)], { stdio: 'ignore' })
  // The guard's child process proves that it has the lock. A test of the lock itself would hold it for a moment and
  // keep the guard out.
  const child = `/proc/${guard.pid}/task/${guard.pid}/children`
  while (readFileSync(child, 'utf8') === '') await new Promise((wake) => setTimeout(wake, 20))
  expect(locally(storeIsFree(spec)).code).not.toBe(0)
  expect(locally(unpackStore(storeTree(spec), { owner: '', timeoutMs: 1_000 })).code).toBe(storeIsLocked)
  expect(locally(dropFromStore(storeTree(spec), '', ['data/testapp/000001.sst'])).code).toBe(storeIsLocked)
  expect(readFileSync(`${lockDir(spec)}/000001.sst`, 'utf8')).toBe(before)
  process.kill(-(guard.pid ?? 0), 'SIGKILL')
  while (locally(storeIsFree(spec)).code !== 0) await new Promise((wake) => setTimeout(wake, 20))
  expect(locally(changes('test', ['true'])).code).toBe(0)
})

test('a large file that is more complete on this host than on others continues from the common part', () => {
  const spec = storeIn(scratch())
  const [tree, path] = [storeTree(spec), 'data/testapp/000007.sst']
  const entry = { size: 10, digest: 'unread', dataBytes: 10, touched: '1.5' }
  const part = partOf(path, entry)
  writeFileSync(`${spec.home}/${part}`, 'blocks, and more than the others have')
  const range = unpackRanges(tree, part, { ranges: [{ from: 6, to: 10 }], to: 10, owner: '' }, 1_000)
  expect(locally({ ...range, stdin: 'here' })).toMatchObject({ code: 0, stderr: '' })
  expect(locally({ ...range, stdin: 'he' })).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('ended early'),
  })
  expect(locally({ ...range, stdin: 'here' }).code).toBe(0)
  expect(locally(putPartInPlace(tree, path, entry, { owner: '', mode: '600' })).code).toBe(0)
  expect(readFileSync(`${spec.home}/${path}`, 'utf8')).toBe('blockshere')
})

test('two names of one inode become two files, so that a later pass writes only one', async () => {
  const [from, to] = [storeIn(scratch()), storeIn(scratch())]
  linkSync(`${lockDir(from)}/000001.sst`, `${lockDir(from)}/000002.sst`)
  expect(await copy(from, to, ['data/testapp/000001.sst', 'data/testapp/000002.sst'])).toBe(0)
  expect(statSync(`${lockDir(to)}/000002.sst`)).toMatchObject({ nlink: 1, size: 6 })
})
