import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { backUpOwnFiles, restoreOwnFiles, restorePeer } from '../../../src/host/files/before.ts'
import { configPath, genesisPath, permitDropInPath, unitPath } from '../../../src/host/systemd/unit-files.ts'
import type { NodeSpec } from '../../../src/runbook/node-spec.ts'
import { aMomentLater, locally, nodeIn, scratch } from '../locally.ts'

const ownUnit = '[Service]\nExecStart=/usr/bin/full-node\n'
const dirOf = (path: string) => path.replace(/\/[^/]*$/, '')

/** A peer that was a full node before: its own unit, drop-in, config and genesis, and an empty data directory. */
function peerWithFiles(): NodeSpec {
  const spec = nodeIn(scratch())
  const dropIns = dirOf(permitDropInPath(spec))
  mkdirSync(dropIns, { recursive: true, mode: 0o750 })
  mkdirSync(dirOf(configPath(spec)), { recursive: true })
  mkdirSync(`${spec.home}/data`, { mode: 0o700 })
  writeFileSync(`${dropIns}/10-own.conf`, '[Service]\nNice=5\n', { mode: 0o640 })
  writeFileSync(unitPath(spec), ownUnit, { mode: 0o640 })
  writeFileSync(configPath(spec), 'log: {level: warn}\n', { mode: 0o604 })
  writeFileSync(genesisPath(spec), '{}', { mode: 0o664 })
  if (process.getuid?.() === 0) execFileSync('chown', ['4321:1234', configPath(spec), `${spec.home}/data`])
  execFileSync('touch', ['-d', '2020-02-02 02:02:02', unitPath(spec), configPath(spec)])
  return spec
}

/** Kind, mode, owner, time and content of everything except evha's own directory. Times of directories are left out. */
function filesOf({ home, paths }: NodeSpec): string {
  const root = dirOf(home)
  const found = execFileSync(
    'find',
    [
      root,
      '-path',
      paths.evha,
      '-prune',
      '-o',
      '-printf',
      '%y %m %U:%G %P\\n',
      '-type',
      'f',
      '-printf',
      '%t ',
    ],
    { encoding: 'utf8' },
  )
  const sums = execFileSync(
    'sh',
    ['-c', `cd "$1" && find . -path ./evha -prune -o -type f -exec sha256sum {} +`, 'x', root],
    {
      encoding: 'utf8',
    },
  )
  return `${found}\n${sums}`
}

function prepare(spec: NodeSpec): void {
  expect(locally(backUpOwnFiles(spec)).code).toBe(0)
  mkdirSync(dirOf(permitDropInPath(spec)), { recursive: true })
  for (const path of [permitDropInPath(spec), genesisPath(spec), configPath(spec), unitPath(spec)]) {
    mkdirSync(dirOf(path), { recursive: true })
    rmSync(path, { force: true })
    writeFileSync(path, 'of evha', { mode: 0o600 })
  }
  mkdirSync(`${spec.home}/data/testapp`, { recursive: true })
  writeFileSync(`${spec.home}/data/testapp/000001.sst`, 'blocks')
}

test("an abort restores a peer's own files, with mode, owner and time", () => {
  const spec = peerWithFiles()
  const before = filesOf(spec)
  prepare(spec)
  // After an evha that was killed in between, the preparation runs again, and then finds its own files.
  prepare(spec)
  expect(filesOf(spec)).not.toBe(before)
  expect(locally(restorePeer(spec)).code).toBe(0)
  expect(filesOf(spec)).toBe(before)
})

test('a repeated abort changes no restored file', () => {
  const spec = peerWithFiles()
  prepare(spec)
  locally(restorePeer(spec))
  const back = filesOf(spec)
  // Killed while it removed its own directory.
  rmSync(spec.paths.evha, { recursive: true })
  expect(locally(restorePeer(spec)).code).toBe(0)
  expect(filesOf(spec)).toBe(back)
})

test('a peer without files keeps only the genesis', () => {
  const spec = nodeIn(scratch())
  mkdirSync(spec.paths.units, { recursive: true })
  prepare(spec)
  expect(locally(restorePeer(spec)).code).toBe(0)
  for (const path of [unitPath(spec), configPath(spec), dirOf(permitDropInPath(spec)), `${spec.home}/data`])
    expect(existsSync(path), path).toBe(false)
  expect(existsSync(genesisPath(spec))).toBe(true)
})

test('after a rollback the peer has its own unit again, still fenced', () => {
  const spec = peerWithFiles()
  prepare(spec)
  expect(locally(restoreOwnFiles(spec)).code).toBe(0)
  expect(readFileSync(unitPath(spec), 'utf8')).toBe(ownUnit)
  expect(existsSync(permitDropInPath(spec))).toBe(true)
})

test("the abort of the next migration restores the operator's changes after a rollback", () => {
  const spec = peerWithFiles()
  prepare(spec)
  locally(restoreOwnFiles(spec))
  aMomentLater()
  writeFileSync(unitPath(spec), `${ownUnit}Nice=5\n`)
  rmSync(configPath(spec))
  prepare(spec)
  prepare(spec)
  expect(locally(restorePeer(spec)).code).toBe(0)
  expect(readFileSync(unitPath(spec), 'utf8')).toBe(`${ownUnit}Nice=5\n`)
  expect(existsSync(configPath(spec))).toBe(false)
})

test("a unit that evha left after a rollback does not count as the operator's", () => {
  const spec = nodeIn(scratch())
  mkdirSync(spec.paths.units, { recursive: true })
  prepare(spec)
  locally(restoreOwnFiles(spec))
  prepare(spec)
  expect(locally(restorePeer(spec)).code).toBe(0)
  expect(existsSync(unitPath(spec))).toBe(false)
})
