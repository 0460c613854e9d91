// Whether a cluster's blocks reach DA now, and would after a failover or a restart.
import { type Advice, advice, cited, evha, ifSo, wait } from '../../base/advice.ts'
import { sh } from '../../base/command.ts'
import { duration } from '../../base/time-words.ts'
import { byCommand, byRestart, jointFindings, submitBlockerIn } from '../../chain/da/access.ts'
import { downtimesInWords } from '../../chain/da/forced.ts'
import { daHostPort } from '../../chain/da/outlook.ts'
import { cureOfUnsent, falseHeightsInWords, type Late } from '../../chain/da/stalls.ts'
import {
  daStartPlace,
  keeperFile,
  setStartHeight,
  staleHeights,
  writeDaStart,
} from '../../chain/da/start-height.ts'
import { daStartFlag, daStartLines, daStartWord } from '../../evnode/unit/da-start.ts'
import { containerDir, entrypointLine } from '../../host/container/compose-file.ts'
import { containerFiles } from '../../host/container/launcher.ts'
import type { RepeatedHeader } from '../../host/guard/guard-status.ts'
import { unitPath } from '../../host/systemd/unit-files.ts'
import { blocks, everyNode, type Finding, warns } from '../../step-kit/finding.ts'
import { ifKnown, known } from '../measured.ts'
import type { Roster } from '../roster.ts'
import type { DaHeights, DaStart, MemberSettings, NodeSnapshot, Snapshot } from '../snapshot.ts'
import { accessFindings, otherDaFindings, restartOf } from './da-route.ts'
import { ofCluster, ofEachNode, type Rule } from './rule.ts'

/** The files of a single sequencer have a finding of their own, and its route may not be the member's. */
const hasRaftOff = ({ settings }: NodeSnapshot) => ifKnown(settings)?.damage === 'raft'

export const daRules: readonly Rule[] = [
  ofCluster('whether blocks reach DA', 'canBlock', (snapshot, roster) => {
    const { voting, leader, produces } = roster
    // Without a leader nobody submits, and that has its own finding.
    if (voting.length === 0) return []
    const { submitted, included } = known(snapshot.daHeights)
    const leads = snapshot.nodes.find(({ spec }) => spec.name === (leader ?? voting[0]?.spec.name))
    return [
      ...(submitted === null || leads === undefined || (produces !== true && leader === null)
        ? []
        : [notSubmitted(submitted, leads, snapshot, roster)]),
      ...notIncluded(included, snapshot, roster),
    ]
  }),
  // The rules for a member's settings name one whose guard cannot be read.
  ofCluster('repeated headers on DA', 'onlyWarns', ({ nodes }) =>
    repeatedHeader(nodes.flatMap(({ settings }) => ifKnown(settings)?.guard.repeated ?? [])),
  ),
  ofEachNode('its access to DA', 'canBlock', (node, _seat, _snapshot, roster) =>
    hasRaftOff(node) ? [] : accessFindings(node, known(node.da), roster),
  ),
  ofEachNode("whether it has the runbook's DA", 'onlyWarns', (node, { is }, snapshot, roster) =>
    is !== 'in' || hasRaftOff(node) ? [] : otherDaFindings(known(node.settings), snapshot, roster),
  ),
  ofCluster("the members' DA nodes", 'canBlock', ({ nodes }) =>
    jointFindings(nodes.flatMap((node) => (hasRaftOff(node) ? [] : (ifKnown(node.da) ?? [])))),
  ),
  ofEachNode('its DA start height', 'onlyWarns', (node, { is }) =>
    is !== 'in' || hasRaftOff(node) ? [] : startFindings(known(node.settings), known(node.daStart)),
  ),
  ofCluster('forced inclusion', 'onlyWarns', ({ forced }) =>
    known(forced).length === 0
      ? []
      : [
          warns('forced-inclusion-lag', everyNode, {
            what: 'the next failover would be slow, because the chain uses forced inclusion',
            why: downtimesInWords(known(forced)),
            cure: advice`change the leader only when you must; ${cited('recover')} goes back to one sequencer`,
            evidence: 'how far each member has read DA, compared with the leader',
          }),
        ],
  ),
]

