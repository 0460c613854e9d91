import { unitOnTrial } from '../../../cluster/member/trial/future-unit.ts'
import { tryKept } from '../../../cluster/member/trial/smoke.ts'
import type { UnitTrial } from '../../../step/facts.ts'
import { onEach } from '../../../step/run-command.ts'
import type { MigrationContext } from '../facts.ts'

/** Hosts change while a gate waits, so an older trial is repeated before the chain stops. */
const triedFreshMs = 10 * 60_000

/**
 * Makes sure that every member's present unit was tried recently. Any other unit is tried again on its Raft directory.
 * Throws the reason of the first that does not start, while the chain runs.
 */
export async function keepTried(context: MigrationContext): Promise<UnitTrial> {
  const last = context.facts.weighCutover?.tried ?? context.facts.smoke?.tried
  const nowMs = context.now()
  const isFresh = last !== undefined && nowMs - Date.parse(last.at) <= triedFreshMs
  const units = await onEach(context.nodes, async (host) => (await unitOnTrial(context, host)).digest)
  const changed = context.nodes.filter(({ spec }) => !isFresh || last.units[spec.name] !== units[spec.name])
  if (isFresh && changed.length === 0) return last
  const names = changed.map(({ spec }) => spec.name).join(', ')
  context.tell(`testing the units of ${names} once more; the chain still runs`, 'detail')
  await onEach(changed, (host) => tryKept(context, host))
  return { at: isFresh ? last.at : new Date(nowMs).toISOString(), units }
}
