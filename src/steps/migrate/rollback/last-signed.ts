import { EvhaError } from '../../../base/errors.ts'
import { raftLogName } from '../../../evnode/store/raft-heights.ts'
import { offlineHeight } from '../../shared/chain/offline-height.ts'
import type { Facts } from '../../shared/facts.ts'
import { highestInRaftLogOf } from '../../shared/host/raft-heights.ts'
import { eventsOfUnit } from '../../shared/host/systemd/log.ts'
import type { Host, StepContext } from '../../shared/step.ts'
import { membersOf } from '../members.ts'
import { readDa } from './read-da.ts'
import { hostSilent, orSilent, type Unseen } from './unseen.ts'

/** The ranked stores, and the sources that could not be read. */
export interface Ranked {
  /** The stores from which the rollback continues; null when none can be read. */
  readonly ranked: Facts['rankStores'] | null
  readonly unseen: readonly Unseen[]
  /** The highest block that some source names and no store has. */
  readonly above: Signed | null
}

interface Signed {
  readonly height: number
  readonly by: string
}

/** The answers of one stopped node; null for anything unreadable. */
interface NodeAnswers {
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

/**
 * The highest height that may have been signed, by the stopped stores, the nodes' own logs, their Raft logs, DA and the
 * run's notes, and the store from which to continue. Silent sources are named.
 */
export async function rankSigned(context: StepContext, daPatienceMs?: number): Promise<Ranked> {
  const members = membersOf(context)
  const [told, da] = await Promise.all([
    Promise.all(context.nodes.map((host) => orSilent(() => tellOf(context, host, members.includes(host))))),
    readDa(context, context.facts.weighRollback?.da ?? null, daPatienceMs),
  ])
  const answers = told.filter((one) => one !== null)
  const { facts } = context
  const signed: Signed[] = [
    ...answers.flatMap(({ host, store, logged, raftLog }) => [
      { height: store ?? 0, by: `the store of ${host.spec.name}` },
      { height: logged?.highest ?? 0, by: `the log of ${host.spec.name}` },
      { height: raftLog ?? 0, by: `the Raft log of ${host.spec.name}` },
    ]),
    ...('what' in da ? [] : [{ height: da.highest, by: 'DA' }]),
    { height: facts.soak?.head ?? facts.verifyElection?.head ?? 0, by: 'this run' },
    { height: facts.stopSource?.height ?? 0, by: 'the stop of the sequencer' },
  ]
  const unseen = [
    ...context.nodes.flatMap(({ spec }, i) => (told[i] === null ? [hostSilent(spec.name)] : [])),
    ...answers.flatMap(({ host, store, why }) =>
      members.includes(host) && store === null ? [storeUnread(host, why)] : [],
    ),
    ...raftLogsUnread(context, answers),
    ...('what' in da ? [da] : []),
  ]
  return rankedBy(context, answers, signed, unseen)
}

function rankedBy(
  context: StepContext,
  answers: readonly NodeAnswers[],
  signed: readonly Signed[],
  unseen: readonly Unseen[],
): Ranked {
  const heights = Object.fromEntries(
    answers.flatMap(({ host, store }) => (store === null ? [] : [[host.spec.name, store] as const])),
  )
  const highest = Math.max(...Object.values(heights))
  const holders = answers.filter(({ store }) => store === highest)
  const top = signed.reduce((most, one) => (one.height > most.height ? one : most))
  const source = holders.find(({ host }) => host === context.source)
  // If the node that made the last block was killed, it has the next one pending and makes it again
  // (node.md: Path of a block).
  const ledLast = holders.toSorted((a, b) => (b.logged?.produced ?? 0) - (a.logged?.produced ?? 0))[0]
  const best = top.height > highest ? ledLast : (source ?? ledLast)
  if (best === undefined) return { ranked: null, unseen, above: null }
  const ranked = { heights, target: highest, best: best.host.spec.name }
  if (top.height <= highest) return { ranked, unseen, above: null }
  return { ranked, unseen: [...unseen, inNoStore(top, highest)], above: top }
}

const inNoStore = ({ height, by }: Signed, highest: number): Unseen => ({
  what: `block ${height} was signed, as ${by} says, but the highest store ends at ${highest}`,
  cure: 'bring back a host whose store has that block, if there is one',
})

const storeUnread = ({ spec: { name } }: Host, why: string): Unseen => ({
  what: `the store of ${name} cannot be read (${why}), and may have a higher block than the others`,
  cure: `find out why the store of ${name} cannot be read`,
})

/**
 * A leader's block is in the Raft logs of a majority before it is in any store, so a quorum of these logs must be read.
 */
function raftLogsUnread({ quorum }: StepContext, answers: readonly NodeAnswers[]): Unseen[] {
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

async function tellOf(context: StepContext, host: Host, isMember: boolean): Promise<NodeAnswers> {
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
  { signal }: StepContext,
  read: () => Promise<T>,
): Promise<{ readonly value: T | null; readonly why: string }> {
  try {
    return { value: await read(), why: '' }
  } catch (thrown) {
    if (!(thrown instanceof EvhaError) || thrown.kind !== 'failed' || signal.aborted) throw thrown
    return { value: null, why: thrown.message }
  }
}

async function lastLogged(context: StepContext, host: Host): Promise<Logged> {
  const events = await eventsOfUnit(context, host)
  const heights = (kind: 'produced' | 'syncing') =>
    events.flatMap((event) => (event.kind === kind ? [event.height] : []))
  const produced = Math.max(0, ...heights('produced'))
  return { highest: Math.max(produced, ...heights('syncing')), produced }
}
