import { execFileSync, spawn } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { build } from 'esbuild'
import { type Ended, outputOf } from '../output-of.ts'
import { evhaTimeoutMs, type Lab } from './lab.ts'

const top = join(import.meta.dirname, '..', '..')
/** The released commits: the first has the migration, the second all six procedures. */
export const releases = {
  first: '98ac6e9',
  second: 'be8944d',
  third: '03a4162',
  fourth: '2e6ca39',
  fifth: 'a11688f',
  sixth: 'b4c08e5',
  seventh: '914988f',
  eighth: 'b515063',
  ninth: 'fe91159',
} as const

/** False in a copy of the sources without the git history. */
export function hasReleased(commit: string): boolean {
  try {
    execFileSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: top, stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

export interface Released {
  /** Its program. */
  readonly main: string
  run(...args: string[]): Promise<Ended>
  remove(): void
}

/** The evha of a commit, compiled from this checkout's history with today's libraries. */
export async function releasedEvha(commit: string): Promise<Released> {
  // Below node_modules its imports resolve, and no tool looks for sources there.
  const dir = join(top, 'node_modules', '.cache', `evha-${commit}-${process.pid}`)
  rmSync(dir, { recursive: true, force: true })
  mkdirSync(dir, { recursive: true })
  const archive = execFileSync('git', ['archive', commit, '.', ':!test', ':!docs'], {
    cwd: top,
    maxBuffer: 64 * 1024 * 1024,
  })
  execFileSync('tar', ['-x', '-C', dir], { input: archive })
  const main = join(dir, 'dist', 'cli', 'main.js')
  const shellFiles = readdirSync(join(dir, 'src'), { recursive: true, encoding: 'utf8' })
  for (const path of shellFiles.filter((one) => /\.(sh|lua)$/.test(one)))
    cpSync(join(dir, 'src', path), join(dir, 'dist', 'shell', basename(path)))
  await build({
    entryPoints: [join(dir, 'src', 'cli', 'main.ts')],
    outfile: main,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    packages: 'external',
    logLevel: 'error',
  })
  return {
    main,
    run: (...args) =>
      outputOf(spawn(process.execPath, [main, ...args], { stdio: ['ignore', 'pipe', 'pipe'] }), {
        says: `the released evha ${args.join(' ')}`,
        timeoutMs: evhaTimeoutMs,
      }),
    remove: () => rmSync(dir, { recursive: true, force: true }),
  }
}

/**
 * The released evha starts a trial node with `systemd-run`, which hosts of the lab do not have. This replacement writes
 * a unit with the same settings.
 */
export function giveSystemdRun(lab: Lab): void {
  for (const { name } of lab.hosts) {
    const root = join(lab.root, name)
    const units = join(root, 'etc', 'systemd', 'system')
    writeFileSync(join(root, 'bin', 'systemd-run'), systemdRun(units), { mode: 0o755 })
  }
}

const systemdRun = (units: string) => `#!/bin/sh
settings='[Service]' command=
while [ "$1" != -- ]; do
  case $1 in
    --unit=*) unit=\${1#--unit=} ;;
    --property=*) settings="$settings
\${1#--property=}" ;;
  esac
  shift
done
shift
for word; do command="$command \\"$word\\""; done
printf '%s\\nExecStart=%s\\n' "$settings" "$command" > "${units}/$unit"
systemctl daemon-reload && exec systemctl start "$unit"
`
