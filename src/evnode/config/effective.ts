import { resolve } from 'node:path'
import { fileNames } from '../home.ts'
import { settingVariables } from '../unit/environment.ts'
import { type Unit, unitValue } from '../unit/file.ts'
import { flagOverrides, nodeCommand } from '../unit/node-command.ts'
import { variable } from '../unit/surroundings.ts'
import { type FlagValues, type NodeConfig, readConfig } from './config.ts'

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

/**
 * The file of the node's key: `signer_path` names its directory or the file, relative to the working directory of the
 * unit (pkg/signer/factory.go).
 */
export function signerFile(node: StartedNode): string {
  const { signerPath } = effectiveConfig(node)
  const written = unitValue(node.unit, 'Service', 'WorkingDirectory')?.replace(/^-/, '') ?? '/'
  const directory = signerPath.replace(new RegExp(`${fileNames.signer.replace('.', '\\.')}$`), '')
  const workingDirectory = written === '~' ? variable(node.unit, 'HOME') : written
  return resolve('/', workingDirectory, directory, fileNames.signer)
}
