import { advice, thenResume } from '../../../base/advice.ts'
import { namespaceKeys } from '../../../evnode/da-namespace.ts'
import { readLogLine } from '../../../evnode/log/line.ts'
import { namespacesIn } from '../../../evnode/rpc/answers.ts'
import { logOf } from '../../../host/systemd/systemd.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import { runOk, stuck } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import { type TrialContext, trialUnit } from './trial.ts'

/**
 * Compares the namespaces that the node on trial has logged with those of the live sequencer. Both come from the node
 * itself, so this holds however evha has read or written a file. Throws when they differ; false when one is unknown.
 */
export async function proveNamespaces(context: TrialContext, host: Host): Promise<boolean> {
  if (context.continuesSource !== true || context.dryRun) return true
  const { source } = context
  const { invocation } = await unitStateOn(context, host, trialUnit(host.spec, 'smoke'))
  const [live, log] = await Promise.all([
    context.rpc(source).namespace(),
    invocation === '' ? '' : runOk(context, host, logOf(invocation)),
  ])
  const line = log
    .split('\n')
    .map(readLogLine)
    .find(({ message }) => message === 'namespaces')
  const tried = namespacesIn(line?.fields ?? {})
  if (live.kind !== 'ok' || tried === undefined) return false
  const other = (['header', 'data'] as const).find((part) => tried[part] !== live.value[part])
  if (other === undefined) return true
  const key = namespaceKeys[other]
  throw stuck(
    `${host.spec.name}: as a member it would publish to another DA namespace than the live sequencer: its ${key} gives 0x${tried[other]}, and the chain uses 0x${live.value[other]}`,
    advice`the chain keeps running. On ${source.spec.name} give ${key} the value with which the sequencer was started, in evnode.yaml, its flags or its environment; ${thenResume}`,
  )
}
