import { blocked } from '../../base/errors.ts'
import { raftLinkFindings } from '../../check/preflight/links.ts'
import { mountFindings } from '../../check/preflight/mounts.ts'
import { roomFindings } from '../../check/preflight/resource-findings.ts'
import { blocksInLog } from '../../check/rules/settings.ts'
import { pointless } from '../../cluster/found.ts'
import { probeMembers } from '../../cluster/members.ts'
import { markCutOff } from '../../cluster/raft-state.ts'
import { replayPace } from '../../evm/client-behind.ts'
import { inspectResources } from '../../host/inspect.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { refuseBlocked } from '../../step/finding.ts'
import type { Host } from '../../step/step.ts'
import { clientPlace, knownOfClient } from './client-aside.ts'
import { diagnose, whyNeedsPerson } from './diagnose.ts'
import type { Diagnosis, RepairFacts } from './facts.ts'
import { inspectDamage } from './inspect.ts'
import { askedOf, memberOf, othersOf, type RepairContext } from './sides.ts'

/** The time for a client to replay a block, from earlier runs. */
export const replayMsIn = ({ seen }: Pick<RepairContext, 'seen'>): number =>
  replayPace({ facts: {}, seen }).slowMsPerBlock

/** The problem of the member; null when it has none. Reads only. */
export async function examine(
  context: RepairContext,
  found: RepairFacts['check'],
): Promise<Diagnosis | null> {
  const [good] = othersOf(context)
  if (good === undefined) throw new Error('a cluster has other members')
  await refuseBadHost(context)
  const [config, damage] = await Promise.all([
    configOn(context, good),
    inspectDamage(context, memberOf(context), found),
  ])
  const { node, isUnattended } = askedOf(context)
  const why = isUnattended ? whyNeedsPerson(damage) : null
  if (why !== null) throw pointless(`${node} needs your attention: ${why}`, `evha repair RUNBOOK ${node}`)
  const { head, blockTimeMs } = found
  const diagnosis = diagnose(damage, {
    head,
    blocks: Math.floor(blocksInLog(config.raft)),
    blockTimeMs,
    replayMsPerBlock: replayMsIn(context),
  })
  if (diagnosis !== null) refuseUnhealable(memberOf(context), diagnosis, found)
  return diagnosis
}

/**
 * Throws with the commands to type when the runbook lacks the client's unit or directory, because evha can then neither
 * start the client nor replace its data.
 */
function refuseUnhealable({ spec }: Host, { says, client }: Diagnosis, found: RepairFacts['check']): void {
  const { name, unit } = spec
  const execution = knownOfClient(spec, found)
  const own = execution.unit ?? 'CLIENT.service'
  const dir = execution.dataDir ?? 'DATADIR'
  if (client === 'start' && execution.unit === undefined)
    throw blocked(
      `${name}: ${says}; the runbook does not say how to start it`,
      `on ${name}: systemctl restart ${own}; then type the command again. With execution.unit in the runbook evha starts it`,
    )
  if (client === 'fromStart' && clientPlace(spec, found) === null)
    throw blocked(
      `${name}: ${says}; the runbook does not say how to stop it and where its data is`,
      `on ${name}: systemctl stop ${unit} ${own}; mv ${dir} ${dir}.old; initialize it as at first, with the chain's genesis file; systemctl start ${own}; then type the command again. With execution.unit and execution.dataDir in the runbook evha does this`,
    )
}

/** Throws for what no new store or Raft directory cures: a missing mount, a full disk, a firewall. */
async function refuseBadHost(context: RepairContext): Promise<void> {
  const member = memberOf(context)
  const others = othersOf(context)
  const [mounts, { resources }, seen] = await Promise.all([
    mountFindings(context, member),
    inspectResources(context, member),
    probeMembers(context, [member, ...others]).then((all) => markCutOff(context, all)),
  ])
  const barred = seen[0]?.reason === 'cutOff' ? await raftLinkFindings(context, [member, ...others]) : []
  refuseBlocked([...mounts, ...roomFindings(member.spec, resources), ...barred], true)
}
