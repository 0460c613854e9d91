// Up to 0.7.0 a migration took a namespace without quotes for a number, and gave the members another one.

import { reads, script } from '../../base/command.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { type ConfigFile, readConfigFile } from '../../evnode/config/document.ts'
import { namespaceKeys } from '../../evnode/da-namespace.ts'
import { kept } from '../../host/systemd/unit-files.ts'
import { type Finding, warns } from '../../step-kit/finding.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

const asNumber = (text: string) => (text === '' ? Number.NaN : Number(text.replace(/^\+Inf$/, 'Infinity')))

/** The namespaces that such a migration may have made: a number, or the name of an alias. Digits too large for a float are text. */
const suspects = (config: NodeConfig) =>
  Object.entries({
    [namespaceKeys.header]: config.daNamespace,
    [namespaceKeys.data]: config.daDataNamespace,
    [namespaceKeys.forced]: config.forcedInclusionNamespace,
  }).filter(([, value]) => Number.isFinite(asNumber(value)) || value === '+Inf' || value.startsWith('*'))

/** Compares a member's namespaces with the single sequencer's evnode.yaml, which its host keeps. */
export async function changedNamespaces(
  context: CommonContext,
  host: Host,
  config: NodeConfig,
): Promise<Finding[]> {
  const { spec } = host
  const found = suspects(config)
  if (found.length === 0) return []
  const path = kept(spec).config
  const read = reads(`read ${path}`, script('if [ -f "$1" ]; then cat -- "$1"; fi', path), {
    sensitive: true,
  })
  const text = await runOk(context, host, read)
  const old = await orNull(context, async () => readConfigFile(text))
  return found.flatMap(([key, value]) => {
    const was = earlierValue(old, key, value)
    if (was === undefined) return []
    return warns('namespace-changed', spec.name, {
      what: `the migration has changed ${key}${was === null ? '' : ` from ${JSON.stringify(was)}`} to ${JSON.stringify(value)}`,
      why: 'the cluster uses another DA namespace than the single sequencer did, so nodes with the old one find no new blocks on DA',
      cure: `write ${key}: ${JSON.stringify(value)}, with the quotes, into the evnode.yaml of each full node that has passed the migration's height${was === null ? '' : `, and then into ${path}`}`,
      evidence: was === null ? 'no other cause of that value is known' : `${path} has the old value`,
    })
  })
}

/** The value that the migration has changed; null when no file has it; undefined when there was no such change. */
function earlierValue(old: ConfigFile | null, key: string, value: string): string | null | undefined {
  const was = old?.values.get(key)
  if (was === undefined) return asNumber(value) === Number.POSITIVE_INFINITY ? null : undefined
  const isMadeOfIt = value.startsWith('*') || asNumber(was.source) === asNumber(value)
  return was.value !== value && isMadeOfIt ? was.value : undefined
}
