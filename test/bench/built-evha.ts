import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Released } from '../embedded/released-evha.ts'

/** A copy, because the start of another bench builds `dist` anew. Its imports resolve below node_modules. */
export function builtEvha(): Pick<Released, 'main' | 'remove'> {
  const top = join(import.meta.dirname, '..', '..')
  const dir = join(top, 'node_modules', '.cache', `evha-built-${process.pid}`)
  for (const name of ['dist', 'package.json']) cpSync(join(top, name), join(dir, name), { recursive: true })
  return { main: join(dir, 'dist', 'cli', 'main.js'), remove: () => rmSync(dir, { recursive: true }) }
}
