// A store whose parts lie elsewhere, behind links. The journey odd-hosts has the mounts.
import { execFileSync } from 'node:child_process'
import {
  existsSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import { readSurvey, surveyHost } from '../../../src/check/preflight/survey.ts'
import { backUpOwnFiles, restorePeer } from '../../../src/host/files/before.ts'
import { storeTree } from '../../../src/host/files/tree.ts'
import { listFiles } from '../../../src/host/listing/list-files.ts'
import { takeSnapshot } from '../../../src/host/listing/snapshot.ts'
import { permitDropInPath } from '../../../src/host/systemd/unit-files.ts'
import { markIn, readMark, setAside } from '../../../src/steps/repair/own-store.ts'
import { contentHere } from '../listed-here.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

const files = ['testapp/000001.sst', 'testapp/MANIFEST', 'executor/MANIFEST']

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/** `data` is a link, one database in it is another, and so is one file. */
function linkedStore() {
  const [spec, disk] = [nodeIn(scratch()), scratch()]
  for (const dir of [spec.home, `${disk}/one/executor`, `${disk}/two`]) mkdirSync(dir, { recursive: true })
  symlinkSync(`${disk}/one`, `${spec.home}/data`)
  symlinkSync(`${disk}/two`, `${disk}/one/testapp`)
  symlinkSync(`${disk}/file`, `${disk}/one/executor/MANIFEST`)
  for (const file of files) writeFileSync(`${spec.home}/data/${file}`, file)
  return { spec, disk }
}

const digestsOf = (spec: ReturnType<typeof nodeIn>) =>
  Object.fromEntries([...contentHere(storeTree(spec))].map(([path, { digest }]) => [path, digest]))

test('a store behind links has the same files and digests as a plain one, and check sees its size', () => {
  const plain = nodeIn(scratch())
  for (const file of files) write(`${plain.home}/data/${file}`, file)
  const { spec } = linkedStore()
  expect(Object.keys(digestsOf(spec))).toHaveLength(3)
  expect(digestsOf(spec)).toEqual(digestsOf(plain))
  const [seen, wanted] = [spec, plain].map((one) => readSurvey(locally(surveyHost(one)).stdout))
  expect(seen).toMatchObject({ dataFiles: wanted?.dataFiles, anyDataThere: true })
  expect(seen?.badLink).toBeUndefined()
})

test('a link that leads nowhere gives no list, because the list would be partial', () => {
  const { spec, disk } = linkedStore()
  rmSync(`${disk}/two`, { recursive: true })
  expect(locally(listFiles(storeTree(spec), {}))).toMatchObject({
    code: 1,
    stderr: 'the link data/testapp leads nowhere\n',
  })
  expect(readSurvey(locally(surveyHost(spec)).stdout).badLink).toMatch(/testapp leads nowhere$/)
})

test.runIf(process.getuid?.() === 0)(
  "root neither copies nor deletes what a link of the node's user leads to, unless that is the user's own",
  () => {
    const { spec, disk } = linkedStore()
    lchownSync(`${disk}/one/testapp`, 4321, 4321)
    const refused = { code: 1, stderr: expect.stringContaining('testapp leads to a file of another user') }
    expect(locally(listFiles(storeTree(spec), { running: true }))).toMatchObject(refused)
    expect(locally(takeSnapshot(spec))).toMatchObject(refused)
    write(permitDropInPath(spec), '')
    expect(locally(restorePeer(spec)).code).toBe(0)
    expect(readdirSync(`${disk}/two`)).toHaveLength(2)
    execFileSync('chown', ['4321', `${disk}/two`])
    expect(locally(listFiles(storeTree(spec), { running: true })).code).toBe(0)
  },
)

test('an abort deletes the copy behind the links, and leaves the links', () => {
  const { spec, disk } = linkedStore()
  expect(locally(backUpOwnFiles(spec)).code).toBe(0)
  write(permitDropInPath(spec), '')
  expect(locally(restorePeer(spec))).toMatchObject({ code: 0, stderr: '' })
  expect(readdirSync(`${disk}/two`)).toEqual([])
  expect([`${spec.home}/data`, `${disk}/one/testapp`].map((link) => readlinkSync(link))).toEqual([
    `${disk}/one`,
    `${disk}/two`,
  ])
})

test('a repair sets the files aside on their own disk, once, and no list has them afterwards', () => {
  const { spec, disk } = linkedStore()
  expect(locally(setAside(spec, 'r1', ''))).toMatchObject({ code: 0, stderr: '' })
  expect(digestsOf(spec)).toEqual({})
  expect(readFileSync(`${disk}/two/evha-old/store-r1/000001.sst`, 'utf8')).toBe('testapp/000001.sst')
  expect(markIn(locally(readMark(spec, 'r1')).stdout, 'store', 'r1').keptAt).toContain(
    '/data/testapp/evha-old/store-r1',
  )
  write(`${disk}/two/MANIFEST`, 'of the new copy')
  rmSync(`${spec.paths.evha}/repair.half`)
  expect(locally(setAside(spec, 'r1', '')).code).toBe(0)
  expect(existsSync(`${disk}/two/MANIFEST`)).toBe(true)
})
