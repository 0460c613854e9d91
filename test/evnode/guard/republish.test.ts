// Why a member does not include block 3, and what its guard publishes then.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { daStartDir, daStartFile, daStartVariable } from '../../../src/evnode/unit/da-start.ts'
import { otherBlock } from '../../hosts/other-chain.ts'
import { type Blob, dataOf3, FakeDa, forge, headers, refusal } from './fake-da.ts'

const counters = { d: 2, 'rhb/2/h': 151, 'rhb/2/d': 151 }
const [third, fourth] = [headers.slice(2, 3), headers.slice(3, 4)]
const otherOf = (height: number, item: 'header' | 'data') => [{ data: otherBlock(height)[item] }]
const [otherHeader, otherData] = [otherOf(3, 'header'), otherOf(3, 'data')]
const daWith = (blobs: Readonly<Record<number, readonly Blob[]>>, places = {}) =>
  new FakeDa({
    counters: { ...counters, ...places },
    blobs: Object.fromEntries(Object.entries(blobs).map(([height, result]) => [height, { result }])),
  })

test.each<[string, Record<number, Blob[]>, string]>([
  ['DA has nothing of it', {}, 'missing'],
  ['its data is still under way', { 152: third, 160: third }, 'missing'],
  ['DA has only the block of another chain', { 152: otherHeader, 160: otherData }, 'missing'],
  ['only another chain has data', { 152: third, 160: otherData }, 'missing'],
  ["another chain's header waited", { 150: otherHeader, 152: third, 160: dataOf3 }, 'repeated 152'],
  [
    "another chain's header came before its data",
    { 152: third, 155: otherHeader, 160: dataOf3 },
    'repeated 155',
  ],
  [
    "another chain's block was complete before it",
    { 149: otherHeader, 150: otherData, 152: third, 160: dataOf3 },
    'unread 149',
  ],
  ['DA has it once', { 152: third, 160: dataOf3 }, 'unread 152'],
  ['its header came again after its data', { 152: third, 160: dataOf3, 170: third }, 'unread 152'],
  ['its data came first', { 145: dataOf3, 152: third }, 'unread 145'],
  ['its header came twice, then its data', { 152: third, 160: third, 290: dataOf3 }, 'repeated 160'],
  ['the second header came with the data', { 152: third, 160: [...third, ...dataOf3] }, 'repeated 160'],
  [
    'its header came twice more after its data',
    { 152: third, 160: dataOf3, 170: third, 180: third },
    'repeated 180',
  ],
  [
    'a publication has met a header that still waited for data',
    { 152: third, 160: dataOf3, 170: third, 180: third, 190: [...dataOf3, ...third] },
    'repeated 190',
  ],
  [
    'a second publication has followed that one',
    { 152: third, 160: dataOf3, 170: third, 190: [...dataOf3, ...third], 200: [...dataOf3, ...third] },
    'unread 152',
  ],
  [
    'a leader has sent the forgotten header once more',
    { 152: third, 160: third, 170: dataOf3, 180: third },
    'unread 152',
  ],
  [
    'a guard has published it again',
    { 152: third, 160: third, 170: dataOf3, 180: [...dataOf3, ...third] },
    'unread 152',
  ],
  [
    'two guards have done that in one block of DA',
    { 152: third, 160: third, 170: dataOf3, 180: [...dataOf3, ...third, ...dataOf3, ...third] },
    'repeated 180',
  ],
])('%s', async (_, blobs, cause) => {
  expect(await daWith(blobs).run('search_da 2 0; head -n 1 "$0/cause"')).toBe(`2 ${cause}`)
})

test('it finds the first copy also when the node has noted the second one for its last included block', async () => {
  const da = daWith(
    { 149: headers.slice(1, 3), 164: headers.slice(1, 3), 184: dataOf3 },
    { 'rhb/1/h': 136, 'rhb/2/h': 164, 'rhb/2/d': 161 },
  )
  expect(await da.run('search_da 2 0; head -n 1 "$0/cause"')).toBe('2 repeated 164')
})

const dataFirst = { 145: dataOf3, 152: third }

