import { expect, test } from 'vitest'
import { type ManifestEntry, unread } from '../../../src/steps/host/manifest.ts'
import { likelyPaths, wereAll } from '../../../src/steps/window/likely-changes.ts'

const file = (digest = unread): ManifestEntry => ({ size: 1, dataBytes: 1, touched: '1', digest })
const tables = (count: number, digest: string) =>
  Array.from(
    { length: count },
    (_, k) => [`data/a/${String(k + 1).padStart(6, '0')}.sst`, file(digest)] as const,
  )

test('the likely changes are the unfinished files and the next numbers, also in a database without a table', () => {
  const paths = likelyPaths(
    new Map([...tables(600, 'full:0'), ['data/a/MANIFEST', file()], ['data/b/000003.vlog', file()]]),
  )
  expect(paths).toEqual(
    expect.arrayContaining([
      'data/a/MANIFEST',
      'data/a/000601.sst',
      'data/b/000003.vlog',
      'data/b/000004.vlog',
      'data/b/000001.sst',
    ]),
  )
  expect(paths).not.toContain('data/a/000600.sst')
})

test('a small store, and one with hundreds of unread files, wait for the whole list', () => {
  expect(likelyPaths(new Map(tables(10, 'full:0')))).toEqual([])
  expect(likelyPaths(new Map(tables(600, unread)))).toEqual([])
})

test.each([
  ['written', file(), true],
  ['gone', null, true],
  ['written', null, false],
  ['gone', file(), false],
  ['other', file(), false],
  ['other', null, false],
])('a file that was taken for "%s" and is %j was foreseen: %s', (path, entry, expected) => {
  const likely = new Map([
    ['written', file()],
    ['gone', null],
  ])
  expect(wereAll(likely, new Map([[path, entry]]))).toBe(expected)
})
