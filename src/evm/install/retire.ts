import { type Command, changes, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { clientFiles } from './plan.ts'

/** For a host that has left for good. Does nothing to a client that the operator has installed. */
export function retireClient(spec: NodeSpec): Command {
  const { mark, jwt } = clientFiles(spec)
  return changes(
    'end the execution client that evha has installed, and remove its JWT secret',
    sh('retire-client.sh', { mark, units: spec.paths.units, copy: jwt }),
    { timeoutMs: 300_000 },
  )
}
