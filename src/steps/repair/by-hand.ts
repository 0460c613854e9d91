import { blocked } from '../../base/errors.ts'
import type { Host } from '../shared/step.ts'
import { clientPlace } from './client-aside.ts'
import type { Diagnosis } from './facts.ts'

/**
 * Throws with the commands to type when the runbook lacks the client's unit or directory, because evha can then neither
 * start the client nor replace its data.
 */
export function refuseUnhealable({ spec }: Host, { says, client }: Diagnosis): void {
  const { name, unit, execution } = spec
  const own = execution?.unit ?? 'CLIENT.service'
  const dir = execution?.dataDir ?? 'DATADIR'
  if (client === 'start' && execution?.unit === undefined)
    throw blocked(
      `${name}: ${says}; the runbook does not say how to start it`,
      `on ${name}: systemctl start ${own}; then type the command again. With execution.unit in the runbook evha starts it`,
    )
  if (client === 'fromStart' && clientPlace(spec) === null)
    throw blocked(
      `${name}: ${says}; the runbook does not say how to stop it and where its data is`,
      `on ${name}: systemctl stop ${unit} ${own}; mv ${dir} ${dir}.old; initialize it as at first, with the chain's genesis file; systemctl start ${own}; then type the command again. With execution.unit and execution.dataDir in the runbook evha does this`,
    )
}
