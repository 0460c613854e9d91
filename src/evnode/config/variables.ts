// From v1.5.2 on a variable PROGRAM_KEY sets a setting: it overrides evnode.yaml, and a flag overrides it. Older builds
// refuse to start with one (node.md: Environment).

import { blocked } from '../../base/errors.ts'
import { settings } from './settings.ts'

const keysByName = new Map([...settings.keys()].map((key) => [key.toUpperCase(), key]))

/** Whether a variable sets a setting of some program. */
export const maySetSetting = (name: string): boolean =>
  [...keysByName.keys()].some((upper) => name.endsWith(`_${upper}`))

/** The rest of a variable's name after that of `program`, which is the path of the binary with its links resolved. */
export function afterProgram(name: string, program: string): string | undefined {
  const prefix = `${program.slice(program.lastIndexOf('/') + 1)}_`
  return name.startsWith(prefix) ? name.slice(prefix.length) : undefined
}

/** The setting that a variable sets for this program; undefined for any other variable. */
export const keyOfVariable = (name: string, program: string): string | undefined =>
  keysByName.get(afterProgram(name, program) ?? '')

/** The flag that means the same as a variable. The flags of the EVM application have dashes where it has underscores. */
export function flagOfVariable(name: string, program: string): string | undefined {
  const [key, rest = ''] = [keyOfVariable(name, program), afterProgram(name, program)]
  if (key !== undefined) return `evnode.${key}`
  return /^EVM\.[A-Z_]+$/.test(rest) ? rest.toLowerCase().replaceAll('_', '-') : undefined
}

/**
 * A process's arguments with the settings of its environment as flags, because a unit can hold no variable with a dot in
 * its name. `entries` are `NAME=VALUE`. Throws EvhaError (blocked) for a variable that cannot become a flag.
 */
export function withVariablesAsFlags(
  argv: readonly string[],
  program: string,
  entries: readonly string[],
): string[] {
  const given = argv.map((word) => word.replace(/^--rollkit\./, '--evnode.').split('=')[0])
  const flags = entries.flatMap((entry) => {
    // The node ignores an empty variable.
    const [, name = '', value] = /^([^=]+)=(.+)$/s.exec(entry) ?? []
    const flag = flagOfVariable(name, program)
    if (flag === undefined && /^[A-Z\d_]+\.[A-Z\d_.]+$/.test(afterProgram(name, program) ?? ''))
      throw refused(name, 'evha does not know that setting')
    if (flag === undefined || given.includes(`--${flag}`)) return []
    if (settings.get(keyOfVariable(name, program) ?? '')?.is === 'secret' || flag === 'evm.jwt-secret')
      throw refused(name, 'as a flag that secret would show in the list of processes')
    return `--${flag}=${value}`
  })
  return [...argv, ...flags]
}

const refused = (name: string, why: string) =>
  blocked(
    `the node's environment sets ${name}, which a unit cannot hold, and ${why}`,
    `write its value into the node's evnode.yaml, take ${name} out of its environment, and restart it once when a short downtime is acceptable`,
  )
