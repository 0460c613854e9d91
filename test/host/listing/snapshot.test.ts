// A store is copied while its node writes: two databases of one moment, like those of the test application.
import { spawn, spawnSync } from 'node:child_process'
import { mkdirSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../../lab/standin/store/database.ts'
import { dropSnapshot, snapshotTree, takeSnapshot } from '../../../src/host/listing/snapshot.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

/**
 * Writes one number to both databases, one right after the other, with a pause before the next number. First it gives
 * them so many MiB that are in no table yet.
 */
const writer = `
import { Database } from ${JSON.stringify(join(import.meta.dirname, '../../../lab/standin/store/database.ts'))}
const [everyMs, mib, ...dirs] = process.argv.slice(1)
const [store, state] = dirs.map((dir) => new Database(dir))
for (let k = 0; k < mib; k++)
  for (const one of [state, store]) one.write([{ key: 'old' + k, value: Buffer.alloc(2 ** 20, 'old' + k) }])
let n = 0
const write = () => {
  n += 1
  for (const one of [state, store]) one.write([{ key: 'n', value: Buffer.from(String(n)) }])
  if (n === 1) process.stdout.write('up')
}
write()
setInterval(write, everyMs)
`

async function writing(home: string, { everyMs = 60, mib = 0 } = {}): Promise<void> {
  const dirs = ['testapp', 'executor'].map((name) => join(home, 'data', name))
  for (const dir of dirs) mkdirSync(dir, { recursive: true })
  const args = [String(everyMs), String(mib), ...dirs]
  const child = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', writer, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
    cwd: join(import.meta.dirname, '../../..'),
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  await new Promise((resolve) => child.stdout.once('data', resolve))
}

/** Holes stay holes, because the files of a database have a size of 2 GiB. */
function copied(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true })
  expect(spawnSync('cp', ['-r', '--sparse=always', from, to]).status).toBe(0)
}

/** The numbers in a copy's two databases. */
const numbersIn = (root: string) =>
  ['testapp', 'executor'].map((name) => {
    const database = new Database(join(root, 'data', name))
    const number = database.get('n')?.toString()
    database.close()
    return number
  })

test('the snapshot is of one moment, a later one continues from it, and the node keeps its files', async () => {
  const dir = scratch()
  const spec = nodeIn(dir)
  await writing(spec.home)
  const seen: (string | undefined)[] = []
  for (let k = 0; k < 3; k++) {
    const taken = locally(takeSnapshot(spec))
    expect(taken.code, taken.stderr).toBe(0)
    // Opening a database writes to it, so the test opens a copy.
    const copy = join(dir, `copy-${k}`)
    copied(snapshotTree(spec).root, copy)
    const [store, state] = numbersIn(copy)
    expect(store).toBe(state)
    seen.push(store)
  }
  expect(new Set(seen).size).toBe(3)
  expect(locally(dropSnapshot(spec)).code).toBe(0)
  expect(statSync(join(spec.home, 'data/testapp/MANIFEST')).isFile()).toBe(true)
})

test('a chain with ten blocks a second and a full memtable leaves time for a snapshot, too', async () => {
  const dir = scratch()
  const spec = nodeIn(dir)
  await writing(spec.home, { everyMs: 100, mib: 50 })
  const taken = locally(takeSnapshot(spec))
  expect(taken.code, taken.stderr).toBe(0)
  const [store, state] = numbersIn(snapshotTree(spec).root)
  expect(Number(store)).toBeGreaterThan(0)
  expect(store).toBe(state)
})

test('files copied one after the other are of two moments', async () => {
  const dir = scratch()
  const { home } = nodeIn(dir)
  await writing(home)
  for (const name of ['testapp', 'executor']) {
    copied(join(home, 'data', name), join(dir, 'copy/data', name))
    await new Promise((resolve) => setTimeout(resolve, 200))
  }
  const [store, state] = numbersIn(join(dir, 'copy'))
  expect(store).not.toBe(state)
})
