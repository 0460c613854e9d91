// What environment variables do to a node's settings (node.md: Environment).
import { configDocument } from '../../src/evnode/config/text.ts'
import type { StandinEnvironment } from './environment.ts'
import { NodeFailure, textOf } from './failure.ts'
import { type FlagSpec, flagSpecs } from './flag-specs.ts'
import { checked, type Flags, flagsOf } from './flags.ts'

const sections = ['DA', 'NODE', 'RAFT', 'P2P', 'LOG', 'RPC', 'SIGNER', 'PRUNING', 'INSTRUMENTATION']

const keyOf = ({ name }: FlagSpec) => name.replace(/^evnode\./, '')
const isSetting = (spec: FlagSpec) => keyOf(spec) !== spec.name
const refusal = (why: string) => new NodeFailure(`failed to load node config: bindFlags failed: ${why}`)

/**
 * Adds a flag for each variable `PROGRAM_KEY` that no given flag overrides. An older release passes a setting on to a
 * flag that does not exist, also without the program's name. Throws NodeFailure.
 */
export function withVariables(flags: Flags, command: string, environment: StandinEnvironment): Flags {
  const { app, release, variables } = environment
  const applies = release.has('settingsFromEnvironment')
  const ofStart = applies ? flagSpecs('start', environment).filter(isSetting) : []
  const given = new Map(flags.given)
  for (const spec of [...flagSpecs(command, environment), ...ofStart]) {
    const key = keyOf(spec).toUpperCase().replaceAll('-', '_')
    const value = variables[`${app}_${key}`] || (!applies && isSetting(spec) && variables[key])
    // The node has chosen its home before it reads a variable.
    if (!value || given.has(spec.name) || spec.name === 'home') continue
    if (!applies && isSetting(spec)) throw refusal(`no such flag -${keyOf(spec)}`)
    try {
      given.set(spec.name, checked(spec, value))
    } catch (thrown) {
      throw refusal(textOf(thrown))
    }
  }
  return flagsOf(given, flags.help)
}

/** evnode.yaml as an older release reads it: a variable with the name of a section hides the whole section. */
export function seenThrough({ release, variables }: StandinEnvironment, yaml: string): string {
  const hidden = sections.filter((section) => section in variables)
  if (hidden.length === 0 || release.has('settingsFromEnvironment')) return yaml
  const document = configDocument(yaml)
  for (const section of hidden) document.delete(section.toLowerCase())
  return document.toString()
}
