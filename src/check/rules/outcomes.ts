// A bad outcome blocks, also when evha knows no cause. Other rules find the causes, and `da.ts` judges finality.

import { blocks, everyNode, type Finding, warns } from '../../step/finding.ts'
import { isSlowerThan, paceWindowMs } from '../block-pace.ts'
import { ifKnown, known } from '../measured.ts'
import type { Roster } from '../roster.ts'
import type { Snapshot } from '../snapshot.ts'
import { repairOf } from './members.ts'
import { ofCluster, ofEachNode, type Rule } from './rule.ts'

/** The findings that say what users do not get, or would not get after a restart. */
export const outcomeIds: readonly Finding['id'][] = [
  'chain-down',
  'blocks-slow',
  'users-unserved',
  'da-not-submitted',
  'da-inclusion-stuck',
  'da-blobs-lost',
  'start-files-lost',
]

const moveLead = 'evha restart RUNBOOK --leader'

/** Users are served again at once, so this comes before the fix of the cause. */
export const movesLead = ({ id, cure }: Finding): boolean =>
  id === 'users-unserved' && cure.startsWith(moveLead)

/** evha does not guess. */
function withoutCause({ outcomes: { leaderError } }: Snapshot, { leader }: Roster): string {
  if (leaderError === null) return "evha knows no cause, and cannot read the leader's log"
  const logged = leaderError === '' ? 'has logged no error lately' : `last logged: ${leaderError}`
  return `evha knows no cause; the leader ${leader} ${logged}`
}

/** A hand-over restarts the leader, so every member must vote. */
function successorAmong(names: readonly string[], { leader, voting, seats }: Roster): string | undefined {
  if (leader === null || voting.length < seats.length) return undefined
  return names.find((name) => name !== leader)
}

function slowBlocks(snapshot: Snapshot, roster: Roster): Finding[] {
  const pace = known(snapshot.outcomes.slow)
  if (pace === null) return []
  const { recentMs, usualMs, configuredMs } = pace
  const perMinute = (ms: number) => Math.round(paceWindowMs / ms)
  const made = `the cluster makes ${perMinute(recentMs)} blocks a minute`
  const why = 'every transaction waits longer for its block, and the chain takes fewer of them'
  if (usualMs === null || !isSlowerThan(recentMs, usualMs))
    return [
      warns(
        'blocks-slow',
        everyNode,
        `${made}, and its block time asks for ${perMinute(configuredMs)}`,
        why,
        'give the members faster disks or shorter round trips, or raise node.block_time',
        `the times in its blocks; ${usualMs === null ? 'evha finds no earlier ones of this cluster' : 'it was hardly faster before'}`,
      ),
    ]
  const successor = successorAmong(
    roster.voting.map(({ spec }) => spec.name),
    roster,
  )
  const inspect = `on ${roster.leader ?? 'each member'}: uptime; cat /proc/pressure/io`
  return [
    blocks(
      'blocks-slow',
      roster.leader ?? everyNode,
      `${made}, and usually ${perMinute(usualMs)}`,
      why,
      successor === undefined
        ? `inspect the load and the disk, ${inspect}`
        : `${moveLead} ${successor}; that helps if the leader is the slow one. Inspect its load and its disk, ${inspect}`,
      `the times in the blocks of the last minute; ${withoutCause(snapshot, roster)}`,
    ),
  ]
}

function unservedUsers(snapshot: Snapshot, roster: Roster): Finding[] {
  // A watcher's standing may be newer than its snapshot.
  if (roster.produces !== true) return []
  return known(snapshot.outcomes.unserved).map(({ proxy, seen, reached }) => {
    const causes = ifKnown(snapshot.route)?.filter(({ level }) => level === 'blocks') ?? []
    const cause =
      causes.find(({ host }) => host === proxy) ?? causes.find(({ host }) => host === roster.leader)
    const reachesLeader = roster.leader !== null && reached.includes(roster.leader)
    const successor = reachesLeader || cause?.fix !== undefined ? undefined : successorAmong(reached, roster)
    return blocks(
      'users-unserved',
      proxy,
      `its proxy serves no request, although the chain makes blocks${successor === undefined ? '' : `; it reaches ${successor}, and not the leader`}`,
      'users who send there wait, and are refused after two minutes',
      successor === undefined
        ? (cause?.cure ?? `read the proxy's log on ${proxy}: journalctl -u 'evha-proxy-*' -n 50`)
        : `${moveLead} ${successor}`,
      `${seen}; ${cause === undefined ? withoutCause(snapshot, roster) : `${cause.host}: ${cause.what}`}`,
    )
  })
}

const lostInWords: Readonly<Record<string, string>> = { store: 'its store', raft: 'its Raft log' }

export const outcomeRules: readonly Rule[] = [
  ofCluster('the pace of the blocks', 'canBlock', slowBlocks),
  ofCluster('whether the proxies serve requests', 'canBlock', unservedUsers),
  // A member that is out has a finding with the same cure.
  ofEachNode('the files for its next start', 'canBlock', ({ spec, settings }, { is }, _snapshot, roster) => {
    const lost = is === 'in' ? known(settings).lostFiles : []
    if (lost.length === 0) return []
    const names = lost.map((line) => lostInWords[line] ?? line.replace(/^file /, '')).join(', ')
    return [
      blocks(
        'start-files-lost',
        spec.name,
        `it runs, but could not start again without ${names}`,
        'a member restarts whenever it loses the lead, so the cluster has one spare vote less than it seems',
        repairOf(spec.name, roster) ??
          `bring the other members back first, then: evha repair RUNBOOK ${spec.name}`,
        'those files are missing, empty or unreadable on its host',
      ),
    ]
  }),
]
