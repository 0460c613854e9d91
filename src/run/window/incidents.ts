// What happened to the chain beside a run's own steps: stalls, and restarts of its nodes. It is read afterwards from the
// blocks and from systemd, so it also covers the time in which no evha ran.
import { duration } from '../../base/time-words.ts'
import { readBlock } from '../../chain/blocks.ts'
import { type BlockPace, findGaps } from '../../chain/gaps.ts'
import { highestHead, type MemberStatus, probeWithin } from '../../cluster/members.ts'
import type { Entry, JournalRecord } from '../../journal/record.ts'
import { orNull } from '../../step-kit/run-command.ts'
import type { SingleContext } from '../../step-kit/step.ts'
import type { Downtime } from '../../step-kit/window-figures.ts'
import type { Report } from '../api.ts'
import { standstillsIn } from '../state/downtimes.ts'

/** A node's process, as last seen running. */
interface Process {
  readonly invocation: string
  /** systemd's count, which a start by hand sets to 0. */
  readonly restarts: number
  readonly isSingle: boolean
}

/** One inspection, as the journal keeps it. The incidents are those since the one before. */
interface Inspection {
  readonly height: number | null
  readonly processes: Readonly<Record<string, Process>>
  readonly stalls: readonly Downtime[]
  readonly unread: number
  readonly restarts: Readonly<Record<string, number>>
}

const noteText = 'the chain since the last inspection'
/** A lost host holds up neither a gate nor the last lines for longer. */
const answersWithinMs = 4_000

const inspectionsIn = (records: readonly JournalRecord[]): Inspection[] =>
  records.flatMap((record) =>
    record.type === 'note' && record.text === noteText ? [record.data as Inspection] : [],
  )

export const hasInspected = (records: readonly JournalRecord[]): boolean => inspectionsIn(records).length > 0

/** The note for the journal; null before the run knows its chain. Reads only. */
export async function inspectIncidents(
  context: SingleContext,
  records: readonly JournalRecord[],
): Promise<Entry | null> {
  const chain: (BlockPace & { readonly head?: number }) | undefined = context.facts.check
  if (chain === undefined) return null
  const before = inspectionsIn(records).at(-1)
  const seen = await Promise.all(context.nodes.map((host) => probeWithin(context, host, answersWithinMs)))
  const readers = seen
    .filter(({ height }) => (height ?? 0) > 0)
    .sort((a, b) => (b.height ?? 0) - (a.height ?? 0))
  const head = readers.length === 0 ? null : highestHead(readers)
  const from = before === undefined ? (chain.head ?? head) : (before.height ?? head)
  const timeOf = async (height: number) => {
    for (const { host } of readers) {
      const block = await orNull(context, () => readBlock(context, host, height))
      if (block !== null) return block.timeMs
    }
    return null
  }
  // The first block has the time of the genesis.
  const gaps =
    from === null || head === null
      ? { stalls: [], unread: 0 }
      : await findGaps(timeOf, Math.max(2, from), head, chain)
  const data: Inspection = { height: head ?? from, ...gaps, ...restartsSince(before?.processes, seen) }
  return { type: 'note', text: noteText, data }
}

/** The first inspection has nothing to compare with. A node that becomes a member, or single again, is not restarted by that. */
export function restartsSince(
  before: Inspection['processes'] | undefined,
  seen: readonly MemberStatus[],
): Pick<Inspection, 'processes' | 'restarts'> {
  const processes = { ...before }
  const restarts: Record<string, number> = {}
  for (const { host, unit, reason } of seen) {
    if (unit === null || (unit.active !== 'active' && unit.sub !== 'auto-restart')) continue
    const { name } = host.spec
    const old = before?.[name]
    const isSingle = reason === null || reason === 'noRaft' ? reason === 'noRaft' : (old?.isSingle ?? false)
    processes[name] = { invocation: unit.invocation, restarts: unit.restarts, isSingle }
    if (before === undefined || old?.invocation === unit.invocation) continue
    const isSame = old?.isSingle === isSingle
    const count = !isSame
      ? unit.restarts
      : unit.restarts > old.restarts
        ? unit.restarts - old.restarts
        : unit.restarts + 1
    if (count > 0) restarts[name] = count
  }
  return { processes, restarts }
}

export type Incidents = Pick<Report, 'stalls' | 'blocksUnread' | 'restarts'>

/** All that a run has noted, without the downtimes of its own steps. Empty for a journal of an earlier release. */
export function incidentsIn(records: readonly JournalRecord[]): Incidents {
  const all = inspectionsIn(records)
  if (all.length === 0) return {}
  const own = standstillsIn(records).map(({ lastHeight }) => lastHeight)
  const restarts = new Map<string, number>()
  for (const [node, times] of all.flatMap((one) => Object.entries(one.restarts)))
    restarts.set(node, times + (restarts.get(node) ?? 0))
  return {
    stalls: all
      .flatMap(({ stalls }) => stalls)
      .filter(({ lastHeight }) => !own.includes(lastHeight))
      .map(({ lastHeight, lastBlockTimeMs, firstBlockTimeMs }) => ({
        lastHeight,
        lastBlockAt: new Date(lastBlockTimeMs).toISOString(),
        durationMs: firstBlockTimeMs - lastBlockTimeMs,
      })),
    blocksUnread: all.reduce((sum, { unread }) => sum + unread, 0),
    restarts: [...restarts].map(([node, times]) => ({ node, times })),
  }
}

const stallsShown = 10

/** Label and value, the same at a gate, in the last lines and in the report. */
export function incidentRows({
  stalls = [],
  blocksUnread = 0,
  restarts = [],
}: Incidents): [string, string][] {
  const longest = stalls.toSorted((a, b) => b.durationMs - a.durationMs).slice(0, stallsShown)
  const each = stalls
    .filter((one) => longest.includes(one))
    .map(({ durationMs, lastHeight }) => `${duration(durationMs)} after block ${lastHeight}`)
  const more = stalls.length > stallsShown ? `, and ${stalls.length - stallsShown} shorter ones` : ''
  const totalMs = stalls.reduce((sum, { durationMs }) => sum + durationMs, 0)
  const rows: [string, string][] = [
    [
      'stalls',
      stalls.length === 0
        ? ''
        : `${stalls.length === 1 ? '' : `${duration(totalMs)} in all: `}no block for ${each.join(', ')}${more}`,
    ],
    ['not searched', blocksUnread === 0 ? '' : `${blocksUnread} blocks may hide further stalls`],
    [
      'restarts',
      restarts.map(({ node, times }) => `${node} ${times === 1 ? 'once' : `${times} times`}`).join(', '),
    ],
  ]
  return rows.filter(([, says]) => says !== '')
}