test.each<[string, Record<number, Blob[]>, number | null, number | null]>([
  ['lies above the data of the block', dataFirst, 151, 145],
  ['lies above its header too', dataFirst, 300, 145],
  ['is low enough', dataFirst, 140, 140],
  ['is left to the node', dataFirst, 0, 0],
  ['has no file', dataFirst, null, null],
  ['lies between the copies of a repeated header', { 152: third, 160: third, 170: dataOf3 }, 165, 165],
])('a restart for a missed block, with a DA start height that %s', async (_, blobs, before, after) => {
  const da = daWith(blobs)
  const dir = daStartDir({ paths: { evha: da.dir } })
  const file = daStartFile(dir)
  const textOf = (height: number | null) => (height === null ? null : `${daStartVariable}=${height}\n`)
  mkdirSync(dir)
  if (before !== null) writeFileSync(file, textOf(before) ?? '')
  const said = await da.run(`. guard-finality.sh
end() { echo ended; }
heals=0 included=2
search_da 2 0; end_unread`)
  expect(existsSync(file) ? readFileSync(file, 'utf8') : null).toBe(textOf(after))
  expect(said).toMatch(
    before === after ? /^ended$/ : new RegExp(`height ${before}, .* at ${after}\\..*\nended$`),
  )
})

test('a search goes on where the last one has ended, and remembers what that has found', async () => {
  const da = daWith({ 152: third, 160: third })
  expect(await da.run('search_da 2 0; head -n 1 "$0/cause"')).toBe('2 missing')
  da.da = { counters, localHead: 310, blobs: { 305: { result: dataOf3 } } }
  da.read.length = 0
  expect(await da.run('search_da 2 0; head -n 1 "$0/cause"')).toBe('2 repeated 160')
  expect(Math.min(...da.read)).toBe(301)
})

test('a search that has not reached the head gives no verdict, because the block may have been published again', async () => {
  const da = daWith({ 152: third, 160: third, 170: dataOf3, 290: [...dataOf3, ...third] })
  const search = 'searchMax=100; search_da 2 0; head -n 1 "$0/cause" 2>/dev/null'
  expect([await da.run(search), await da.run(search)]).toEqual(['', '2 unread 152'])
})

test.each([
  ['that has included blocks walks on from the last one', 1, 100, 100],
  ['that has just started walks from its DA start height', 0, 100, 190],
  ['whose DA start height lies above the block never gets there', 0, 295, 149],
])('a member %s', async (_, hasIncluded, start, heights) => {
  const da = daWith({ 152: third, [hasIncluded ? 241 : 290]: dataOf3 })
  const dir = daStartDir({ paths: { evha: da.dir } })
  mkdirSync(dir)
  writeFileSync(daStartFile(dir), `${daStartVariable}=${start}\n`)
  // Sixteen heights take 0.4 s or longer, so the node gets 0.1 s for each.
  const slow = `search_da 2 0; daHeight=141; read_piece() { sleep 0.4; }; note_walk 2 ${hasIncluded}; cat "$0/walk"`
  const seconds = Number(await da.run(slow))
  expect(seconds).toBeGreaterThanOrEqual(Math.floor(heights / 10))
  expect(seconds).toBeLessThan(heights)
})

const republish = 'submit_copies 2 0'
/** A reader forgets the header of an empty block only when it is twice in one block of DA. */
const twice = { 152: headers.slice(2), 160: [...headers.slice(2), ...fourth], 170: dataOf3 }

test('it submits the data and the header of each repeated block, as DA gave them, and no other block', async () => {
  const da = daWith(twice)
  expect(await da.run(republish)).toMatch(/blocks 3 to 4 .* at DA height 400\.$/)
  expect(da.submitted).toEqual([[[...dataOf3, ...third, ...fourth], {}]])
})

test('forged data hides no repeat, and the guard pays for no forged blob', async () => {
  const da = daWith({ 150: [...third, ...dataOf3].map(forge), 152: third, 160: third, 170: dataOf3 })
  await da.run(republish)
  expect(da.submitted).toEqual([[[...dataOf3, ...third], {}]])
})

