import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { queuedTransactions, surveyStore } from '../../src/chain/queue.ts'
import { countQueue, type StoreFiles } from '../../src/evnode/store/count-queue.ts'
import { crc32c, Unreadable } from '../../src/evnode/store/reading.ts'
import { tableFile, tableHeadBytes } from '../../src/evnode/store/table.ts'
import { messageField, varintField } from '../../src/evnode/wire.ts'
import { localStore } from './local-store.ts'

type Recorded = Record<string, { readonly queued: number; readonly files: Record<string, string> }>

const stores = ['stores/of-the-node.json.gz', 'stores/compacted.json.gz', 'stores/uncompressed.json.gz']
  .map((name) => readFileSync(join(import.meta.dirname, '../fixtures/evnode', name)))
  .flatMap((bytes) => Object.entries(JSON.parse(gunzipSync(bytes).toString()) as Recorded))
  .map(([name, { queued, files }]) => ({
    name,
    queued,
    files: new Map(Object.entries(files).map(([file, text]) => [file, Buffer.from(text, 'base64')])),
  }))

/** Writes a recorded store into a home, which may have an earlier one. */
function install(name: string, home = mkdtempSync(join(tmpdir(), 'evha-queue-'))) {
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  const dir = join(home, 'data', 'testapp')
  mkdirSync(dir, { recursive: true })
  for (const [file, bytes] of stores.find((one) => one.name === name)?.files ?? [])
    writeFileSync(join(dir, file), bytes)
  return { home, dir }
}

test.each(stores)('$name: $queued transactions wait', async ({ name, queued }) => {
  expect(await queuedTransactions(...localStore(install(name).home))).toBe(queued)
})

test('after traffic the newest table is enough', async () => {
  const printed: number[] = []
  await queuedTransactions(...localStore(install('seed 29').home, printed))
  expect(printed).toHaveLength(3)
})

test('a survey holds when the list of tables has grown, and is dropped when the list is another one', async () => {
  const { home } = install('empty after traffic')
  const survey = await surveyStore(...localStore(home))
  expect(survey).toHaveProperty('list.levels.size', 1)
  install('after two more starts', home)
  expect(await queuedTransactions(...localStore(home), survey)).toBe(11)
  expect(await queuedTransactions(...localStore(install('seed 34').home), survey)).toBe(2)
})

test('after a survey, 10,000 more tables cost the count nothing', async () => {
  const { home, dir } = install('seed 34')
  const cost = async () => {
    const survey = await surveyStore(...localStore(home))
    const printed: number[] = []
    expect(await queuedTransactions(...localStore(home, printed), survey)).toBe(2)
    return printed.slice(1)
  }
  const before = await cost()
  const changes = Array.from({ length: 10_000 }, (_, k) => {
    // Only the beginning of a table: 128 bytes, a literal of 60, a key of 16 with its version.
    const head = Buffer.from(
      `\x80\x01\xec\0\0\x10\0/0/a${k.toString(16)}`.padEnd(tableHeadBytes, '\0'),
      'latin1',
    )
    writeFileSync(join(dir, tableFile(1_000 + k)), head)
    return messageField(1, Buffer.concat([varintField(1, 1_000 + k), varintField(3, 6), varintField(6, 1)]))
  })
  const [frame, set] = [Buffer.alloc(8), Buffer.concat(changes)]
  frame.writeUInt32BE(set.length)
  frame.writeUInt32BE(crc32c(set), 4)
  appendFileSync(join(dir, 'MANIFEST'), Buffer.concat([frame, set]))
  expect(await cost()).toEqual(before)
}, 180_000)

test('it says why it cannot count, and follows no link', async () => {
  const { home, dir } = install('seven wait')
  const why = () => queuedTransactions(...localStore(home))
  renameSync(join(dir, '000002.sst'), join(home, 'elsewhere'))
  symlinkSync(join(home, 'elsewhere'), join(dir, '000002.sst'))
  expect(await why()).toEqual({ unknown: '000002.sst is missing' })
  writeFileSync(join(dir, 'MANIFEST'), 'Bdgr\0\0\0\x09')
  expect(await why()).toEqual({ unknown: 'MANIFEST has a format that evha does not know' })
  writeFileSync(join(dir, 'LOCK'), '1\n')
  expect(await why()).toEqual({ unknown: 'the store was not closed cleanly' })
})

const inMemory = (files: ReadonlyMap<string, Buffer>): StoreFiles => ({
  ranges: (ranges) =>
    Promise.resolve(
      ranges.map(({ file, at, length }) => {
        const bytes = files.get(file)
        return bytes ? { size: bytes.length, bytes: bytes.subarray(at).subarray(0, length) } : null
      }),
    ),
  heads: () =>
    Promise.resolve(new Map([...files].map(([file, bytes]) => [file, bytes.subarray(0, tableHeadBytes)]))),
})

test('a damaged file gives the right count or none', async () => {
  let seed = 1
  const below = (limit: number) => {
    seed = (seed * 48_271) % 2_147_483_647
    return seed % limit
  }
  let refused = 0
  for (const { name, queued, files } of stores)
    for (let round = 0; round < (name.includes('value log') ? 10 : 60); round += 1) {
      const [file = '', bytes = Buffer.alloc(1)] = [...files][below(files.size)] ?? []
      // The first key of a table is taken on trust.
      const from = file.endsWith('.sst') ? 40 : 0
      const at = from + below(bytes.length - from)
      // A list of tables that ends early is a valid older one, also for the node.
      const isCut = round % 5 === 0 && file !== 'MANIFEST'
      const damaged = Buffer.from(isCut ? bytes.subarray(0, at) : bytes)
      if (at < damaged.length) damaged.writeUInt8(damaged.readUInt8(at) ^ (1 + below(255)), at)
      const count = await countQueue(inMemory(new Map(files).set(file, damaged))).catch(
        (thrown: unknown) => thrown,
      )
      if (count instanceof Unreadable) refused += 1
      else expect(count, `${name}: ${file} at ${at}`).toBe(queued)
    }
  expect(refused).toBeGreaterThan(100)
}, 180_000)
