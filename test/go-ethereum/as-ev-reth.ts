import { chmodSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { quote } from '../../src/base/quote.ts'

const project = resolve(import.meta.dirname, '..', '..')

/**
 * True when go-ethereum runs in place of the stand-in client. ev-reth has its files in the same places as the stand-in.
 */
export const isGeth = basename(process.env['EVHA_EL_BIN'] ?? '') === 'geth'

/**
 * The environment of `evha lab up`. For a `geth` in `EVHA_EL_BIN`, a program in `dir` gives it ev-reth's command line.
 */
export function labEnvironment(dir: string): Readonly<Record<string, string>> {
  const geth = process.env['EVHA_EL_BIN'] ?? ''
  if (!isGeth) return {}
  const path = join(dir, 'ev-reth')
  writeFileSync(path, gethAsEvReth({ project, node: process.execPath, geth: resolve(geth) }))
  chmodSync(path, 0o755)
  return { EVHA_EL_BIN: path }
}

/** A shell script that runs go-ethereum behind its proxy. `project` is this repository's directory on that machine. */
export function gethAsEvReth(at: { project: string; node: string; geth: string }): string {
  const tsx = join(at.project, 'node_modules', 'tsx', 'dist', 'esm', 'index.mjs')
  const main = join(at.project, 'test', 'go-ethereum', 'main.ts')
  return `#!/bin/sh
exec ${quote(at.node)} --import ${quote(tsx)} ${quote(main)} --geth ${quote(at.geth)} "$@"
`
}
