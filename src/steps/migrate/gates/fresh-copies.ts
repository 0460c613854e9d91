import { askStore, whyNot } from '../../../chain/offline-height.ts'
import { manyTables, openingMsPerTable } from '../../../evnode/store/store.ts'
import { onEach } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import { fact } from '../../../step-kit/step.ts'
import type { Opening } from '../../../step-kit/window-figures.ts'
import type { LastPass, MigrationContext, MigrationFacts } from '../facts.ts'
import { catchUp, invocationOf } from '../seed/passes.ts'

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
  context.tell('copying the latest changes once more; the chain runs', 'detail')
  const pass = await catchUp(context)
  if (!isToOpen(pass)) return { pass, ...kept }
  const opened = await openCopies(context, pass.tables ?? 0)
  return { pass: await catchUp(context), opening: opened }
}

/** The newest pass over the peers: the one of an earlier showing of the gate, or the last one of the seeding. */
export function lastPassOf({ facts }: MigrationContext): LastPass {
  const seeded = fact({ facts }, 'seedData')
  const gateEvidence = facts.weighCutover?.pass
  return gateEvidence !== undefined && Date.parse(gateEvidence.at) > Date.parse(seeded.at)
    ? gateEvidence
    : seeded
}

/** The first opening reads the index of each table from the disk. */
const openingMaxMs = 600_000

/**
 * Has the node's own program open and close the copy on each peer while the chain runs. That brings the indexes of the
 * tables into the peer's memory, and shows what the same will cost the window. A pass must have ended right before,
 * because a database deletes the tables that a half-copied MANIFEST lacks. Another must follow, because opening rewrites files.
 */
async function openCopies(context: MigrationContext, tables: number): Promise<Opening> {
  context.tell(
    `opening the ${tables} tables of each copy, to see how long the node takes; the chain runs`,
    'detail',
  )
  const took = await onEach(context.peers, (peer) => timeOpening(context, peer))
  const measured = Object.values(took).flatMap((ms) => ms ?? [])
  const at = new Date(context.now()).toISOString()
  if (measured.length > 0) return { at, tables, ms: Math.max(...measured), source: 'measured here' }
  return { at, tables, ms: Math.round(tables * openingMsPerTable), source: 'default' }
}

/** The quicker of two openings is like that of the window: it did not wait for the disk. Null if the copy does not open. */
async function timeOpening(context: MigrationContext, peer: Host): Promise<number | null> {
  const startedMs = context.now()
  const first = await askStore(context, peer, openingMaxMs)
  const againMs = context.now()
  const read = first.kind === 'height' ? await askStore(context, peer, openingMaxMs) : first
  if (read.kind === 'height') return Math.min(againMs - startedMs, context.now() - againMs)
  context.tell(
    `${peer.spec.name}: its copy did not open (${whyNot(read)}); that happens if the sequencer wrote during the pass, so evha goes on without this figure`,
  )
  return null
}
