import { onReachable } from '../../../cluster/reach.ts'
import { stopForGood } from '../../../cluster/stop/member.ts'
import { endDeadMan, fencingToken } from '../../../host/dead-man/commands.ts'
import { changeDecision, parseDecision, readDecisionFile } from '../../../host/fence/decision.ts'
import { contradiction, runOk } from '../../../step-kit/run-command.ts'
import { done, notYet } from '../../../step-kit/step.ts'
import { handed } from '../cutover/handovers.ts'
import { storeLockDir } from '../cutover/store-lock.ts'
import type { MigrationStep } from '../facts.ts'
import { revokeOn } from './stop-cluster.ts'

/** The operator's information about unreachable peers, which are fewer than a quorum. */
export const membersLeft = (names: readonly string[]): string =>
  `${names.join(', ')}: not reached. A node that was started there may keep waiting, but makes no block; \`evha abort\` stops it once the host answers`

export const disarm: MigrationStep<'disarm'> = {
  name: 'disarm',
  plan: ({ source, peers }) => [
    `end the dead-man switches of ${peers.length} peers, each after its member`,
    `end the process that locks the store of ${source.spec.name}; its dead-man switch stays until the node has started`,
  ],
  apply: async (context) => {
    const { revokePermits, stopRaft } = context.facts
    const missed = new Set([...(revokePermits?.unreached ?? []), ...(stopRaft?.unreached ?? [])])
    // The dead-man of an unreachable peer acts by itself, because it hears nothing from evha.
    const { unreached } = await onReachable(context, context.peers, async (peer) => {
      // The peer can be reached again. Its member must be stopped first, because its dead-man will no longer do that.
      if (missed.has(peer.spec.name)) {
        await revokeOn(context, peer)
        await stopForGood(context, peer)
      }
      await runOk(context, peer, endDeadMan(peer.spec))
    })
    if (unreached.length > 0) context.tell(membersLeft(unreached))
    // A start of the fenced unit may still be in progress; it must be refused before the store is free.
    await handed.refusal.peek(context)?.catch(() => undefined)
    await context.ops.killDetached(context.source.remote, storeLockDir(context))
    return { unreached }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured === undefined
        ? notYet('the dead-man switches and the process that locks the store still run')
        : done(measured),
    ),
}

export const returnDecision: MigrationStep<'returnDecision'> = {
  name: 'returnDecision',
  plan: ({ source }) => [`change the decision file on ${source.spec.name} from open to returned`],
  apply: async (context) => {
    const { source } = context
    const stands = parseDecision(await runOk(context, source, readDecisionFile(source.spec)))
    const key = fencingToken(context)
    const ours = stands?.run === key.run && stands.attempt === key.attempt
    if (ours && stands.decision === 'open')
      // A commit may win at this very moment; `verify` reads the decision.
      await source.remote.run(changeDecision(source.spec, ['open'], 'returned', key), context.signal)
    return undefined
  },
  verify: async (context) => {
    const { source } = context
    const stands = parseDecision(await runOk(context, source, readDecisionFile(source.spec)))
    const key = fencingToken(context)
    if (stands === null || stands.decision === 'returned') return done({ decision: 'returned' })
    if (stands.run !== key.run)
      throw contradiction(`${source.spec.name}: the decision file belongs to the run ${stands.run}`)
    if (stands.decision === 'committed') return done({ decision: 'committed' })
    return notYet(`${source.spec.name}: the decision file still says ${stands.decision}`)
  },
}
