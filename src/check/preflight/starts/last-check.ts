import { advice, thenResume } from '../../../base/advice.ts'
import { needsFallback } from '../../../base/errors.ts'
import { fitClient } from '../../../evm/fit-client.ts'
import { backFlag } from '../../../host/client/process.ts'
import type { GateEvidence, RankedStores } from '../../../step-kit/facts.ts'
import { stuck } from '../../../step-kit/run-command.ts'
import type { ClientContext, Host } from '../../../step-kit/step.ts'
import { changedSinceTrial } from './changes.ts'

/**
 * For the last moment at which the stopped cluster can still return. Makes the client of the future single sequencer fit, and throws
 * when that node could not start. `mayReturn`: the run then starts the cluster again.
 */
export async function prepareToGoAlone(
  context: ClientContext,
  host: Host,
  { heights, target }: Pick<RankedStores, 'heights' | 'target'>,
  mayReturn: boolean,
): Promise<void> {
  const { name } = host.spec
  const [changed, unfit] = await Promise.all([
    // Only a file without a copy can still differ. Without a cluster to return to, the start itself shows whether it works.
    mayReturn ? changedSinceTrial(context, [host]) : '',
    fitClient(context, host, { own: heights[name], target }),
  ])
  const why = changed === '' ? unfit?.why : changed
  if (why === undefined) return
  const cure =
    changed === '' ? `see that the execution client of ${name} runs, with ${backFlag}` : 'check that file'
  if (!mayReturn) throw stuck(why, advice`${cure}; ${thenResume}`)
  throw needsFallback(
    `${why}. The single sequencer may not start, so evha returns to the cluster`,
    `${cure}; then type the command again`,
  )
}

/** True when the gate has shown that the cluster can start again. */
export const hasFallback = (gate: GateEvidence | undefined): boolean =>
  gate?.starts?.obstacles.fallback.length === 0