const lateness = ({ height, waitedMs }: Late) => `block ${height + 1} was made ${duration(waitedMs)} ago`

function blockerOf(node: NodeSnapshot, roster: Roster): Finding | undefined {
  const answers = ifKnown(node.da)
  const found = answers === undefined ? [] : accessFindings(node, answers, roster)
  return submitBlockerIn(found) ?? found.find(({ id }) => id === 'da-request-limit')
}

/** The cure for a leader that cannot submit. Its guard hands over by itself, unless that would stop the chain. */
function cureForLeader(leader: NodeSnapshot, { nodes }: Snapshot, roster: Roster): Advice {
  const blocker = blockerOf(leader, roster)
  const log = ifKnown(leader.log)
  const isLogSilent = log !== undefined && log.hasDaError !== true
  const own = blocker?.cure ?? cureOfUnsent(leader.spec, isLogSilent, restartOf(roster, leader.spec.name))
  const able = nodes.filter(
    (node) =>
      node !== leader &&
      roster.voting.some(({ spec }) => spec.name === node.spec.name) &&
      ifKnown(node.da) !== undefined &&
      blockerOf(node, roster) === undefined,
  )
  if (blocker === undefined || able.length === 0 || roster.voting.length > roster.quorum) return own
  const names = able.map(({ spec }) => spec.name).join(', ')
  return advice`${own}. Or let ${names} lead, which can submit. No guard does that beside a bare majority, because the chain pauses: ${restartOf(roster, leader.spec.name)}`
}

function notSubmitted(submitted: Late, leader: NodeSnapshot, snapshot: Snapshot, roster: Roster): Finding {
  const { name } = leader.spec
  const why = 'blocks that are not on DA are not final, and only this cluster has them'
  const seen = `${lateness(submitted)}, and is not submitted`
  const falseHeights = falseHeightsInWords(known(snapshot.daHeights).progress)
  if (submitted.rises)
    return warns('da-catching-up', name, {
      what: `the leader is late in submitting blocks to DA, but is catching up${falseHeights}`,
      why,
      cure: waitAndCheck,
      evidence: seen,
    })
  const cause = blockerOf(leader, roster)?.what
  return blocks('da-not-submitted', name, {
    what: `it is the leader, and no block after ${submitted.height} reaches DA${cause === undefined ? '' : `: ${cause}`}${falseHeights}`,
    why,
    cure: cureForLeader(leader, snapshot, roster),
    evidence: seen,
  })
}

function notIncluded(late: DaHeights['included'], { nodes }: Snapshot, roster: Roster): Finding[] {
  const { leader, quorum } = roster
  const running = roster.voting.length
  const why =
    'later blocks do not become final on this member, and it cannot prune them; as leader it would not catch up'
  const areAllLost = late.filter(({ isPruned }) => isPruned).length === running
  return late.flatMap((one): Finding | [] => {
    const { name } = one
    const node = nodes.find(({ spec }) => spec.name === name)
    if (node === undefined) return []
    const seen = `${lateness(one)} and is submitted, but this member has not seen that block on DA`
    if (one.rises)
      return warns('da-catching-up', name, {
        what: 'it is late in reading blocks back from DA, but is catching up',
        why: 'if it becomes the leader before it has caught up, finality stalls on it',
        cure: waitAndCheck,
        evidence: seen,
      })
    // A follower's height holds up nothing of the chain.
    const found = (what: string, cure: Advice) =>
      (name === leader || areAllLost ? blocks : warns)('da-inclusion-stuck', name, {
        what: `finality is stuck: its DA-included height stays at ${one.height}${what}`,
        why,
        cure,
        evidence: seen,
      })
    if (known(node.da).head.kind !== 'ok' || known(node.da).endsSubscriptions === true)
      return found('', 'fix its access to DA first: see the other finding of this node')
    if (one.isLost)
      return {
        ...found('', blobsLostCure(byCommand(restartOf(roster))(node.spec))),
        id: 'da-blobs-lost',
        what: `DA on ${daHostPort(known(node.da).route)} has lost the chain's blobs, so its DA-included height stays at ${one.height}`,
        why: 'the members still have every block. But DA no longer proves the blocks that were submitted before, and no node can sync them from DA',
        evidence: `this member has read block ${one.height} on DA, and its DA node has nothing at that place now`,
      }
    if (areAllLost)
      return found(
        ', and DA has pruned the next blocks',
        advice`use an archival DA node for the members, and ${byRestart(node.spec)}`,
      )
    if (one.isPruned) return found(', and DA has pruned the next blocks', evha('repair', { node: name }))
    const { hasKeeper, guard, guardDrift } = known(node.settings)
    if (guardDrift !== null) return found('', hasKeeper ? evha('check', { fix: true }) : fixAndRestart)
    if (guard.healsFinality && running > quorum)
      return {
        ...found('', advice`${wait} ${duration(guard.healsWithinMs)}: its guard fixes this by itself`),
        level: 'warns',
      }
    if (running === quorum && running < nodes.length)
      return found(
        '',
        'bring the missing members back; its guard can then fix this without risking the majority',
      )
    return found('', hasKeeper ? evha('restart') : fixAndRestart)
  })
}

