import { resolve } from 'node:path'
import { evmDatabase } from '../execution.ts'
import { fileNames } from '../home.ts'
import { settingVariables } from '../unit/environment.ts'
import { type Unit, unitValue } from '../unit/file.ts'
import { flagOverrides, nodeCommand } from '../unit/node-command.ts'
import { variable } from '../unit/surroundings.ts'
import { type FlagValues, type NodeConfig, readConfig } from './config.ts'
import { syncedWrites } from './database.ts'
import { type ConfigChanges, configValues, givenText } from './text.ts'
import { afterProgram } from './variables.ts'

/** A node with the unit that starts it. */
export interface StartedNode {
  readonly unit: Unit
  /** The text of its evnode.yaml. */
  readonly configText: string
}

/**
 * The real configuration of a node: its flags, with the values that systemd fills in, override its variables, those
 * its evnode.yaml, and that the defaults. All code that needs a node's setting calls this. Throws EvhaError when unit or
 * file is unclear.
 */
export function effectiveConfig({ unit, configText }: StartedNode): NodeConfig {
  return readConfig(configText, unitOverrides(unit))
}

/** The settings that a unit's flags and variables set. evnode.yaml has no effect on them. */
export const unitOverrides = (unit: Unit): FlagValues => ({
  ...Object.fromEntries(settingVariables(unit).map(({ key, value }) => [key, value])),
  ...flagOverrides(nodeCommand(unit)),
})

/** What evha adds to an evnode.yaml that it writes for a single sequencer. The test application's second database would ignore it. */
export const forSingleSequencer = (place: { readonly db: string }, node: StartedNode): ConfigChanges =>
  place.db === evmDatabase ? syncedWrites(effectiveConfig(node), unitOverrides(node.unit)) : {}

/**
 * The file of the node's key: `signer_path` names its directory or the file, relative to the working directory of the
 * unit (pkg/signer/factory.go).
 */
export function signerFile(node: StartedNode): string {
  const { signerPath } = effectiveConfig(node)
  const directory = signerPath.replace(new RegExp(`${fileNames.signer.replace('.', '\\.')}$`), '')
  return resolve('/', workingDirectory(node.unit), directory, fileNames.signer)
}

export function workingDirectory(unit: Unit): string {
  const written = unitValue(unit, 'Service', 'WorkingDirectory')?.replace(/^-/, '') ?? '/'
  return written === '~' ? variable(unit, 'HOME') : written
}

/** Every setting that the node is given, by dotted key, also those that evha does not know. Some are secrets. */
export function settingValues({ unit, configText }: StartedNode): ReadonlyMap<string, string> {
  const given = Object.entries(unitOverrides(unit)).map(
    ([key, value]) => [key, givenText(key, value)] as const,
  )
  const { variables = [], program = nodeCommand(unit).binary } = unit.surroundings
  const ofVariables = [...variables].flatMap(([name, value]) => {
    const key = afterProgram(name, program)?.toLowerCase()
    return key === undefined || value.reveal().length === 0 ? [] : [[key, givenText(key, value)] as const]
  })
  return new Map([...configValues(configText), ...ofVariables, ...given])
}
