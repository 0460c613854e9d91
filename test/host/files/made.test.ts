import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import { noteAbsent, removeMade } from '../../../src/host/files/made.ts'
import { configPath, signerPath } from '../../../src/host/systemd/unit-files.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

const everythingIn = (dir: string) =>
  execFileSync('find', [dir, '-path', `${dir}/evha`, '-prune', '-o', '-printf', '%y %m %P\n'], {
    encoding: 'utf8',
  })

function lay(path: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, 'laid by evha')
}

test('new files are removed again, and older ones stay unchanged', () => {
  const dir = scratch()
  const spec = { ...nodeIn(dir), passphraseFile: `${dir}/etc/ours/passphrase` }
  mkdirSync(`${spec.home}/config`, { recursive: true, mode: 0o700 })
  lay(spec.binary)
  const before = everythingIn(dir)
  expect(locally(noteAbsent(spec, '')).code).toBe(0)
  for (const path of [
    signerPath(spec),
    `${spec.home}/data/store`,
    `${spec.raftDir}/log`,
    spec.passphraseFile,
  ])
    lay(path)
  // After a crash the note is made again, and must still name the files that evha has written meanwhile.
  expect(locally(noteAbsent(spec, '')).code).toBe(0)
  for (let times = 0; times < 2; times++) expect(locally(removeMade(spec, '')).code).toBe(0)
  expect(everythingIn(dir)).toBe(before)
})

test('a parent directory stays when somebody else has put a file into it', () => {
  const dir = scratch()
  const spec = { ...nodeIn(dir), passphraseFile: `${dir}/etc/ours/passphrase` }
  locally(noteAbsent(spec, ''))
  lay(spec.passphraseFile)
  lay(`${dir}/etc/theirs`)
  expect(locally(removeMade(spec, '')).code).toBe(0)
  expect(existsSync(`${dir}/etc/ours`)).toBe(false)
  expect(existsSync(`${dir}/etc/theirs`)).toBe(true)
})

test('without the note nothing is removed, because it may belong to somebody else', () => {
  const spec = nodeIn(scratch())
  locally(noteAbsent(spec, ''))
  lay(configPath(spec))
  rmSync(`${spec.paths.evha}/bootstrap/absent`, { recursive: true })
  expect(locally(removeMade(spec, '')).code).toBe(0)
  expect(existsSync(configPath(spec))).toBe(true)
})
