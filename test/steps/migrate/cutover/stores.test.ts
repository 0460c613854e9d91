import { expect, test } from 'vitest'
import type { Host } from '../../../../src/step-kit/step.ts'
import { openIn, sha256Of, storesOf, withChanges } from '../../../../src/steps/migrate/cutover/copy/stores.ts'

const entry = (digest: string) => ({ size: 1, digest, dataBytes: 1, touched: '1.5' })
const listed = (files: Record<string, string>) => ({
  id: 'one',
  seconds: 0,
  manifest: new Map(Object.entries(files).map(([path, digest]) => [path, entry(digest)])),
})
const source = { spec: { name: 'node-1' } } as Host

const before = () =>
  storesOf(source, {
    'node-1': listed({ old: 'a', log: 'unread' }),
    'node-2': listed({ old: 'a', log: 'b', stray: 'c' }),
  })

test('equal files are not compared again until one of them changes', () => {
  const stores = before()
  expect([...openIn(stores, 'node-1').keys()]).toEqual(['log'])
  expect([...openIn(stores, 'node-2').keys()]).toEqual(['log', 'stray'])
  const after = withChanges(stores, 'node-1', new Map([['old', null]]))
  expect([...openIn(after, 'node-1').keys()]).toEqual(['log'])
  expect([...openIn(after, 'node-2').keys()].sort()).toEqual(['log', 'old', 'stray'])
})

test('the digest of the whole shows every change, and does not depend on the order of the files', () => {
  const digest = (...changes: [string, string | null][]) => {
    const all = changes.map(([path, to]) => new Map([[path, to === null ? null : entry(to)]]))
    return sha256Of(
      all.reduce((stores, one) => withChanges(stores, 'node-1', one), before()),
      source,
    )
  }
  const one = digest(['log', 'x'], ['new', 'y'])
  expect(digest(['new', 'y'], ['log', 'x'])).toBe(one)
  const others = [
    digest(['log', 'x']),
    digest(['log', 'x'], ['new', 'z']),
    digest(['log', 'x'], ['new', 'y'], ['old', null]),
  ]
  expect(new Set([one, ...others]).size).toBe(4)
})
