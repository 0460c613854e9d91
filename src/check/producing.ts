import { ifKnown } from './measured.ts'
import { type Roster, rosterOf, type Seat } from './roster.ts'
import type { Standing } from './snapshot.ts'

/** Who makes blocks, by the answers of the hosts at one moment. Plain JSON, because a journal keeps it. */
export interface Producing {
  /** ISO time by the clock of the workstation that asked. */
  readonly at: string
  /** `unknown`: too few hosts answered. */
  readonly by: 'single' | 'cluster' | 'nobody' | 'unknown'
  /** The single sequencer or the leader; null if absent or not seen. */
  readonly node: string | null
  /** The newest block seen. */
  readonly height: number | null
  /** The same as a clause: `node-1 produces as the single sequencer, block 120`. */
  readonly says: string
  /** Only when a cluster was judged by the rules of `check`. */
  readonly state?: 'healthy' | 'degraded' | 'down' | 'unknown'
  readonly spare?: number
}

const named = (seats: readonly Seat[]) => seats.map(({ spec }) => spec.name).join(', ')

export function producingIn(standing: Standing, roster = rosterOf(standing)): Producing {
  const at = new Date(standing.atMs).toISOString()
  if (roster.head > 0 || roster.voting.length > 0)
    return { at, by: 'cluster', node: roster.leader, height: roster.head, says: ofCluster(roster) }
  const k = roster.seats.findIndex(({ spec, is }) => spec.name === standing.source && is === 'alone')
  const [single, node] = [roster.seats[k], standing.nodes[k]]
  if (single === undefined || node === undefined) return { at, node: null, height: null, ...nobody(roster) }
  const { spec, height, status } = single
  const stands =
    ifKnown(node.later) === undefined ? 'did not answer again' : 'made no block while evha watched'
  const says =
    (height ?? 0) > (status?.height ?? 0)
      ? `${spec.name} produces as the single sequencer, block ${height}`
      : `${spec.name} runs as the single sequencer, and ${stands}: its last one is ${height}`
  return { at, by: 'single', node: spec.name, height, says }
}

function ofCluster({ seats, voting, quorum, leader, head, hasRisen }: Roster): string {
  const unknown = seats.filter(({ is }) => is === 'unknown')
  const out = seats.filter(({ is }) => is !== 'in' && is !== 'unknown')
  const spare = voting.length - quorum
  // A new block proves a quorum, even when evha has counted fewer members.
  const mayFail =
    spare >= 0 && unknown.length === 0
      ? [`failures tolerated: ${spare || 'none'}`]
      : hasRisen || voting.length + unknown.length >= quorum
        ? ['failures tolerated: not known']
        : [`a majority needs ${quorum}`]
  const rest = [
    ...(out.length === 0 ? [] : [`not voting: ${named(out)}`]),
    ...(unknown.length === 0 ? [] : [`not checked: ${named(unknown)}`]),
    ...(voting.length === seats.length ? [] : mayFail),
  ].map((part) => `; ${part}`)
  const led = leader === null ? 'the leader is not known' : `${leader} leads`
  const of = `${voting.length} of ${seats.length} nodes answer as members, ${led}`
  return hasRisen
    ? `the cluster produces, block ${head}: ${of}${rest.join('')}`
    : `the cluster runs and made no block while evha watched: ${of}, its last block is ${head}${rest.join('')}`
}

function nobody({ seats }: Roster): Pick<Producing, 'by' | 'says'> {
  const unseen = named(seats.filter(({ is }) => is === 'hostLost' || is === 'unknown'))
  const waiting = named(seats.filter(({ is }) => is === 'silent' || is === 'restarts'))
  const waits = waiting === '' ? '' : `; ${waiting}: the node runs and does not answer yet`
  return unseen === ''
    ? { by: 'nobody', says: `nobody produces${waits}` }
    : { by: 'unknown', says: `who produces is not known: no answer from ${unseen}${waits}` }
}
