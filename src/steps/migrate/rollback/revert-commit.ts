import { type Command, script } from '../../../base/command.ts'
import { rethrowUnless } from '../../../base/errors.ts'
import { hasFallback, prepareToGoAlone } from '../../../check/preflight/starts/last-check.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { stopForGood } from '../../../cluster/stop/member.ts'
import {
  deadManWasFirst,
  disarmDeadMan,
  endDeadMan,
  fencingToken,
  whileArmed,
} from '../../../host/dead-man/commands.ts'
import { changeDecision } from '../../../host/fence/decision.ts'
import { permitDirs, takePermit } from '../../../host/fence/permits.ts'
import { disableUnit } from '../../../host/systemd/systemd.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { runOk, stuck } from '../../../step-kit/run-command.ts'
import { fact, type Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import { membersOf } from '../members.ts'
import { inspectSwitch, keepArmed } from './dead-man-switch.ts'
import { mustBeForbidden } from './forbid-raft.ts'
import { keepDown, mayKeep, overtaken } from './hold-down.ts'

/**
 * Gives the chain to the source alone. That is one change on one host, so there is no state in between. First evha
 * disarms so many peers that the others need the source for a quorum. Then it changes the source's decision file, under
 * the lock of its dead-man switch. If evha is lost before that, the cluster returns; afterwards the source runs alone.
 */
export async function revertCommit(context: MigrationContext): Promise<void> {
  const { source } = context
  const { spec } = source
  await keepDown(context, 'ranked')
  // The source may have been silent just now. As a member again, its guard may have changed the store that was ranked.
  if (mayKeep(context) && !context.dryRun && (await inspectSwitch(context, source)) === 'wentOn')
    throw overtaken(context, [spec.name])
  await keepArmed(context, source)
  // After the operator's own choice, or a height that was signed twice, evha does not start the cluster by itself.
  const mayReturn = hasFallback(context.facts.weighRollback) && mayKeep(context)
  await prepareToGoAlone(context, source, fact(context, 'rankStores'), mayReturn)
  await disarmPeerSwitches(context)
  await mustBeForbidden(context)
  const key = fencingToken(context)
  const change = unlessRaftPermitted(spec, changeDecision(spec, ['committed'], 'returned', key))
  await runOk(context, source, whileArmed(spec, key, change))
}

/**
 * Runs the command only while the host has no Raft permit. A dead-man switch that was interrupted while it restarted
 * the member has left one.
 */
export function unlessRaftPermitted(spec: NodeSpec, command: Command): Command {
  const dirs = permitDirs(spec)
  return {
    ...command,
    argv: script(
      `if [ -e "$1/raft" ] || [ -e "$2/raft" ]; then
  echo 'it is on its way into the cluster again' >&2
  exit ${deadManWasFirst}
fi
shift 2
"$@"`,
      dirs.durable,
      dirs.volatile,
      ...command.argv,
    ),
  }
}

/** Disarms exactly n - q peers, so that the others with the source are still a quorum. */
async function disarmPeerSwitches(context: MigrationContext): Promise<void> {
  const { peers, nodes, quorum } = context
  const members = membersOf(context)
  let left = nodes.length - quorum
  // A host that never was a member does not matter for a quorum.
  for (const peer of peers.toSorted((a, b) => Number(members.includes(a)) - Number(members.includes(b)))) {
    if (left === 0) return
    try {
      await runOk(context, peer, disarmDeadMan(peer.spec, fencingToken(context), 'nothing'))
      left -= 1
    } catch (thrown) {
      rethrowUnless(thrown, 'unreachable')
    }
  }
  if (left > 0) throw stuck('too few peers answer; the others could still be running as a majority')
}

/** After the commit is taken back no peer may run again. One that does not answer finds no quorum. */
export async function endPeers(context: MigrationContext): Promise<void> {
  await onReachable(context, context.peers, async (peer: Host) => {
    const { spec } = peer
    await runOk(context, peer, endDeadMan(spec))
    if (context.dryRun) return
    await runOk(context, peer, takePermit(spec, 'raft'))
    await stopForGood(context, peer)
    const unit = await unitStateOn(context, peer)
    if (unit.unitFileState === 'enabled') await runOk(context, peer, disableUnit(spec.unit))
  })
}
