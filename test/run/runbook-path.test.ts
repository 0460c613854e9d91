// Printed commands name a runbook, and `evha recover` edits the one that it is given.
import { appendFileSync, copyFileSync, readFileSync, rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { expect, test } from 'vitest'
import { migration } from '../../src/run/procedures/migrate.ts'
import { rewriteRunbook } from '../../src/run/rewrite-runbook.ts'
import { beginRun, closeRun, reopenRun } from '../../src/run/state/open-run.ts'
import { readRun } from '../../src/run/state/rebuild.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { scratch } from '../journal/scratch.ts'

function begun() {
  const [stateDir, own] = [scratch(), join(scratch(), 'runbook.yaml')]
  copyFileSync(join(import.meta.dirname, '..', '..', 'runbooks', 'lab.yaml'), own)
  const run = beginRun(migration, loadRunbook(relative('.', own)), stateDir, ['migrate'])
  closeRun(run)
  return { stateDir, own, files: run.files }
}

test("a resumed run names the operator's own runbook, from any directory", () => {
  const { stateDir, own, files } = begun()
  const run = reopenRun(stateDir, files.run)
  closeRun(run)
  expect([run.runbook.path, readRun(files).runbook.path]).toEqual([own, own])
})

test.each([
  ['edited', (path: string) => appendFileSync(path, '# more\n')],
  ['removed', (path: string) => rmSync(path)],
])('once that file is %s, the run names its copy', (_, change) => {
  const { own, files } = begun()
  change(own)
  expect(readRun(files).runbook.path).toBe(files.runbook)
})

test("a run's copy is never edited, because the run would not open again", () => {
  const { own, files } = begun()
  const rewrite = (path: string) => rewriteRunbook(path, `${path}.old`, ({ text }) => `${text}# more\n`)
  const before = readFileSync(files.runbook, 'utf8')
  expect(rewrite(files.runbook)?.why).toContain("a run's copy")
  expect(readFileSync(files.runbook, 'utf8')).toBe(before)
  expect(rewrite(own)).toBeNull()
})
