import { EvhaError } from '../../base/errors.ts'
import { offlineHeight } from '../../chain/offline-height.ts'
import { raftLogName } from '../../evnode/store/raft-heights.ts'
import { highestInRaftLogOf } from '../../host/raft-heights.ts'
import type { MemberFacts } from '../../host/service-user.ts'
import { eventsOfUnit } from '../../host/systemd/log.ts'
import type { RankedStores } from '../../step-kit/facts.ts'
import type { CommonContext, Host, NodesContext, StepContext } from '../../step-kit/step.ts'
import type { Unseen } from './unseen.ts'

/** The ranked stores, and the sources that could not be read. */
export interface Ranked {
  /** The store from which the chain continues; null when none can be read. */
  readonly ranked: RankedStores | null
  readonly unseen: readonly Unseen[]
  /** The highest block that some source names and no store has. */
  readonly above: Signed | null
}

export interface Signed {
  readonly height: number
  readonly by: string
}

/** The answers of one stopped node; null for anything unreadable. */
export interface NodeAnswers {
  readonly host: Host
  readonly store: number | null
  /** Why the store does not report its height. */
  readonly why: string
  readonly logged: Logged | null
  readonly raftLog: number | null
}

interface Logged {
  readonly highest: number
  /** The last block that this node made as the leader. */
  readonly produced: number
}

/** The heights that one node knows of. */
export const signedBy = ({ host: { spec }, store, logged, raftLog }: NodeAnswers): Signed[] => [
  { height: store ?? 0, by: `the store of ${spec.name}` },
  { height: logged?.highest ?? 0, by: `the log of ${spec.name}` },
  { height: raftLog ?? 0, by: `the Raft log of ${spec.name}` },
]

/**
 * Chooses among the highest stores: one that keeps finality, and the source's before another, because it needs no copy.
 * `readDa` names the former. Where that is unknown, the last leader's is the likeliest (keep-finality.ts).
 */
export function rankedBy(
  context: Pick<NodesContext, 'source'>,
  answers: readonly NodeAnswers[],
  signed: readonly Signed[],
  unseen: readonly Unseen[],
  readDa: readonly string[] | null = [],
): Ranked {
  const heights = Object.fromEntries(
    answers.flatMap(({ host, store }) => (store === null ? [] : [[host.spec.name, store] as const])),
  )
  const highest = Math.max(...Object.values(heights))
  const holders = answers
    .filter(({ store }) => store === highest)
    .toSorted((a, b) => Number(b.host === context.source) - Number(a.host === context.source))
  const top = signed.reduce((most, one) => (one.height > most.height ? one : most))
  const source = holders.find(({ host }) => host === context.source)
  // If the node that made the last block was killed, it has the next one pending and makes it again
  // (node.md: Path of a block).
  const ledLast = holders.toSorted((a, b) => (b.logged?.produced ?? 0) - (a.logged?.produced ?? 0))[0]
  const best =
    top.height > highest || readDa === null
      ? ledLast
      : (holders.find(({ host }) => readDa.includes(host.spec.name)) ?? source ?? ledLast)
  if (best === undefined) return { ranked: null, unseen, above: null }
  const ranked = { heights, target: highest, best: best.host.spec.name }
  if (top.height <= highest) return { ranked, unseen, above: null }
  return { ranked, unseen: [...unseen, inNoStore(top, highest)], above: top }
}

const inNoStore = ({ height, by }: Signed, highest: number): Unseen => ({
  what: `block ${height} was signed, as ${by} says, but the highest store ends at ${highest}`,
  cure: 'bring back a host whose store has that block, if there is one',
})

export const storeUnread = ({ spec: { name } }: Host, why: string): Unseen => ({
  what: `the store of ${name} cannot be read (${why}), and may have a higher block than the others`,
  cure: `find out why the store of ${name} cannot be read`,
})

/**
 * A leader's block is in the Raft logs of a majority before it is in any store, so a quorum of these logs must be read.
 */
export function raftLogsUnread(
  { quorum }: Pick<NodesContext, 'quorum'>,
  answers: readonly NodeAnswers[],
): Unseen[] {
  if (answers.filter(({ raftLog }) => raftLog !== null).length >= quorum) return []
  const unread = answers.filter(({ raftLog }) => raftLog === null).map(({ host }) => host.spec.name)
  // Silent hosts have their own entry.
  if (unread.length === 0) return []
  return [
    {
      what: `the Raft logs of ${unread.join(', ')} are missing or cannot be read, and may have a higher block than the stores`,
      cure: `restore ${raftLogName} in the Raft directory on ${unread.join(', ')}`,
    },
  ]
}

export async function readStopped(
  context: StepContext<MemberFacts>,
  host: Host,
  isMember: boolean,
): Promise<NodeAnswers> {
  // A peer without proved content was never started. Its store may be incomplete, and contains nothing that was signed
  // there.
  const [store, logged, raftLog] = await Promise.all([
    isMember ? readable(context, () => offlineHeight(context, host)) : { value: null, why: '' },
    readable(context, () => lastLogged(context, host)),
    readable(context, () => highestInRaftLogOf(context, host)),
  ])
  return { host, store: store.value, why: store.why, logged: logged.value, raftLog: raftLog.value }
}

/** The value, or why it cannot be read; a host that does not answer at all stays an error. */
async function readable<T>(
  { signal }: CommonContext,
  read: () => Promise<T>,
): Promise<{ readonly value: T | null; readonly why: string }> {
  try {
    return { value: await read(), why: '' }
  } catch (thrown) {
    if (!(thrown instanceof EvhaError) || thrown.kind !== 'failed' || signal.aborted) throw thrown
    return { value: null, why: thrown.message }
  }
}

async function lastLogged(context: CommonContext, host: Host): Promise<Logged> {
  const events = await eventsOfUnit(context, host)
  const heights = (kind: 'produced' | 'syncing') =>
    events.flatMap((event) => (event.kind === kind ? [event.height] : []))
  const produced = Math.max(0, ...heights('produced'))
  return { highest: Math.max(produced, ...heights('syncing')), produced }
}
