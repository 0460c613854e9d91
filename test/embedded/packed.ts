// evha as npm packs it from a fresh clone of the committed files, and installs it outside the checkout.

import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { outputOf } from '../output-of.ts'

const root = join(import.meta.dirname, '..', '..')

/** The settings of an npm around these tests are not meant for the npm inside them. */
const env = {
  // script/test keeps these certificates from all other tests.
  NODE_EXTRA_CA_CERTS: process.env['EVHA_CA_CERTS'],
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_/i.test(name))),
  // An operator's workstation may be unable to compile an addon.
  npm_config_nodedir: '/nonexistent',
  // A failure then shows npm's last step.
  npm_config_loglevel: 'silly',
}

/** The limit needs `outputOf`'s SIGKILL: while npm unpacks a package, it puts off a SIGTERM. */
export async function outputIn(cwd: string, program: string, ...args: string[]): Promise<string> {
  const child = spawn(program, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
  const { code, stdout, stderr } = await outputOf(child, { timeoutMs: 400_000 })
  if (code !== 0) throw new Error(`${child.spawnargs.join(' ')} exited with ${code}: ${stderr.slice(-4_000)}`)
  return stdout.trim()
}

/** Installs it below `dir`, from a commit that is a release. Returns its program, and its version. */
export async function installPacked(
  dir: string,
  from: 'tarball' | 'git-url',
): Promise<[program: string, version: string]> {
  const clone = join(dir, 'clone')
  await outputIn(dir, 'git', 'clone', '--quiet', `file://${root}`, clone)
  const { version } = JSON.parse(readFileSync(join(clone, 'package.json'), 'utf8')) as { version: string }
  const author = ['-c', 'user.name=evha', '-c', 'user.email=evha@example.invalid']
  await outputIn(
    clone,
    'git',
    ...author,
    'commit',
    '--allow-empty',
    '--no-gpg-sign',
    '--no-verify',
    '-m',
    `Release ${version}`,
  )
  if (from === 'git-url') {
    await outputIn(dir, 'npm', 'init', '--yes')
    await outputIn(dir, 'npm', 'install', `git+file://${clone}`)
    return [join(dir, 'node_modules', '.bin', 'evha'), version]
  }
  await outputIn(
    dir,
    'npm',
    'install',
    '--global',
    '--prefix',
    dir,
    join(clone, await outputIn(clone, 'npm', 'pack', '--silent')),
  )
  return [join(dir, 'bin', 'evha'), version]
}
