import { mkdirSync, readFileSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { listChanges } from '../../../src/steps/host/list-changes.ts'
import { readChanges } from '../../../src/steps/host/manifest.ts'
import { lockDir, storeTree } from '../../../src/steps/host/tree.ts'
import { listedHere, withTools } from './listed-here.ts'
import { aMomentLater, locally, nodeIn, scratch } from './locally.ts'

/** A store that is listed this long after the last change of its directory. */
function listedAfter(seconds: number, running = false) {
  const dir = scratch()
  const spec = nodeIn(dir)
  const [tree, db, bin] = [storeTree(spec), lockDir(spec), `${dir}/bin`]
  for (const one of [`${db}/empty`, bin]) mkdirSync(one, { recursive: true })
  for (const name of ['1.sst', '2.sst', 'a log']) writeFileSync(`${db}/${name}`, 'blocks')
  const tool = (name: string, text: string) =>
    writeFileSync(`${bin}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  tool('date', `echo ${(statSync(db).ctimeMs / 1_000 + seconds).toFixed(3)}`)
  tool('find', `echo "$*" > ${dir}/last-find\nexec /usr/bin/find "$@"`)
  const marks = { file: `${dir}/evha/marks`, scope: 'one' }
  const { id } = listedHere(tree, { marks, running }, bin)
  aMomentLater()
  const since = (list: string) => locally(withTools(listChanges(tree, marks, list), bin))
  return {
    db,
    since,
    changed: () => [...readChanges(since(id).stdout).keys()].sort(),
    wasWalked: () => !readFileSync(`${dir}/last-find`, 'utf8').includes('-maxdepth 0'),
  }
}

test('a store that rested is not walked, and answers only for its own list', () => {
  const store = listedAfter(60)
  expect(store.changed()).toEqual([])
  expect(store.wasWalked()).toBe(false)
  expect(store.since('another').code).toBe(1)
})

test.each([
  ['its directory changed in the tick of the list', 0.001, false],
  ['its node ran', 60, true],
])('a store is walked if %s', (_why, seconds, running) => {
  const store = listedAfter(seconds, running)
  expect(store.changed()).toEqual([])
  expect(store.wasWalked()).toBe(true)
})

test.each<[string, (db: string) => void, string[]]>([
  ['a new table', (db) => writeFileSync(`${db}/3.sst`, 'more'), ['3.sst']],
  [
    'a table in a directory that was empty',
    (db) => writeFileSync(`${db}/empty/3.sst`, 'more'),
    ['empty/3.sst'],
  ],
  ['a table with another name', (db) => renameSync(`${db}/2.sst`, `${db}/3.sst`), ['2.sst', '3.sst']],
  ['a log with other content of the same size', (db) => writeFileSync(`${db}/a log`, 'blockz'), ['a log']],
  ['a log that is gone', (db) => rmSync(`${db}/a log`), ['a log']],
  [
    'a table that is gone, although its directory got the old time back',
    (db) => {
      const { atime, mtime } = statSync(db)
      rmSync(`${db}/1.sst`)
      utimesSync(db, atime, mtime)
    },
    ['1.sst'],
  ],
])('a store that rested reports %s', (_what, change, names) => {
  const store = listedAfter(60)
  change(store.db)
  expect(store.changed()).toEqual(names.map((name) => `data/testapp/${name}`))
})
