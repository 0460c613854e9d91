// The settings of a node that evha's table lacks, as those of a newer release.
import { durationMs } from './go-duration.ts'
import { type Described, settings } from './settings.ts'

const zeroOf: Readonly<Record<string, string>> = { '': 'false', string: '', strings: '', duration: '0s' }

/** The default of each setting that `start --help` lists. The help leaves out a zero value. */
export function defaultsIn(help: string): ReadonlyMap<string, string> {
  const lines = help.matchAll(/^\s*(?:-\w, )?--evnode\.(\S+)(?: (\w+))?(?: {2}(.*))?$/gm)
  return new Map(
    [...lines].map(([, key = '', type = '', text = '']) => {
      const [, quoted, listed, bare] = /\(default (?:"(.*)"|\[(.*)\]|(\S+))\)$/.exec(text) ?? []
      return [key, quoted ?? listed ?? bare ?? zeroOf[type] ?? '0']
    }),
  )
}

export const undescribed = (values: ReadonlyMap<string, string>, described: Described = {}): string[] =>
  [...values.keys()].filter((key) => !settings.has(key) && !(key in described))

/** Without a listed default only a zero value can be one. */
export function isDefault(value: string, usual: string | undefined): boolean {
  if (usual === undefined) return /^(|0|0s|false)$/.test(value)
  const ms = durationMs(value)
  return value === usual || (ms !== undefined && ms === durationMs(usual))
}
