// @module-tag shard-1
// evha as npm installs it from a fresh clone of the committed files, typed in an empty directory outside the checkout.

import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { LabInfo } from '../lab/layout.ts'

const root = resolve(import.meta.dirname, '..')
const dir = join(tmpdir(), `evha-installed-${process.pid}`)
const clone = join(dir, 'clone')
const version = (JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }).version
/** The settings of an npm around these tests are not meant for the npm inside them. */
const env = {
  // script/test keeps these certificates from all other tests.
  NODE_EXTRA_CA_CERTS: process.env['EVHA_CA_CERTS'],
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_/i.test(name))),
}

function typed(cwd: string, program: string, ...args: string[]): string {
  return execFileSync(program, args, { cwd, env, encoding: 'utf8', timeout: 240_000 }).trim()
}

function emptyDirectory(name: string): string {
  const path = join(dir, name)
  mkdirSync(path)
  return path
}

/** Adds an empty commit to the clone, and returns its short id. */
function commitAs(subject: string): string {
  const author = ['-c', 'user.name=evha', '-c', 'user.email=evha@example.invalid']
  typed(clone, 'git', ...author, 'commit', '--allow-empty', '--no-gpg-sign', '--no-verify', '-m', subject)
  return typed(clone, 'git', 'rev-parse', '--short=7', 'HEAD')
}

beforeAll(() => {
  mkdirSync(dir)
  typed(root, 'git', 'clone', '--quiet', `file://${root}`, clone)
})
afterAll(() => rmSync(dir, { recursive: true, force: true }))

function expectWorking(evha: string, name: string): void {
  const here = emptyDirectory(name)
  expect(typed(here, evha, '--version').split('+')[0]).toBe(version)
  expect(typed(here, evha, 'init', '--example')).toBe(join(here, 'runbook.yaml'))
  expect(readFileSync(join(here, 'runbook.yaml'), 'utf8')).toBe(
    readFileSync(join(root, 'runbooks', 'single-to-ha.yaml'), 'utf8'),
  )
  expect(() => typed(here, evha, 'init', '--example')).toThrow('exists already')
  const manual = /^The manual: (.*)$/m.exec(typed(here, evha, '--help'))?.[1] ?? ''
  expect(readdirSync(join(manual, '..', 'docs'))).toContain('troubleshooting.md')
  // The lab starts its own programs from the installed package.
  const lab = ['--state-dir', join(here, 'state')]
  const { runbook, chain } = JSON.parse(
    typed(here, evha, 'lab', 'up', '--nodes', '3', '--json', ...lab),
  ) as LabInfo
  try {
    const gates = ['cutover', 'commit', 'finish'].flatMap((gate) => ['--confirm', `${gate}=${chain}`])
    const report: unknown = JSON.parse(typed(here, evha, 'migrate', runbook, '--json', ...gates, ...lab))
    expect(report).toMatchObject({ outcome: 'migrated', nodesVoting: 3, hashContinuity: true })
  } finally {
    typed(here, evha, 'lab', 'down', ...lab)
  }
}

test('packed in a clone and installed globally: the program, its docs and its manual page', () => {
  const commit = commitAs(`Release ${version} later`)
  const tarball = join(clone, typed(clone, 'npm', 'pack', '--silent'))
  const prefix = emptyDirectory('prefix')
  typed(prefix, 'npm', 'install', '--global', '--prefix', prefix, tarball)
  expectWorking(join(prefix, 'bin', 'evha'), 'anywhere')
  expect(typed(prefix, join(prefix, 'bin', 'evha'), '--version')).toBe(`${version}+${commit}`)
  expect(readFileSync(join(prefix, 'share', 'man', 'man1', 'evha.1'), 'utf8')).toMatch(/^\.TH EVHA 1/)
  const dist = join(prefix, 'lib', 'node_modules', 'evha', 'dist')
  const files = readdirSync(dist, { recursive: true, encoding: 'utf8' })
  expect(files.filter((file) => file.endsWith('.map'))).toEqual([])
})

test('packed from a git URL, and typed by npx: a release has the plain version, without a tag', () => {
  commitAs(`Release ${version}`)
  const here = emptyDirectory('by-npx')
  const tarball = join(here, typed(here, 'npm', 'pack', '--silent', `git+file://${clone}`))
  expect(typed(here, 'npx', '--yes', '--package', tarball, 'evha', '--version')).toBe(version)
})

test('a git URL, installed into a project', () => {
  const project = emptyDirectory('project')
  typed(project, 'npm', 'init', '--yes')
  typed(project, 'npm', 'install', `git+file://${clone}`)
  expectWorking(join(project, 'node_modules', '.bin', 'evha'), 'outside-of-the-project')
})
