import { advice, cited } from '../base/advice.ts'
import { usage } from '../base/errors.ts'
import type { LoadedRunbook } from '../runbook/load.ts'
import type { Procedure } from './procedure.ts'

/**
 * A runbook is either for a running chain or for a new one. Throws EvhaError 'usage' when it does not fit the
 * procedure.
 */
export function refuseOtherKind(
  { worksOn }: Pick<Procedure, 'worksOn'>,
  { path, newChain, source }: Pick<LoadedRunbook, 'path' | 'newChain' | 'source'>,
): void {
  if (worksOn === 'nothing' && newChain === null)
    throw usage(
      `${path} is for an existing chain: its source is ${source.name}`,
      advice`${cited('init', { new: true })} writes a runbook for a new chain; ${cited('migrate')} migrates an existing chain to a cluster`,
    )
  if (worksOn === 'single' && newChain !== null)
    throw usage(
      `${path} is for a new chain: it has newChain, and no source to migrate from`,
      advice`${cited('bootstrap')} starts the new chain; for an existing chain write \`source\` instead of \`newChain\``,
    )
}
