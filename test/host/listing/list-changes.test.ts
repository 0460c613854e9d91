import {
  appendFileSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { isTable } from '../../../src/evnode/store/store.ts'
import { lockDir, storeTree } from '../../../src/host/files/tree.ts'
import { listChanges } from '../../../src/host/listing/list-changes.ts'
import { type Changes, type Manifest, readChanges } from '../../../src/host/listing/manifest.ts'
import { listedHere, withTools } from '../listed-here.ts'
import { aMomentLater, locally, nodeIn, scratch } from '../locally.ts'

/** Enough files that are no tables for the host to walk them. */
const many = 210

/** A store that is listed this long after the last change of its directory. */
function listedAfter(seconds: number, running = false, others = 0) {
  const dir = scratch()
  const spec = nodeIn(dir)
  const [tree, db, bin] = [storeTree(spec), lockDir(spec), `${dir}/bin`]
  for (const one of [`${db}/empty`, bin]) mkdirSync(one, { recursive: true })
  for (const name of ['1.sst', '2.sst', 'a log']) writeFileSync(`${db}/${name}`, 'blocks')
  for (let k = 0; k < others; k++) writeFileSync(`${db}/${k}.ldb`, 'blocks')
  const tool = (name: string, text: string) =>
    writeFileSync(`${bin}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  tool('date', `echo ${Math.round(statSync(db).ctimeMs + seconds * 1_000)}000000`)
  tool('find', `echo "$*" > ${dir}/last-find\nexec /usr/bin/find "$@"`)
  const marks = { file: `${dir}/evha/marks`, scope: 'one' }
  const { id } = listedHere(tree, { marks, running }, bin)
  aMomentLater()
  const since = (list: string) => locally(withTools(listChanges(tree, marks, list), bin))
  return {
    db,
    id,
    since,
    changed: () => [...readChanges(since(id).stdout).keys()].sort(),
    tool,
    wasWalked: () => readFileSync(`${dir}/last-find`, 'utf8').includes('-prune'),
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
])('a store that rested reports %s, also among many other files', (_what, change, names) => {
  for (const store of [listedAfter(60), listedAfter(60, false, many)]) {
    change(store.db)
    expect(store.changed()).toEqual(names.map((name) => `data/testapp/${name}`))
  }
})

test('many other files are walked once, and a walk that fails is no list', () => {
  const store = listedAfter(60, true, many)
  store.tool('xargs', 'exit 1')
  expect(store.since(store.id)).toMatchObject({ code: 0, stdout: `= ${store.id}\n` })
  expect(store.since('another').code).toBe(1)
  store.tool('find', '/usr/bin/find "$@"; exit 1')
  expect(store.since(store.id).code).toBe(1)
})

test('among many other files a link is checked, and then followed', () => {
  const [store, far] = [listedAfter(60, true, many), scratch()]
  symlinkSync(`${far}/disk`, `${store.db}/far`)
  expect(store.since(store.id).code).toBe(1)
  mkdirSync(`${far}/disk`)
  writeFileSync(`${far}/disk/log`, 'blocks')
  expect(store.changed()).toEqual(['data/testapp/far/log'])
})

test('names that could not all be read are no list, because the unread ones would count as gone', () => {
  const store = listedAfter(60, true)
  store.tool('ls', '/bin/ls "$@" | head -n 4; exit 2')
  expect(store.since(store.id).code).toBe(1)
})

test('a new name with a newline is no list', () => {
  const store = listedAfter(60, true)
  writeFileSync(`${store.db}/two\nlines`, 'blocks')
  expect(store.since(store.id).code).toBe(1)
})

const oddNames = ['1.sst', '2.sst', '*.sst', '> 3.sst', 'a log', 'end', 'deep:', '# log', '-', 'LOCK']
const someFiles = fc.uniqueArray(
  fc
    .tuple(
      fc.constantFrom('', 'testapp/', 'executor/', 'testapp/de ep/'),
      fc.oneof(
        fc.constantFrom(...oddNames),
        fc.integer({ min: 4, max: 30 }).map((k) => `${k}.sst`),
      ),
    )
    .map(([dir, name]) => `data/${dir}${name}`),
  { maxLength: 60, size: 'max' },
)

test.each([0, many])(
  'beside %i other files the changes are what a second list differs by, in any order of the names',
  (others) => {
    fc.assert(
      fc.property(someFiles, someFiles, someFiles, fc.boolean(), (first, gone, written, isReordered) => {
        const dir = scratch()
        const tree = storeTree(nodeIn(dir))
        const write = (path: string) => {
          mkdirSync(dirname(`${tree.root}/${path}`), { recursive: true })
          appendFileSync(`${tree.root}/${path}`, 'blocks')
        }
        for (const path of ['data/testapp/MANIFEST', ...first]) write(path)
        for (let k = 0; k < others; k++) write(`data/testapp/${k}.ldb`)
        const marks = { file: `${dir}/evha/marks`, scope: 'one' }
        const before = listedHere(tree, { marks, running: true })
        for (const path of gone) rmSync(`${tree.root}/${path}`, { force: true })
        if (gone.length % 3 === 0) rmSync(`${tree.root}/data/executor`, { recursive: true, force: true })
        // The database never writes a table twice.
        for (const path of written) if (!(isTable(path) && first.includes(path))) write(path)
        if (isReordered)
          writeFileSync(`${dir}/ls`, '#!/bin/sh\nshift\nexec /bin/ls -arN "$@"\n', { mode: 0o755 })
        const said = locally(withTools(listChanges(tree, marks, before.id), dir))
        expect(readChanges(said.stdout)).toEqual(changesBetween(before.manifest, listedHere(tree).manifest))
      }),
      { seed: 24, numRuns: others === 0 ? 40 : 15 },
    )
  },
)

const changesBetween = (before: Manifest, now: Manifest): Changes =>
  new Map(
    [...new Set([...before.keys(), ...now.keys()])]
      .filter((path) => !isDeepStrictEqual(before.get(path), now.get(path)))
      .map((path) => [path, now.get(path) ?? null]),
  )