test("it publishes the blocks that another chain's headers have displaced, and none of that chain", async () => {
  const waiting = [...otherHeader, ...otherOf(4, 'header')]
  const da = daWith({ 150: waiting, 152: headers.slice(2), 160: [...otherData, ...dataOf3] })
  await da.run(republish)
  expect(da.submitted).toEqual([[[...dataOf3, ...third, ...fourth], {}]])
})

test('a forged header is no second copy, of the next block or of a later one', async () => {
  const forged = daWith({ 152: third, 160: third.map(forge), 170: dataOf3 })
  expect(await forged.run(`${republish}; search_da 2 1; head -n 1 "$0/cause"`)).toBe('2 unread 152')
  const later = daWith({ 152: [...third, ...fourth, ...fourth.map(forge)], 160: third, 170: dataOf3 })
  await later.run(republish)
  expect([forged.submitted, later.submitted]).toEqual([[], [[[...dataOf3, ...third], {}]]])
})

test.each([
  ['in another namespace', { namespace: 'AAAA' }],
  ['with a second field of data', { DATA: 'AAAA' }],
])("it does not pay for the chain's header %s", async (_, changes) => {
  const odd = third.map((blob) => ({ ...blob, ...changes }))
  const da = daWith({ 152: odd, 160: odd, 170: dataOf3 })
  await da.run(republish)
  expect(da.submitted).toEqual([])
})

test.each([
  ['is published', { result: 400 }, '2 1 0', 1],
  ['is refused', refusal('insufficient funds'), '2 0 0', 0],
  ['is too large', refusal('blob: over size limit'), '2 0 1', 0],
  ['may still be published', refusal('timed out waiting for tx to be included in a block'), '2 1 0', 1],
])('what counts when a submission %s', async (_, onSubmit, copies, remedies) => {
  const da = daWith(twice)
  da.da = { ...da.da, onSubmit }
  const said = await da.run(`${republish} > /dev/null; xargs < "$0/copies"; wc -l < "$0/remedies"`)
  expect(said).toBe(`${copies}\n${remedies}`)
})

test('a submission that was too large is halved, and has the next block in any case', async () => {
  const da = daWith(twice)
  await da.run(`note copies '2 0 20'; ${republish}`)
  expect(da.submitted).toEqual([[[...dataOf3, ...third], {}]])
})

test.each([
  ['the next block', 2_500, [...dataOf3, ...third]],
  ['its header alone, if its data does not', 2_000, third],
])('behind a limit of POSTs it submits what passes: %s', async (_, postMax, blobs) => {
  const da = daWith(twice)
  da.da = { ...da.da, postMax }
  await da.run(`smallPost=100; ${republish}`)
  expect(da.submitted).toEqual([[blobs, {}]])
})

test("the node's limits of the price apply", async () => {
  const limits = {
    gas_price: 0.004,
    is_gas_price_set: true,
    max_gas_price: 2e-7,
    gas: 90_000,
    tx_priority: 1,
  }
  const da = daWith(twice)
  const config = `da:\n  submit_options: '${JSON.stringify(limits, null, 4).replaceAll('\n', '\n    ')}'\n`
  writeFileSync(join(da.dir, 'config', 'evnode.yaml'), config)
  await da.run(`sleep 60 > /dev/null 2>&1 & pid=$!; ${republish}; kill $pid`)
  expect(da.submitted[0]?.[1]).toEqual(limits)
})

test("the node's account signs, and its fee granter pays", async () => {
  const [signer, granter] = ['a', 'b'].map((sign) => `celestia1${sign.repeat(38)}`)
  const da = daWith(twice)
  writeFileSync(
    join(da.dir, 'config', 'evnode.yaml'),
    `da:\n  # key_name: "other"\n  submit_options: "{\\"fee_granter_address\\": \\"${granter}\\"}"\n  signing_addresses:\n    - ${signer}\n`,
  )
  await da.run(`sleep 60 > /dev/null 2>&1 & pid=$!; ${republish}; kill $pid`)
  expect(da.submitted[0]?.[1]).toEqual({ signer_address: signer, fee_granter_address: granter })
})
