import { copyFileSync, cpSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'

const top = join(import.meta.dirname, '..', '..')

/** The built evha. */
export const main = join(top, 'dist', 'cli', 'main.js')

/** ES modules have no `require`, but some of the bundled modules call it. */
const withRequire = `import { createRequire as requireOf } from 'node:module'
const require = requireOf(import.meta.url)`

/**
 * Compiles the workstation into one file for thousands of its processes. Loading single modules would take half of the
 * processor time of each.
 */
export async function builtWorkstation(): Promise<string> {
  // Below node_modules its imports resolve, and no tool looks for sources there.
  const dir = join(top, 'node_modules', '.cache', `evha-crash-${process.pid}`)
  rmSync(dir, { recursive: true, force: true })
  mkdirSync(dir, { recursive: true })
  copyFileSync(join(top, 'package.json'), join(dir, 'package.json'))
  cpSync(join(top, 'dist', 'shell'), join(dir, 'test', 'shell'), { recursive: true })
  await build({
    entryPoints: [join(import.meta.dirname, 'workstation.ts')],
    outfile: workstationIn(dir),
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    // ssh2 looks for its native parts beside itself, and pino starts its own thread.
    external: ['ssh2', 'pino'],
    banner: { js: withRequire },
  })
  return dir
}

export const workstationIn = (built: string): string => join(built, 'test', 'crash', 'workstation.js')
