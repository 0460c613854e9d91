import { type Advice, advice, andThen, evha, ifSo, onHost, textOf, wait } from '../../base/advice.ts'
import { duration } from '../../base/time-words.ts'
import { explainStatus, highestHead, lowestInTime } from '../../cluster/members.ts'
import { blocks, everyNode, type Finding, warns } from '../../step-kit/finding.ts'
import { known, NotChecked } from '../measured.ts'
import { closedLinkFindings } from '../preflight/links.ts'
import { unmountedFindings } from '../preflight/mounts.ts'
import { producingIn } from '../producing.ts'
import type { Roster, Seat } from '../roster.ts'
import type { ChainSnapshot } from '../snapshot.ts'
import { lastWordsOf } from './last-words.ts'
import { ofCluster, ofEachNode, type Rule } from './rule.ts'

const computeAgain = advice`${evha('recover')}; it computes the application's state again`

const readLog = (unit: string) => `journalctl -u ${unit} -n 50`

const among = ({ seats }: Roster, ...kinds: Seat['is'][]) => seats.filter(({ is }) => kinds.includes(is))

/** A repair needs a quorum of the other members, and must be told of those that are out too. */
export function repairOf(name: string, { seats, voting, quorum }: Roster): Advice | null {
  if (voting.filter(({ spec }) => spec.name !== name).length < quorum) return null
  const out = seats.filter((seat) => seat.spec.name !== name && !voting.includes(seat))
  return evha('repair', { node: name, without: out.map(({ spec }) => spec.name) })
}

/** No quorum has a state from which it could continue. */
const needsRecovery = (roster: Roster) =>
  roster.seats.length - among(roster, 'refuses').length < roster.quorum

export const blocksCome = ofCluster<ChainSnapshot>(
  'whether the chain makes blocks',
  'canBlock',
  (snapshot, roster) => {
    const { produces, voting, quorum, seats } = roster
    if (produces === true) return []
    if (produces === null && among(roster, 'unknown').length > 0)
      throw new NotChecked({ unknown: 'too few hosts answer to tell whether the chain makes blocks' })
    const withoutQuorum = needsRecovery(roster)
      ? computeAgain
      : advice`bring back the members that the other findings name; the chain continues when a majority runs. If their disks are lost for good: ${ifSo(evha('recover'))}`
    const leader = seats.find(({ spec }) => spec.name === roster.leader) ?? voting[0]
    const hasQuorum = voting.length >= quorum && leader !== undefined
    return [
      blocks('chain-down', everyNode, {
        what: produces === null ? 'evha sees no new block from the cluster' : 'the cluster makes no block',
        why: hasQuorum
          ? `${voting.length} of ${seats.length} nodes answer, but no leader makes a block`
          : `${quorum} of ${seats.length} nodes must vote, but only ${voting.length} do`,
        cure: hasQuorum ? `read the log on ${leader.spec.name}: ${readLog(leader.spec.unit)}` : withoutQuorum,
        evidence: producingIn(snapshot, roster).says,
      }),
    ]
  },
)

export const membersAreIn: Rule<ChainSnapshot> = {
  checks: 'whether this member votes',
  canBlock: true,
  cases: (snapshot, roster) =>
    roster.seats.map((seat) => ({
      host: seat.spec.name,
      judge: () => {
        if (seat.missing !== undefined) throw new NotChecked(seat.missing)
        return seat.is === 'in'
          ? behind(seat, roster, snapshot)
          : [returning(seat, roster, snapshot) ?? absence(seat, roster)]
      },
    })),
}

function behind({ spec, height }: Seat, { voting }: Roster, { pace }: ChainSnapshot): Finding[] {
  const head = highestHead(voting)
  if ((height ?? 0) >= lowestInTime(head, pace.blockTimeMs)) return []
  return [
    warns('member-behind', spec.name, {
      what: `it is ${head - (height ?? 0)} blocks behind the others`,
      why: 'it cannot become the leader until it has caught up',
      cure: `check whether it catches up, and read its log: ${readLog(spec.unit)}`,
      evidence: `it is at block ${height} and rising; the highest member is at ${head}`,
    }),
  ]
}

