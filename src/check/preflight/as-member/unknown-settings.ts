import { resolve } from 'node:path'
import { type StartedNode, settingValues } from '../../../evnode/config/effective.ts'
import type { Described } from '../../../evnode/config/settings.ts'
import { isDefault, undescribed } from '../../../evnode/config/unknown.ts'
import { defaultsOf } from '../../../host/binary.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { blocks, type Finding } from '../../../step-kit/finding.ts'
import type { CommonContext, Host } from '../../../step-kit/step.ts'

/** Blocks a migration that would copy a setting to the other hosts without knowing what it is. */
export async function unknownSettings(
  context: CommonContext,
  host: Host,
  node: StartedNode,
): Promise<Finding[]> {
  const { name, binary, settings: described } = host.spec
  const values = settingValues(node)
  const unknown = undescribed(values, described)
  if (unknown.length === 0) return []
  const defaults = await defaultsOf(context, host, binary)
  const keys = unknown.filter((key) => !isDefault(values.get(key) ?? '', defaults.get(key)))
  if (keys.length === 0) return []
  const guessed = await Promise.all(
    keys.map(async (key) => [key, await likeliestKind(context, host, values.get(key) ?? '')] as const),
  )
  const entries = [...Object.entries(described ?? {}), ...guessed].map(
    ([key, kind]) => `${/^[\w.]+$/.test(key) ? key : JSON.stringify(key)}: ${kind}`,
  )
  return [
    blocks('setting-unknown', name, {
      what: `evha does not know what ${keys.join(', ')} ${keys.length === 1 ? 'is' : 'are'}`,
      why: 'a member would lack a file that such a setting names, or would use an address of the sequencer',
      cure: `say what each is: plain, secret, endpoint, path (evha copies it to the members) or ownAddress (each member gets its own). Check these guesses, and write into the runbook: settings: { ${entries.join(', ')} }`,
      evidence: `${keys.length === 1 ? 'its value is' : 'their values are'} not the default, by the help and the \`init\` of ${binary}`,
    }),
  ]
}

/** A secret is the safe guess: it is copied, and never printed. */
async function likeliestKind(context: CommonContext, host: Host, value: string): Promise<Described[string]> {
  const { address, home } = host.spec
  if (value.split(/[^\w.]+/).includes(address) || value.includes(`[${address}]`)) return 'ownAddress'
  // Only a value that is surely no secret may go into a command.
  const isPath = /^\.{0,2}(\/[\w.-]{1,40}){2,}\/?$/.test(value)
  return isPath && (await fileExists(context, host, resolve(home, value))) ? 'path' : 'secret'
}
