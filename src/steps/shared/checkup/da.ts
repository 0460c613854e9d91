import { sh } from '../../../base/command.ts'
import { duration } from '../../../base/time-words.ts'
import { daStartLines, daStartWord } from '../../../evnode/unit/da-start.ts'
import { isIn, type MemberStatus } from '../cluster/members.ts'
import { containerDir, entrypointLine } from '../container/compose-file.ts'
import { containerFiles } from '../container/launcher.ts'
import { accessFindings, byRestart, type DaAccess, inspectAccess } from '../da/access.ts'
import { downtimesInWords, forcedDowntimes } from '../da/forced.ts'
import type { DaProgress } from '../da/progress.ts'
import { type DaStalls, hasLostItsPlace, inspectStalls, type Late } from '../da/stalls.ts'
import {
  daStartPlace,
  includedAt,
  keeperFile,
  keptStartHeight,
  setStartHeight,
  startHeightFor,
  writeDaStart,
} from '../da/start-height.ts'
import { readLog } from '../da/turns.ts'
import { blocks, everyNode, type Finding, warns } from '../finding.ts'
import { unitPath } from '../host/systemd/unit-files.ts'
import { orNull } from '../run-command.ts'
import type { StepContext } from '../step.ts'
import type { MemberInspection } from './inspect.ts'

/** Whether a cluster's blocks reach DA now, and would after a failover or a restart. */
export async function daHealth(
  context: StepContext,
  members: readonly MemberInspection[],
  seen: readonly MemberStatus[],
): Promise<{ readonly progress: readonly DaProgress[]; readonly findings: readonly Finding[] }> {
  const [first] = members
  if (first === undefined) return { progress: [], findings: [] }
  const answering = seen.filter(isIn)
  const running = members.filter(({ host }) => answering.some((one) => one.host.spec.name === host.spec.name))
  const hosts = running.map(({ host }) => host)
  const [asked, stalls, forced, starts] = await Promise.all([
    Promise.all(
      members.map(({ host, config }) =>
        orNull(context, () => inspectAccess(context, host, config, byRestart)),
      ),
    ),
    inspectStalls(context, hosts, first.config),
    forcedDowntimes(context, hosts, first.config),
    Promise.all(running.map((member) => orNull(context, () => startFindings(context, member)))),
  ])
  const access = asked.filter((one) => one !== null)
  const leader = running.find(({ host }) =>
    answering.some((one) => one.isLeader && one.host.spec.name === host.spec.name),
  )
  return {
    progress: stalls.progress,
    findings: [
      // Without a leader nobody submits, and that has its own finding.
      ...(leader === undefined ? [] : submitFindings(stalls, leader, access)),
      ...accessFindings(access),
      ...(await includedFindings(context, stalls, running, access)),
      ...starts.flatMap((found) => found ?? []),
      ...(forced.length === 0
        ? []
        : [
            warns(
              everyNode,
              'forced inclusion makes a failover long',
              downtimesInWords(forced),
              'change the leader only when you must; `evha recover RUNBOOK` goes back to one sequencer',
              "each member's place on DA, against the leader's",
            ),
          ]),
    ],
  }
}

const lateness = ({ height, waitedMs }: Late) => `block ${height + 1} was made ${duration(waitedMs)} ago`

function submitFindings(
  { submitted }: DaStalls,
  { host }: MemberInspection,
  access: readonly DaAccess[],
): Finding[] {
  if (submitted === null) return []
  const { name } = host.spec
  const why = 'blocks that are not on DA are not final, and only this cluster has them'
  const seen = `${lateness(submitted)}, and is not submitted`
  if (submitted.rises)
    return [warns(name, 'it leads and catches up with DA', why, 'wait, and check again', seen)]
  const blocker = access.find((one) => one.host === host)?.findings.find(({ level }) => level === 'blocks')
  return [
    blocks(
      name,
      `it leads, and no block after ${submitted.height} reaches DA`,
      why,
      blocker?.cure ?? readLog(host),
      seen,
    ),
  ]
}

async function includedFindings(
  context: StepContext,
  { included }: DaStalls,
  running: readonly MemberInspection[],
  access: readonly DaAccess[],
): Promise<Finding[]> {
  const why = 'its pruning and its final blocks stop there; as leader it would not catch up'
  const late = await Promise.all(
    included.map(async (one) => {
      const member = running.find(({ host }) => host === one.host)
      const isAsked = !one.rises && access.some(({ host, head }) => host === one.host && head !== null)
      return {
        ...one,
        member,
        isAsked,
        isLost: isAsked && member !== undefined && (await hasLostItsPlace(context, one.host, member.config)),
      }
    }),
  )
  const areAllLost = late.filter(({ isLost }) => isLost).length === running.length
  return late.map((one) => {
    const { name } = one.host.spec
    const seen = `${lateness(one)} and is submitted, but it has not seen that block on DA`
    if (one.rises)
      return warns(
        name,
        'it catches up with DA',
        'if it is elected before that, its DA-included height stops',
        'wait, and check again',
        seen,
      )
    const found = (what: string, cure: string) =>
      blocks(name, `its DA-included height stays at ${one.height}${what}`, why, cure, seen)
    if (!one.isAsked) return found('', 'fix its way to DA first: see the other finding of this node')
    if (areAllLost)
      return found(
        ', and DA has pruned what follows',
        `take an archival DA node for the members, and ${byRestart(one.host.spec)}`,
      )
    if (one.isLost) return found(', and DA has pruned what follows', `evha repair RUNBOOK ${name}`)
    return found('', one.member?.hasKeeper === false ? fixAndRestart : 'evha restart RUNBOOK')
  })
}

const fixAndRestart = 'evha check RUNBOOK --fix; evha restart RUNBOOK'

/** A working keeper is some DA blocks behind; this is an hour of Celestia's. */
const staleHeights = 600

/** A member without a fresh start height reads DA from one that DA will have pruned. */
async function startFindings(
  context: StepContext,
  { host, config, hasKeeper, isContained }: MemberInspection,
): Promise<Finding[]> {
  const { spec } = host
  const [kept, at] = await Promise.all([keptStartHeight(context, host), includedAt(context, host)])
  if (hasKeeper && (at === null || at - kept <= staleHeights || kept === 0)) return []
  const keeper = keeperFile(spec)
  const unit = unitPath(spec)
  const commands = [
    writeDaStart('', keeper.path, keeper.text).argv,
    setStartHeight(spec, await startHeightFor(context, host)).argv,
    sh('add-da-start.sh', {
      unit,
      word: isContained ? '' : daStartWord,
      lines: daStartLines(daStartPlace(spec, config)),
      compose: isContained ? containerFiles(containerDir(spec)).compose : '',
      entrypoint: entrypointLine(spec),
    }),
  ]
  const finding = warns(
    spec.name,
    hasKeeper
      ? 'its DA start height is not renewed'
      : "at every start it reads DA from the chain's first height",
    'once DA has pruned that height, its DA-included height stops at its next start',
    fixAndRestart,
    hasKeeper
      ? `it would start at DA height ${kept}, and has included a block of ${at}`
      : `${unit} does not run ${keeper.path}`,
  )
  return [
    { ...finding, fix: { commands, undo: `mv ${unit}.before-da-start ${unit}; systemctl daemon-reload` } },
  ]
}
