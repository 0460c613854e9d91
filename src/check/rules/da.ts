// Whether a cluster's blocks reach DA now, and would after a failover or a restart.
import { sh } from '../../base/command.ts'
import { duration } from '../../base/time-words.ts'
import { byRestart, jointFindings, ownFindings, submitBlockerIn } from '../../chain/da/access.ts'
import { downtimesInWords } from '../../chain/da/forced.ts'
import type { Late } from '../../chain/da/stalls.ts'
import { daStartPlace, keeperFile, setStartHeight, writeDaStart } from '../../chain/da/start-height.ts'
import { readLog } from '../../cluster/da-turns.ts'
import { daStartFlag, daStartLines, daStartWord } from '../../evnode/unit/da-start.ts'
import { containerDir, entrypointLine } from '../../host/container/compose-file.ts'
import { containerFiles } from '../../host/container/launcher.ts'
import type { RepeatedHeader } from '../../host/guard/guard-status.ts'
import { unitPath } from '../../host/systemd/unit-files.ts'
import { blocks, everyNode, type Finding, warns } from '../../step/finding.ts'
import { ifKnown, known } from '../measured.ts'
import type { Roster } from '../roster.ts'
import type { DaHeights, DaStart, MemberSettings, NodeSnapshot, Snapshot } from '../snapshot.ts'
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
        : [notSubmitted(submitted, leads)]),
      ...notIncluded(included, snapshot, roster),
    ]
  }),
  // The rules for a member's settings name one whose guard cannot be read.
  ofCluster('repeated headers on DA', 'onlyWarns', ({ nodes }) =>
    repeatedHeader(nodes.flatMap(({ settings }) => ifKnown(settings)?.guard.repeated ?? [])),
  ),
  ofEachNode('its access to DA', 'canBlock', (node) =>
    hasRaftOff(node) ? [] : ownFindings(known(node.da), byRestart),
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
          warns(
            'forced-inclusion-lag',
            everyNode,
            'the next failover would be slow, because the chain uses forced inclusion',
            downtimesInWords(known(forced)),
            'change the leader only when you must; `evha recover RUNBOOK` goes back to one sequencer',
            'how far each member has read DA, compared with the leader',
          ),
        ],
  ),
]

const lateness = ({ height, waitedMs }: Late) => `block ${height + 1} was made ${duration(waitedMs)} ago`

function blockerOf({ da }: NodeSnapshot): Finding | undefined {
  const answers = ifKnown(da)
  return answers === undefined ? undefined : submitBlockerIn(ownFindings(answers, byRestart))
}

function notSubmitted(submitted: Late, leader: NodeSnapshot): Finding {
  const { name } = leader.spec
  const why = 'blocks that are not on DA are not final, and only this cluster has them'
  const seen = `${lateness(submitted)}, and is not submitted`
  if (submitted.rises)
    return warns(
      'da-catching-up',
      name,
      'the leader is late in submitting blocks to DA, but is catching up',
      why,
      'wait, and check again',
      seen,
    )
  const cure = blockerOf(leader)?.cure ?? readLog(leader)
  return blocks(
    'da-not-submitted',
    name,
    `it is the leader, and no block after ${submitted.height} reaches DA`,
    why,
    cure,
    seen,
  )
}

function notIncluded(
  late: DaHeights['included'],
  { nodes }: Snapshot,
  { voting: { length: running }, leader, quorum }: Roster,
): Finding[] {
  const why =
    'later blocks do not become final on this member, and it cannot prune them; as leader it would not catch up'
  const areAllLost = late.filter(({ isPruned }) => isPruned).length === running
  return late.flatMap((one): Finding | [] => {
    const { name } = one
    const node = nodes.find(({ spec }) => spec.name === name)
    if (node === undefined) return []
    const seen = `${lateness(one)} and is submitted, but this member has not seen that block on DA`
    if (one.rises)
      return warns(
        'da-catching-up',
        name,
        'it is late in reading blocks back from DA, but is catching up',
        'if it becomes the leader before it has caught up, finality stalls on it',
        'wait, and check again',
        seen,
      )
    // A follower's height holds up nothing of the chain.
    const found = (what: string, cure: string) =>
      (name === leader || areAllLost ? blocks : warns)(
        'da-inclusion-stuck',
        name,
        `finality is stuck: its DA-included height stays at ${one.height}${what}`,
        why,
        cure,
        seen,
      )
    if (known(node.da).head.kind !== 'ok' || known(node.da).endsSubscriptions === true)
      return found('', 'fix its access to DA first: see the other finding of this node')
    if (areAllLost)
      return found(
        ', and DA has pruned the next blocks',
        `use an archival DA node for the members, and ${byRestart(node.spec)}`,
      )
    if (one.isPruned) return found(', and DA has pruned the next blocks', `evha repair RUNBOOK ${name}`)
    const { hasKeeper, guard, guardDrift } = known(node.settings)
    if (guardDrift !== null) return found('', hasKeeper ? 'evha check RUNBOOK --fix' : fixAndRestart)
    if (guard.healsFinality && running > quorum)
      return {
        ...found('', `wait ${duration(guard.healsWithinMs)}: its guard fixes this by itself`),
        level: 'warns',
      }
    if (running === quorum && running < nodes.length)
      return found(
        '',
        'bring the missing members back; its guard can then fix this without risking the majority',
      )
    return found('', hasKeeper ? 'evha restart RUNBOOK' : fixAndRestart)
  })
}

/** Operators of full nodes get a day to hear of it. */
const repeatShownMs = 86_400_000

function repeatedHeader(all: readonly RepeatedHeader[]): Finding[] {
  const [newest] = all.filter(({ agoMs }) => agoMs < repeatShownMs).sort((a, b) => b.block - a.block)
  if (newest === undefined) return []
  const { block, daHeight, agoMs } = newest
  const isRepublished = all.some((one) => one.block === block && one.isRepublished)
  return [
    warns(
      'da-header-repeated',
      everyNode,
      `the header of block ${block} reached DA twice before the block's data did${isRepublished ? '; a guard has published both again, so that full nodes can continue' : ''}`,
      'finality stalls on a full node that has read only those two copies',
      `if the DA-included height of a full node stays at ${block - 1}, its operator stops it cleanly, and starts it once with ${daStartFlag}=${daHeight}`,
      `a guard found the second copy at DA height ${daHeight}, ${duration(agoMs)} ago`,
    ),
  ]
}

const fixAndRestart = 'evha check RUNBOOK --fix; evha restart RUNBOOK'

/** A working keeper is some DA blocks behind; this is an hour of Celestia's. */
const staleHeights = 600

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
  const finding = warns(
    'da-start-stale',
    spec.name,
    hasKeeper
      ? 'the height from which it reads DA after a restart is no longer updated'
      : "at every start it reads DA from the chain's first height",
    'once DA has pruned that height, finality stalls on this member at its next start',
    fixAndRestart,
    hasKeeper
      ? `it would start at DA height ${kept}, but has already included a block from DA height ${at}`
      : `${unit} does not run ${keeper.path}`,
  )
  return [
    { ...finding, fix: { commands, undo: `mv ${unit}.before-da-start ${unit}; systemctl daemon-reload` } },
  ]
}
