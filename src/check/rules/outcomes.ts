// A bad outcome blocks, also when evha knows no cause. Other rules find the causes, and `da.ts` judges finality.

import { advice, andThen, evha, onHost, openingCommand } from '../../base/advice.ts'
import { quoteAll } from '../../base/quote.ts'
import {
  type ChangedFiles,
  type LostFile,
  lossesInWords,
  restoreStartFiles,
} from '../../host/guard/lost-start-files.ts'
import { guardFiles } from '../../host/guard/member-guard.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, everyNode, type Finding, warns } from '../../step-kit/finding.ts'
import { hasSlowed, paceWindowMs } from '../block-pace.ts'
import { ifKnown, known } from '../measured.ts'
import type { Roster } from '../roster.ts'
import type { Snapshot } from '../snapshot.ts'
import { departuresIn } from './agreement.ts'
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

/** Users are served again at once, so this comes before the fix of the cause. */
export const movesLead = ({ id, cure }: Finding): boolean =>
  id === 'users-unserved' && openingCommand(cure)?.given['leader'] !== undefined

export const restoresFiles = ({ id, fix }: Finding): boolean => id === 'start-files-lost' && fix !== undefined

/** evha does not guess. */
function withoutCause({ outcomes: { leaderError } }: Snapshot, { leader }: Roster): string {
  if (leaderError === null) return "evha knows no cause, and cannot read the leader's log"
  const logged = leaderError === '' ? 'has logged no error lately' : `last logged: ${leaderError}`
  return `evha knows no cause; the leader ${leader} ${logged}`
}

/** A hand-over restarts the leader, so every member must vote. A member whose guard knows of a fault ranks last. */
function successorAmong(names: readonly string[], snapshot: Snapshot, roster: Roster) {
  const { leader, voting, seats } = roster
  if (leader === null || voting.length < seats.length) return undefined
  const unfit = [leader, ...departuresIn(snapshot, roster).map(({ name }) => name)]
  const others = snapshot.nodes.filter(({ spec }) => !unfit.includes(spec.name) && names.includes(spec.name))
  return (others.find(({ settings }) => ifKnown(settings)?.guard.fault === '') ?? others[0])?.spec.name
}

function slowBlocks(snapshot: Snapshot, roster: Roster): Finding[] {
  const pace = known(snapshot.outcomes.slow)
  if (pace === null) return []
  const { recentMs, usualMs, configuredMs } = pace
  const perMinute = (ms: number) => Math.round(paceWindowMs / ms)
  const made = `the cluster makes ${perMinute(recentMs)} blocks a minute`
  const why = 'every transaction waits longer for its block, and the chain takes fewer of them'
  if (!hasSlowed(pace))
    return [
      warns('blocks-slow', everyNode, {
        what: `${made}, and its block time asks for ${perMinute(configuredMs)}`,
        why,
        cure: 'give the members faster disks or shorter round trips, or raise node.block_time',
        evidence: `the times in its blocks; ${usualMs === null ? 'evha finds no earlier ones of this cluster' : 'it was hardly faster before'}`,
      }),
    ]
  const successor = successorAmong(
    roster.voting.map(({ spec }) => spec.name),
    snapshot,
    roster,
  )
  const inspect = `on ${roster.leader ?? 'each member'}: uptime; cat /proc/pressure/io`
  return [
    blocks('blocks-slow', roster.leader ?? everyNode, {
      what: `${made}, and usually ${perMinute(pace.usualMs)}`,
      why,
      cure:
        successor === undefined
          ? `inspect the load and the disk, ${inspect}`
          : advice`${evha('restart', { leader: successor })}; that helps if the leader is the slow one. Inspect its load and its disk, ${inspect}`,
      evidence: `the times in the blocks of the last minute; ${withoutCause(snapshot, roster)}`,
    }),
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
    const successor =
      reachesLeader || cause?.fix !== undefined ? undefined : successorAmong(reached, snapshot, roster)
    return blocks('users-unserved', proxy, {
      what: `its proxy serves no request, although the chain makes blocks${successor === undefined ? '' : `; it reaches ${successor}, and not the leader`}`,
      why: 'users who send there wait, and are refused after two minutes',
      cure:
        successor === undefined
          ? (cause?.cure ??
            advice`read the proxy's log ${onHost(proxy, "journalctl -u 'evha-proxy-*' -n 50")}`)
          : evha('restart', { leader: successor }),
      evidence: `${seen}; ${cause === undefined ? withoutCause(snapshot, roster) : `${cause.host}: ${cause.what}`}`,
    })
  })
}

