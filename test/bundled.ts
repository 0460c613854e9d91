import { mkdirSync, renameSync } from 'node:fs'
import { join, relative } from 'node:path'
import { buildSync } from 'esbuild'

const top = join(import.meta.dirname, '..')
// Below node_modules the external packages resolve, and two levels up is evha's package.json, as from src/run.
const dir = join(top, 'node_modules', '.cache')
const made = new Set<string>()

/** A program of the tests as one file of JavaScript. With a loader for TypeScript each of its starts would take seconds. */
export function bundled(program: string): string {
  const file = join(dir, `evha-${relative(top, program).replaceAll('/', '-')}.mjs`)
  if (made.has(file)) return file
  mkdirSync(dir, { recursive: true })
  // Another worker may be starting its own copy.
  const outfile = `${file}.${process.pid}`
  buildSync({
    entryPoints: [program],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    // These two settings are explained in script/bundle.mjs.
    external: ['ssh2', 'pino'],
    banner: {
      js: "import { createRequire as requireOf } from 'node:module'; const require = requireOf(import.meta.url);",
    },
    // src/base/shell-files.ts looks for the shell files beside itself.
    define: { 'import.meta.dirname': JSON.stringify(join(top, 'src', 'base')) },
    logLevel: 'error',
  })
  renameSync(outfile, file)
  made.add(file)
  return file
}
