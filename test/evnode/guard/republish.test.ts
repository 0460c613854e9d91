// Why a member does not include block 3, and what its guard publishes then.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { daStartDir, daStartFile, daStartVariable } from '../../../src/evnode/unit/da-start.ts'
import { type Blob, dataOf3, FakeDa, headers } from './fake-da.ts'

const counters = { d: 2, 'rhb/2/h': 151, 'rhb/2/d': 151 }
const [third, fourth] = [headers.slice(2, 3), headers.slice(3, 4)]
const daWith = (blobs: Readonly<Record<number, readonly Blob[]>>, places = {}) =>
  new FakeDa({
    counters: { ...counters, ...places },
    blobs: Object.fromEntries(Object.entries(blobs).map(([height, result]) => [height, { result }])),
  })

test.each<[string, Record<number, Blob[]>, string]>([
  ['DA has nothing of it', {}, 'missing'],
  ['its data is still under way', { 152: third, 160: third }, 'missing'],
  ['DA has it once', { 152: third, 160: dataOf3 }, 'unread 152'],
  ['its header came again after its data', { 152: third, 160: dataOf3, 170: third }, 'unread 152'],
  ['its data came first', { 145: dataOf3, 152: third }, 'unread 145'],
  ['its header came twice, then its data', { 152: third, 160: third, 290: dataOf3 }, 'repeated 160'],
  ['the second header came with the data', { 152: third, 160: [...third, ...dataOf3] }, 'repeated 160'],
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
kept=$0/guard now=1 heals=0 included=2
search_da 2 0; end_unread`)
  expect(existsSync(file) ? readFileSync(file, 'utf8') : null).toBe(textOf(after))
  expect(said).toMatch(
    before === after ? /^ended$/ : new RegExp(`height ${before}, .* at ${after}\\..*\nended$`),
  )
})

const republish = (tries = 0) => `search_da 2 0; submit_copies 2 ${tries}`
/** A reader forgets the header of an empty block only when it is twice in one block of DA. */
const twice = { 152: headers.slice(2), 160: [...headers.slice(2), ...fourth], 170: dataOf3 }

test('it submits the data and the header of each repeated block, as DA gave them, and no other block', async () => {
  const da = daWith(twice)
  expect(await da.run(republish())).toMatch(/blocks 3 to 4 .* at DA height 400\.$/)
  expect(da.submitted).toEqual([[[...dataOf3, ...third, ...fourth], {}]])
})

test('forged data hides a repeat only until the guard suspects one, and it pays for no forged blob', async () => {
  const forge = (blob: Blob) => ({
    ...blob,
    data: Buffer.from(blob.data, 'base64').fill(7, 20, 21).toString('base64'),
  })
  const da = daWith({ 150: [...third, ...dataOf3].map(forge), 152: third, 160: third, 170: dataOf3 })
  await da.run('search_da 2 1; submit_copies 2 0')
  expect(da.submitted).toEqual([[[...dataOf3, ...third], {}]])
})

test('a later try is smaller, and has the next block in any case', async () => {
  const da = daWith(twice)
  await da.run(republish(20))
  expect(da.submitted).toEqual([[[...dataOf3, ...third], {}]])
})

test("the node's account signs, and its fee granter pays", async () => {
  const [signer, granter] = ['a', 'b'].map((sign) => `celestia1${sign.repeat(38)}`)
  const da = daWith(twice)
  writeFileSync(
    join(da.dir, 'config', 'evnode.yaml'),
    `da:\n  # key_name: "other"\n  submit_options: "{\\"fee_granter_address\\": \\"${granter}\\"}"\n  signing_addresses:\n    - ${signer}\n`,
  )
  await da.run(`sleep 60 > /dev/null 2>&1 & pid=$!; ${republish()}; kill $pid`)
  expect(da.submitted[0]?.[1]).toEqual({ signer_address: signer, fee_granter_address: granter })
})

test.each([
  ['unread', '1'],
  ['repeated', '0'],
])('a member whose next block is %s on DA tells the other guards hasReadDa=%s', async (cause, told) => {
  const observes = `. guard-finality.sh
lasts() { :; }
now=1 pauser=none isLive=0 included=2 dueHeight=2 finalWait=20 isNewSecond=0 hasReadDa=1 cause=${cause}
observe_finality; echo "$hasReadDa"`
  expect(await daWith({}).run(observes)).toBe(told)
})