const blobsLostCure = (change: Advice) =>
  advice`if another DA node of the chain's network has the blobs, ${ifSo(change)}. A local DA cannot get them back after a restart: blocks keep coming, but they do not become final on this member again. For finality, begin a new chain on a real DA network: ${evha('init', { new: true })}`

/** Operators of full nodes get a day to hear of it. */
const repeatShownMs = 86_400_000

function repeatedHeader(all: readonly RepeatedHeader[]): Finding[] {
  const [newest] = all.filter(({ agoMs }) => agoMs < repeatShownMs).sort((a, b) => b.block - a.block)
  if (newest === undefined) return []
  const { block, daHeight, agoMs } = newest
  const isRepublished = all.some((one) => one.block === block && one.isRepublished)
  return [
    warns('da-header-repeated', everyNode, {
      what: `the header of block ${block} reached DA twice in a row without the block's data${isRepublished ? '; a guard has published both again, so that full nodes can continue' : ''}`,
      why: 'finality stalls on a full node that has read only those two copies',
      cure: `if the DA-included height of a full node stays at ${block - 1}, its operator stops it cleanly, and starts it once with ${daStartFlag}=${daHeight}`,
      evidence: `a guard found the second copy at DA height ${daHeight}, ${duration(agoMs)} ago`,
    }),
  ]
}

const waitAndCheck = advice`${wait}, and check again`
const fixAndRestart = advice`${evha('check', { fix: true })}; ${evha('restart')}`

/** A member without a fresh start height reads DA from one that DA will have pruned. */
function startFindings(
  { spec, config, hasKeeper, isContained }: MemberSettings,
  { kept, includedAt: at, wanted }: DaStart,
): Finding[] {
  if (hasKeeper && (at === null || at - kept <= staleHeights || kept === 0)) return []
  const keeper = keeperFile(spec)
  const unit = unitPath(spec)
  const commands = [
    writeDaStart('', keeper.path, keeper.text).argv,
    setStartHeight(spec, wanted).argv,
    sh('add-da-start.sh', {
      unit,
      word: isContained ? '' : daStartWord,
      lines: daStartLines(daStartPlace(spec, config)),
      compose: isContained ? containerFiles(containerDir(spec)).compose : '',
      entrypoint: entrypointLine(spec),
    }),
  ]
  const finding = warns('da-start-stale', spec.name, {
    what: hasKeeper
      ? 'the height from which it reads DA after a restart is no longer updated'
      : "at every start it reads DA from the chain's first height",
    why: 'once DA has pruned that height, finality stalls on this member at its next start',
    cure: fixAndRestart,
    evidence: hasKeeper
      ? `it would start at DA height ${kept}, but has already included a block from DA height ${at}`
      : `${unit} does not run ${keeper.path}`,
  })
  return [
    { ...finding, fix: { commands, undo: `mv ${unit}.before-da-start ${unit}; systemctl daemon-reload` } },
  ]
}