/** A restarted member is back within the first time. A second restart within the other shows that restarts do not help. */
const [backWithinMs, againWithinMs] = [30_000, 300_000]

/** The finding for a member that its guard has just restarted; null for any other. */
function returning(seat: Seat, roster: Roster, { atMs }: ChainSnapshot): Finding | null {
  const [endedMs = 0, again] = (seat.log?.endedByGuardAtMs ?? []).filter((ms) => atMs - ms < againWithinMs)
  const repair = repairOf(seat.spec.name, roster)
  if (again !== undefined || Math.abs(atMs - endedMs) > backWithinMs || repair === null) return null
  if (!['restarts', 'silent', 'cutOff', 'stuck'].includes(seat.is)) return null
  return {
    ...absence(seat, roster),
    what: 'its guard has just restarted it, and it does not vote yet',
    cure: advice`${wait} ${backWithinMs / 1_000} s, and check again. If it stays out: ${ifSo(repair)}`,
  }
}

const isOut = 'this member is down or does not vote'

function absence(seat: Seat, roster: Roster): Finding {
  const { spec, is, status, log, height } = seat
  const { name, unit } = spec
  const repair = repairOf(name, roster)
  const why = withoutIt(roster)
  const out = (id: Finding['id'], cure: Advice, evidence: string, what = isOut) =>
    blocks(id, name, { what, why, cure, evidence })
  const seen = status === undefined ? '' : explainStatus({ ...status, host: { spec } }, 'check')
  const { quoted, error, ownCure } = lastWordsOf(seat, repair)
  const withWords = (evidence: string) => (quoted === '' ? evidence : `${evidence}; ${quoted}`)
  switch (is) {
    case 'alone':
      return blocks('signs-alone', name, {
        what: 'EMERGENCY: it runs without Raft beside the cluster',
        why: "it has the chain's key and signs its own blocks, which forks the chain; full nodes and DA may accept them",
        cure: advice`at once, ${onHost(name, `systemctl stop ${unit}`)}; ${andThen(repair ?? evha('check'))}`,
        evidence: `its RPC answers like a single sequencer, at block ${height}`,
      })
    case 'hostLost':
      return out(
        'host-lost',
        repair === null
          ? 'bring its host back, with its disk'
          : advice`bring its host back; if it is lost for good, write another host into the runbook, ${andThen(ifSo(evha('replace')))}`,
        `${seen}: ${status?.refusal ?? 'no login'}`,
      )
    case 'refuses': {
      const what = `the node exits at every start: block ${log?.refuses?.height} does not match its application's state`
      const cure = repair ?? (needsRecovery(roster) ? computeAgain : null)
      const later = advice`${othersFirst(seat, roster)}, ${andThen(evha('repair', { node: name }))}`
      return out(
        cure === null ? 'member-waits' : 'member-state-broken',
        cure ?? later,
        `the node logged: ${log?.refuses?.error}`,
        what,
      )
    }
    case 'restarts': {
      const said = quoted || `it logged no error, and systemd says: ${status?.unit?.result}`
      const alone = advice`on ${name}: ${error?.cure ?? readLog(unit)}. If no majority can start any more: ${ifSo(evha('recover'))}`
      const cure = ownCure ?? repair ?? alone
      const evidence = `systemd has restarted ${unit} ${status?.unit?.restarts ?? 0} times; ${said}`
      if (error === undefined)
        return out('member-restarts', cure, evidence, `${isOut}, and evha knows no cause`)
      const finding = out('member-restarts', cure, evidence, `the node exits at every start: ${error.cause}`)
      return cure === repair
        ? { ...finding, why: `${why}. To fix this error: ${textOf(error.cure)}` }
        : finding
    }
    case 'stopped':
      return out(
        'member-stopped',
        ownCure ?? repair ?? onHost(name, `systemctl start ${unit}`),
        withWords(seen),
      )
    case 'stuck':
      return out(
        'member-stuck',
        repair ?? `find out why, on ${name}: ${readLog(unit)}`,
        withWords(`its head stays at ${height}; the chain is at ${roster.head}`),
      )
    default: {
      const evidence = withWords(
        is === 'cutOff'
          ? explainStatus({ unit: status?.unit ?? null, height, reason: is, host: { spec } }, 'check')
          : seen,
      )
      if (repair !== null) return out('member-silent', repair, evidence)
      // The RPC of a member stays closed while there is no leader.
      if (causesAmong(seat, roster).length > 0)
        return out('member-waits', `it waits for a majority: ${othersFirst(seat, roster)}`, evidence)
      return out('member-silent', `find out why no leader is elected, on ${name}: ${readLog(unit)}`, evidence)
    }
  }
}

