import { advice, cited } from '../../base/advice.ts'
import { EvhaError } from '../../base/errors.ts'
import { prove } from '../../machine/proof/prove.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { Procedure } from '../procedure.ts'

/**
 * Before a run on hosts that are not marked `staging: true`, searches the machine once more for a cluster of this size.
 * Throws EvhaError 'blocked' with the first unsafe path, before evha connects to any host.
 */
export function refuseUnproved(
  { proof }: Pick<Procedure, 'proof'>,
  runbook: Pick<LoadedRunbook, 'staging' | 'nodes'>,
  search = prove,
): void {
  if (runbook.staging) return
  const { machines } = search([proof], [runbook.nodes.length])
  const [finding] = machines.flatMap((machine) => machine.findings)
  if (finding === undefined) return
  throw new EvhaError({
    kind: 'blocked',
    message: `this version of evha is not safe: ${finding.says}`,
    changedAnything: 'no',
    retryable: false,
    hint: advice`${cited('prove')} shows the unsafe path; install another version of evha`,
  })
}
