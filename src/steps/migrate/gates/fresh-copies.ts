import { manyTables } from '../../../evnode/store/store.ts'
import { fact } from '../../../step/step.ts'
import { catchUp, invocationOf } from '../copy-data.ts'
import type { LastPass, MigrationContext, MigrationFacts } from '../facts.ts'
import { openCopies } from './open-copies.ts'

/** An older copy is updated before the gate is shown, because a gate may wait for days while the chain runs on. */
const copyFreshMs = 60_000
/** Later a host may have given the memory of the tables' indexes to something else. */
const openingFreshMs = 10 * 60_000

/** Does for the copies what can be done while the chain runs, unless it was done lately. */
export async function keepCopiesFresh(
  context: MigrationContext,
): Promise<Pick<MigrationFacts['weighCutover'], 'pass' | 'opening'>> {
  const ageMs = ({ at }: { readonly at: string }) => context.now() - Date.parse(at)
  const { opening } = context.facts.weighCutover ?? {}
  const wasOpened = opening !== undefined && ageMs(opening) <= openingFreshMs
  const kept = wasOpened ? { opening } : {}
  const isToOpen = ({ tables = 0 }: LastPass) => !wasOpened && tables >= manyTables
  const last = lastPassOf(context)
  // A restarted node has written into files that were equal.
  const isFresh = ageMs(last) <= copyFreshMs && last.invocation === (await invocationOf(context))
  if (isFresh && !isToOpen(last)) return { pass: last, ...kept }
  context.tell('copying the latest changes once more; the chain runs')
  const pass = await catchUp(context)
  if (!isToOpen(pass)) return { pass, ...kept }
  const opened = await openCopies(context, pass.tables ?? 0)
  return { pass: await catchUp(context), opening: opened }
}

/** The newest pass over the peers: the one of an earlier weighing, or the last one of the seeding. */
export function lastPassOf({ facts }: MigrationContext): LastPass {
  const seeded = fact({ facts }, 'seedData')
  const gateEvidence = facts.weighCutover?.pass
  return gateEvidence !== undefined && Date.parse(gateEvidence.at) > Date.parse(seeded.at)
    ? gateEvidence
    : seeded
}
