import { Secret } from '../../base/secret.ts'
import { keyOfVariable, maySetSetting } from '../config/variables.ts'
import { readEnvironmentFile } from './environment-file.ts'
import { environmentValue, execWords, plainValue } from './exec-start.ts'
import { type Unit, unitList } from './file.ts'
import { nodeCommand } from './node-command.ts'
import { withSpecifiers } from './surroundings.ts'

/** Variables that hide a whole section of evnode.yaml from the node (node.md: Environment). */
const sections = ['DA', 'NODE', 'RAFT', 'P2P', 'LOG', 'RPC', 'SIGNER', 'PRUNING', 'INSTRUMENTATION']
/** Variables that prevent the node's start (node.md: Environment). */
const stoppers = ['DB_PATH', 'CLEAR_CACHE']

export interface DangerousName {
  readonly name: string
  readonly why: string
}

/** The names of environment variables that break the node's configuration. */
export function dangerousNames(names: readonly string[]): readonly DangerousName[] {
  return names.flatMap((name) => {
    if (sections.includes(name)) {
      return {
        name,
        why: `it hides the whole section ${name.toLowerCase()} of evnode.yaml, and defaults take its place`,
      }
    }
    return stoppers.includes(name)
      ? { name, why: 'a node before v1.5.2 refuses to start while it is set' }
      : []
  })
}

/** The names that a unit itself sets: Environment= and PassEnvironment=. */
export function unitEnvironment(unit: Unit): readonly string[] {
  const assigned = unitList(unit, 'Service', 'Environment').flatMap((line) =>
    execWords(line).map((word) => plainValue(word).split('=')[0] ?? ''),
  )
  const passed = unitList(unit, 'Service', 'PassEnvironment').flatMap((line) => line.split(/\s+/))
  return [...assigned, ...passed].filter((name) => name !== '')
}

/** Whether the unit's environment may set a setting of the node. */
export const mayHaveSettingVariables = (unit: Unit): boolean =>
  environmentFiles(unit).length > 0 || unitEnvironment(unit).some(maySetSetting)

export interface SettingVariable {
  readonly name: string
  readonly key: string
  readonly value: Secret
}

/** The variables of a unit that set a setting of its node. The node ignores an empty one. */
export function settingVariables(unit: Unit): readonly SettingVariable[] {
  const { variables = variablesOf(unit, {}, []), program = nodeCommand(unit).binary } = unit.surroundings
  return [...variables].flatMap(([name, value]) => {
    const key = keyOfVariable(name, program)
    return key === undefined || value.reveal().length === 0 ? [] : { name, key, value }
  })
}

/** A file with more variables for systemd; an optional one may be missing. */
export interface EnvironmentFile {
  readonly path: string
  readonly optional: boolean
}

export function environmentFiles(unit: Unit): readonly EnvironmentFile[] {
  return unitList(unit, 'Service', 'EnvironmentFile').map((value) => ({
    path: withSpecifiers(value.replace(/^-/, ''), unit.surroundings.specifiers),
    optional: value.startsWith('-'),
  }))
}

/** Directories that systemd makes for a service and names in its environment (systemd.exec(5), RUNTIME_DIRECTORY). */
const directories = {
  Runtime: '/run',
  State: '/var/lib',
  Cache: '/var/cache',
  Logs: '/var/log',
  Configuration: '/etc',
}

/**
 * The environment of the unit's processes; the last value of a name counts. The order is: systemd's own variables,
 * Environment=, then the files. `login` has the service user's variables, such as HOME; `texts` has the contents of
 * `environmentFiles` in order, '' for a missing one.
 */
export function variablesOf(
  unit: Unit,
  login: Readonly<Record<string, string>>,
  texts: readonly string[],
): ReadonlyMap<string, Secret> {
  const { specifiers } = unit.surroundings
  const made = Object.entries(directories).flatMap(([name, below]) => {
    const dirs = unitList(unit, 'Service', `${name}Directory`).flatMap((line) => line.split(/\s+/))
    const paths = dirs.map((dir) => `${below}/${withSpecifiers(dir.split(':')[0] ?? '', specifiers)}`)
    return paths.length === 0 ? [] : [[`${name.toUpperCase()}_DIRECTORY`, paths.join(':')] as const]
  })
  const assigned = unitList(unit, 'Service', 'Environment').flatMap((line) =>
    execWords(line).flatMap((word) => {
      const text = environmentValue({ ...word, value: withSpecifiers(word.value, specifiers) })
      const at = text.indexOf('=')
      // systemd drops a name with any other character, such as a dot.
      return /^[A-Za-z_]\w*=/.test(text) ? [[text.slice(0, at), text.slice(at + 1)] as const] : []
    }),
  )
  const all = new Map([...Object.entries(login), ...made, ...assigned, ...texts.flatMap(readEnvironmentFile)])
  for (const unset of unitList(unit, 'Service', 'UnsetEnvironment').flatMap(execWords).map(plainValue)) {
    const [name = ''] = unset.split('=')
    if (unset === name || unset === `${name}=${all.get(name)}`) all.delete(name)
  }
  return new Map([...all].map(([name, value]) => [name, new Secret(value)]))
}
