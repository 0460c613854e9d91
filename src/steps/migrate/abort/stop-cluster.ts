import { EvhaError } from '../../../base/errors.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { stopForGood } from '../../../cluster/stop/member.ts'
import { claim } from '../../../host/fence/claim.ts'
import { parseDecision, readDecisionFile } from '../../../host/fence/decision.ts'
import { listPermits, takePermit } from '../../../host/fence/permits.ts'
import { lockDir } from '../../../host/files/tree.ts'
import { disableUnit } from '../../../host/systemd/systemd.ts'
import { isUnitUp, unitStateOn } from '../../../host/systemd/unit-state.ts'
import { storeIsFree } from '../../../host/transfer/store.ts'
import { whoDrives } from '../../../host/who.ts'
import { runCommand, runOk, until } from '../../../step-kit/run-command.ts'
import { done, type Host, notYet } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'

/** A copy ends with its link; this waits until its process has released the store. */
const copyEndsTimeoutMs = 30_000

/**
 * A run that was interrupted before its preparations may never have claimed the source. It must not undo another run's
 * work there, so it claims the source now or stops.
 */
async function claimIfUnclaimed(context: MigrationContext): Promise<void> {
  const { source, run, facts } = context
  if (facts.preparePeers !== undefined) return
  const { name } = source.spec
  const stands = parseDecision(await runOk(context, source, readDecisionFile(source.spec)))
  if (stands?.decision === 'committed' && stands.run !== run)
    throw takenBy(name, stands.run, 'has migrated this chain to a cluster')
  const claimed = await runCommand(context, source, claim(source.spec, run, whoDrives()))
  if (claimed.exitCode !== 0) throw takenBy(name, claimed.stdout.trim(), 'has claimed it')
}

function takenBy(name: string, run: string, what: string): EvhaError {
  return new EvhaError({
    kind: 'locked',
    message: `${name}: the run ${run} ${what}; this run has changed nothing there, so there is nothing to undo`,
    changedAnything: 'no',
    retryable: false,
    hint: 'continue that run on the workstation where it began',
  })
}

export const killCopies: MigrationStep<'killCopies'> = {
  name: 'killCopies',
  plan: () => ['wait until no copy writes to a peer any more'],
  apply: async (context) => {
    await claimIfUnclaimed(context)
    await onReachable(context, context.peers, async (peer) => {
      if (await isUnitUp(context, peer)) return
      const free = await until(context, { timeoutMs: copyEndsTimeoutMs, everyMs: 500 }, async () =>
        (await runCommand(context, peer, storeIsFree(peer.spec))).exitCode === 1 ? null : true,
      )
      if (free === null)
        context.tell(`${peer.spec.name}: something still holds the lock of ${lockDir(peer.spec)}`)
    })
    return {}
  },
  verify: (_context, measured) =>
    Promise.resolve(measured === undefined ? notYet('evha has not seen the copies end yet') : done({})),
}

/** Prevents every later start of this peer's member; a running one continues. */
export async function revokeOn(context: MigrationContext, peer: Host): Promise<void> {
  await runOk(context, peer, takePermit(peer.spec, 'raft'))
  const unit = await unitStateOn(context, peer)
  if (unit.unitFileState === 'enabled') await runOk(context, peer, disableUnit(peer.spec.unit))
}

export const revokePermits: MigrationStep<'revokePermits'> = {
  name: 'revokePermits',
  plan: ({ peers }) => [`remove the Raft permits from ${peers.length} peers and disable their units`],
  apply: (context) => onReachable(context, context.peers, (peer) => revokeOn(context, peer)),
  verify: async (context) => {
    const left: string[] = []
    const reached = await onReachable(context, context.peers, async (peer) => {
      if ((await runOk(context, peer, listPermits(peer.spec))).includes('raft')) left.push(peer.spec.name)
    })
    return left.length === 0 ? done(reached) : notYet(`${left.join(', ')}: the Raft permit is still there`)
  },
}

export const stopRaft: MigrationStep<'stopRaft'> = {
  name: 'stopRaft',
  plan: ({ peers }) => [`stop the Raft process on ${peers.length} peers and check that it is gone`],
  apply: (context) => onReachable(context, context.peers, (peer) => stopForGood(context, peer)),
  verify: async (context) => {
    const up: string[] = []
    const reached = await onReachable(context, context.peers, async (peer) => {
      if (await isUnitUp(context, peer)) up.push(peer.spec.name)
    })
    return up.length === 0 ? done(reached) : notYet(`${up.join(', ')}: the Raft process still runs`)
  },
}