const lostInWords: Readonly<Record<string, string>> = { store: 'its store', raft: 'its Raft log' }

const oneVoteLess =
  'a member restarts whenever it loses the lead, so the cluster has one spare vote less than it seems'

export const cannotStartAgain = (name: string, without: string, roster: Roster): Finding =>
  blocks('start-files-lost', name, {
    what: `it runs, but could not start again without ${without}`,
    why: oneVoteLess,
    cure:
      repairOf(name, roster) ??
      advice`bring the other members back first, ${andThen(evha('repair', { node: name }))}`,
    evidence: 'those files are missing, damaged or unreadable on its host',
  })

function restorable(spec: NodeSpec, files: readonly LostFile[]): Finding {
  const finding = blocks('start-files-lost', spec.name, {
    what: `a file for its start is lost: ${lossesInWords(files)}`,
    why: oneVoteLess,
    cure: advice`${evha('check', { fix: true })}; it restores the guard's copy, and stops nothing`,
    evidence: 'its guard has a copy of the file from the time before',
  })
  const undo = 'what was left of a file stays beside it, as FILE.evha-damaged'
  return { ...finding, fix: { commands: [restoreStartFiles(spec).argv], undo } }
}

function changedFindings(spec: NodeSpec, { paths, refusal }: ChangedFiles = { paths: [] }): Finding[] {
  if (paths.length === 0) return []
  const changed = `${paths.join(', ')} ${paths.length === 1 ? 'has' : 'have'} changed since its node started`
  if (refusal === undefined)
    return [
      warns('start-files-untried', spec.name, {
        what: `${changed}, and no node has tried that`,
        why: 'if the node refuses the change, this member does not come back after its next crash or hand-over',
        cure: advice`${evha('check', { fix: true })}; it starts a node on trial with these files, and stops nothing`,
        evidence: "the times of those files, and the guard's copies",
      }),
    ]
  const compare = paths.map((path) => quoteAll(['diff', `${guardFiles(spec).volatile}/good${path}`, path]))
  return [
    blocks('start-files-lost', spec.name, {
      what: `it runs, but could not start again: ${changed}`,
      why: oneVoteLess,
      cure: `correct or undo that change on ${spec.name}; this shows it there: ${compare.join('; ')}`,
      evidence: `on trial with those files, ${refusal}`,
    }),
  ]
}

export const outcomeRules: readonly Rule[] = [
  ofCluster('the pace of the blocks', 'canBlock', slowBlocks),
  ofCluster('whether the proxies serve requests', 'canBlock', unservedUsers),
  ofEachNode(
    'the files for its next start',
    'canBlock',
    ({ spec, settings, lostFiles, changedFiles }, { is }, _snapshot, roster) => {
      const lost = known(lostFiles)
      const copied = lost.filter(({ loss }) => loss !== 'permit')
      if (copied.length > 0) return [restorable(spec, copied)]
      // A member that is out has a finding with the same cure.
      if (is !== 'in') return []
      const names = [
        ...known(settings).missingFiles.map((line) => lostInWords[line] ?? line.replace(/^file /, '')),
        ...lost.map(({ path }) => `its permit ${path}`),
      ]
      return names.length === 0
        ? changedFindings(spec, changedFiles)
        : [cannotStartAgain(spec.name, names.join(', '), roster)]
    },
  ),
]