/** The other nodes that the operator can bring back without a quorum. */
const causesAmong = (seat: Seat, roster: Roster) =>
  among(roster, 'hostLost', 'stopped', 'restarts', 'alone', 'stuck', 'unknown').filter(
    (other) => other !== seat,
  )

function othersFirst(seat: Seat, roster: Roster): string {
  const names = causesAmong(seat, roster).map(({ spec }) => spec.name)
  return `bring ${names.join(', ') || 'the other nodes'} back first`
}

/** The effect of its absence, by how many more members may fail. */
function withoutIt({ voting, quorum, produces }: Roster): string {
  const spare = voting.length - quorum
  if (spare < 0)
    return produces === false
      ? 'the chain is down until a majority of the members is back'
      : 'the chain may stop when one more node fails'
  if (spare === 0) return 'the chain stops when one more node fails'
  return `the chain keeps running, and survives the loss of ${spare} more ${spare === 1 ? 'node' : 'nodes'}`
}

/** So many lost leads within this time are no accident, and the cluster is in doubt until a leader has lasted this long. */
const [lossesMin, lossesWithinMs, lastsMs] = [3, 300_000, 60_000]

export const leadersLast = ofCluster<ChainSnapshot>(
  'how often the leader changes',
  'canBlock',
  ({ nodes }, { seats }) => {
    const losses = nodes
      .flatMap(({ log }, k) => (seats[k]?.is === 'in' ? known(log).leadLostAgoMs : []))
      .filter((agoMs) => agoMs <= lossesWithinMs)
    if (losses.length < lossesMin) return []
    const lastMs = Math.min(...losses)
    return [
      (lastMs < lastsMs ? blocks : warns)('leaders-lost', everyNode, {
        what: `the cluster has lost its leader ${losses.length} times in ${duration(lossesWithinMs)}`,
        why: 'the chain pauses each time, and the transactions that the leader has just accepted are lost',
        cure: advice`look for packet loss between the members, or an overloaded host: ping, uptime. For longer Raft timeouts: ${evha('restart', { config: ['raft.heartbeat_timeout=5s', 'raft.election_timeout=5s', 'raft.leader_lease_timeout=5s'] })}`,
        evidence: `the members' logs; the last time was ${duration(lastMs)} ago`,
      }),
    ]
  },
)

export const raftPorts = ofCluster('the Raft ports', 'canBlock', ({ closedLinks, nodes }) =>
  closedLinkFindings(
    known(closedLinks),
    nodes.map(({ spec }) => spec),
  ),
)

/** A member that runs has its files, wherever they are. */
export const volumes = ofEachNode('its volumes', 'canBlock', ({ spec, unmounted }, { is }) => {
  const missing = known(unmounted)
  return is === 'stopped' || is === 'restarts' ? unmountedFindings(spec.name, missing) : []
})
