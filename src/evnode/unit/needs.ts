import { parseExecLine } from './exec-start.ts'
import { type Unit, unitList, unitValue } from './file.ts'

/** The kinds of things that a host must have before a unit can start. */
export type NeedKind = 'unit' | 'group' | 'directory' | 'path' | 'program'

export interface UnitNeed {
  readonly kind: NeedKind
  readonly name: string
  /** The setting that names it, as written in a unit. */
  readonly written: string
}

const needs: readonly (readonly [section: 'Unit' | 'Service', kind: NeedKind, keys: readonly string[]])[] = [
  ['Unit', 'unit', ['Requires', 'Requisite', 'BindsTo']],
  ['Unit', 'path', ['AssertPathExists', 'ConditionPathExists']],
  ['Unit', 'directory', ['AssertPathIsDirectory', 'ConditionPathIsDirectory']],
  ['Service', 'group', ['Group', 'SupplementaryGroups']],
  ['Service', 'directory', ['WorkingDirectory']],
  ['Service', 'path', ['ReadWritePaths', 'ReadOnlyPaths', 'ExecPaths', 'BindPaths', 'BindReadOnlyPaths']],
  ['Service', 'directory', ['StandardOutput', 'StandardError']],
  ['Service', 'program', ['ExecCondition', 'ExecStartPre', 'ExecStartPost']],
]

/** Settings of which only the last value counts. */
const single = ['Group', 'WorkingDirectory', 'StandardOutput', 'StandardError']

/** Directories that systemd makes before the first command, with their roots. */
const made = {
  RuntimeDirectory: '/run',
  StateDirectory: '/var/lib',
  CacheDirectory: '/var/cache',
  LogsDirectory: '/var/log',
  ConfigurationDirectory: '/etc',
}

/**
 * The units, groups, directories and programs without which the unit cannot start, each once. Names with specifiers
 * (`%`) and optional ones (`-`) are left out; the trial start checks these.
 */
export function unitNeeds(unit: Unit): readonly UnitNeed[] {
  const madeThere = Object.entries(made).flatMap(([key, root]) =>
    unitList(unit, 'Service', key).flatMap((line) => line.split(/\s+/).map((name) => `${root}/${name}`)),
  )
  const found = needs.flatMap(([section, kind, keys]) =>
    keys.flatMap((key) =>
      valuesOf(unit, section, key).flatMap((value) =>
        namesIn(kind, key, value).map((name) => ({ kind, name, written: `${key}=${value}` })),
      ),
    ),
  )
  return found.filter(
    ({ kind, name }, i) =>
      !name.includes('%') &&
      !madeThere.some((dir) => name === dir || name.startsWith(`${dir}/`)) &&
      found.findIndex((other) => other.kind === kind && other.name === name) === i,
  )
}

function valuesOf(unit: Unit, section: string, key: string): readonly string[] {
  if (!single.includes(key)) return unitList(unit, section, key)
  const value = unitValue(unit, section, key)
  return value === undefined ? [] : [value]
}

function namesIn(kind: NeedKind, key: string, value: string): readonly string[] {
  if (kind === 'program') return programIn(value)
  if (key.startsWith('Standard')) {
    const [, file] = /^(?:append|file|truncate):(\/.+)$/.exec(value) ?? []
    return file === undefined ? [] : [file.slice(0, file.lastIndexOf('/')) || '/']
  }
  // Only systemd can evaluate alternatives and negations.
  if (/^[|!]/.test(value)) return []
  return value
    .split(/\s+/)
    .map((word) => (key.startsWith('Bind') && kind === 'path' ? (word.split(':')[0] ?? '') : word))
    .filter((word) =>
      kind === 'path' || kind === 'directory' ? /^\+?\//.test(word) : /^[\w.@:\\-]+$/.test(word),
    )
    .map((word) => word.replace(/^\+/, ''))
    .filter((word) => kind !== 'group' || !/^\d+$/.test(word))
}

function programIn(line: string): readonly string[] {
  const { prefixes, words } = parseExecLine(line)
  return prefixes.includes('-') ? [] : [words[0].value]
}
