import { askStore, whyNot } from '../../../chain/offline-height.ts'
import { openingMsPerTable } from '../../../evnode/store/store.ts'
import { onEach } from '../../../step/run-command.ts'
import type { Host } from '../../../step/step.ts'
import type { Opening } from '../../../step/window-figures.ts'
import type { MigrationContext } from '../facts.ts'

/** The first opening reads the index of each table from the disk. */
const openingMaxMs = 600_000

/**
 * Has the node's own program open and close the copy on each peer while the chain runs. That brings the indexes of the
 * tables into the peer's memory, and shows what the same will cost the window. A pass must have ended right before,
 * because a database deletes the tables that a half-copied MANIFEST lacks. Another must follow, because opening rewrites files.
 */
export async function openCopies(context: MigrationContext, tables: number): Promise<Opening> {
  context.tell(`opening the ${tables} tables of each copy, to see how long the node takes; the chain runs`)
  const took = await onEach(context.peers, (peer) => openingMs(context, peer))
  const measured = Object.values(took).flatMap((ms) => ms ?? [])
  const at = new Date(context.now()).toISOString()
  if (measured.length > 0) return { at, tables, ms: Math.max(...measured), source: 'measured here' }
  return { at, tables, ms: Math.round(tables * openingMsPerTable), source: 'default' }
}

/** The quicker of two openings is like that of the window: it did not wait for the disk. Null if the copy does not open. */
async function openingMs(context: MigrationContext, peer: Host): Promise<number | null> {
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
