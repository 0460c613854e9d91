import { rethrowUnless } from '../../../base/errors.ts'
import { downtimeAfter } from '../../../chain/downtime.ts'
import { removeKeyCopiesOn } from '../../../cluster/keys/remove-copies.ts'
import { helpersLeft } from '../../../cluster/member/helpers.ts'
import { dropInFor } from '../../../cluster/member/install-base.ts'
import { endWaitingContainer } from '../../../cluster/member/install-container.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { awaitFirstBlock } from '../../../cluster/single/first-block.ts'
import { daWaitMs } from '../../../cluster/start.ts'
import { clientsBack } from '../../../evm/clients-back.ts'
import { fitClient, fitRetiredClients } from '../../../evm/fit-client.ts'
import { removeFullNode } from '../../../evm/warm-up/end.ts'
import { hasClients } from '../../../evm/warm-up/warm-up.ts'
import { endDeadMan, fencingToken, removeDeadMan } from '../../../host/dead-man/commands.ts'
import { claimLeft, endClaim } from '../../../host/fence/claim.ts'
import { changeDecision } from '../../../host/fence/decision.ts'
import { removeMemberFence } from '../../../host/fence/member-fence.ts'
import { beforeDir, restoreOwnFiles } from '../../../host/files/before.ts'
import { installInOrder } from '../../../host/files/install-file.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { removeGuard } from '../../../host/guard/member-guard.ts'
import { endRestoring } from '../../../host/start-files/start-files.ts'
import { isUp, reloadUnits, startAgain } from '../../../host/systemd/systemd.ts'
import { permitDropInPath } from '../../../host/systemd/unit-files.ts'
import { isUnitUp, unitStateOn } from '../../../host/systemd/unit-state.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import { done, fact, type Host, notYet } from '../../../step-kit/step.ts'
import { release } from '../../../traffic/intake.ts'
import { single } from '../../../traffic/proxy-config.ts'
import { seenUsers } from '../../../traffic/users.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { keepPeerEdits } from '../prepare-again.ts'
import { filesOf } from '../tried-files.ts'
import { keepArmed } from './dead-man-switch.ts'
import { mustBeForbidden } from './forbid-raft.ts'
import { goingAlone } from './return-to-single.ts'

const newBlockTimeoutMs = 60_000

export const startSingle: MigrationStep<'startSingle'> = {
  name: 'startSingle',
  plan: ({ source }) => [
    `restore the old config, the old unit and the key of ${source.spec.name}, and start it as the single sequencer`,
  ],
  precheck: mustBeForbidden,
  apply: async (context) => {
    const { source } = context
    const { spec } = source
    if (context.dryRun || !(await isUnitUp(context, source))) {
      // The commit is taken back already, unless an earlier evha version began this rollback.
      await runOk(context, source, changeDecision(spec, ['committed'], 'returned', fencingToken(context)))
      await keepArmed(context, source)
      await fitClient(context, source, {})
      for (const command of goingAlone(context)) await runOk(context, source, command)
      await runOk(context, source, startAgain(spec.unit))
    }
    // The hold of the cutover may not have ended yet.
    await release(context, single)
    return { heightBefore: fact(context, 'restoreBest').height }
  },
  verify: async (context, measured) => {
    const { source } = context
    const unit = await unitStateOn(context, source)
    // The next step finds out why a node has ended at once.
    if (!isUp(unit) && measured === undefined)
      return notYet(`${source.spec.name}: ${source.spec.unit} is ${unit.active}`)
    return done({ heightBefore: fact(context, 'restoreBest').height })
  },
  irreversible: 'the single sequencer produces blocks that the stopped members do not have',
  keepsJournal: 'first',
}

/** A peer that does not answer keeps evha's files, behind the fence; the chain continues without it. */
async function restorePeerFiles(context: MigrationContext, peer: Host): Promise<void> {
  try {
    // A finish that failed may have moved the fence into the unit that is replaced now.
    if (!(await fileExists(context, peer, permitDropInPath(peer.spec))))
      await installInOrder(context, peer, [dropInFor(peer.spec, 'raft')])
    await runOk(context, peer, removeMemberFence(peer.spec))
    await runOk(context, peer, removeGuard(peer.spec))
    await keepPeerEdits(context, peer, 'replaced')
    await runOk(context, peer, restoreOwnFiles(peer.spec))
    await runOk(context, peer, reloadUnits())
  } catch (thrown) {
    rethrowUnless(thrown)
    context.tell(`${thrown.message}; its own old files are in ${beforeDir(peer.spec)}`)
  }
}

export const seeSingleBlock: MigrationStep<'seeSingleBlock'> = {
  name: 'seeSingleBlock',
  plan: ({ source }) => [
    `wait for a new block of ${source.spec.name}`,
    'remove the copies of key, passphrase and tokens that evha made on the other hosts',
  ],
  apply: async (context) => {
    // With its permit and an enabled unit, the node needs no dead-man any more.
    await runOk(context, context.source, endDeadMan(context.source.spec))
    const above = fact(context, 'startSingle').heightBefore
    const timeoutMs = newBlockTimeoutMs + daWaitMs(context.facts.weighCutover?.daAnswerMs)
    const block = await awaitFirstBlock(context, context.source, {
      above,
      timeoutMs,
      restore: filesOf.sequencerAgain,
    })

    await onReachable(context, context.nodes, async (host) => {
      await runOk(context, host, removeDeadMan(host.spec))
      await runOk(context, host, endWaitingContainer(host.spec))
    })
    await runOk(context, context.source, reloadUnits())
    if (hasClients(context))
      await onReachable(context, context.peers, (peer) => removeFullNode(context, peer))
    await Promise.all(context.peers.map((peer) => restorePeerFiles(context, peer)))
    await fitRetiredClients(context, context.peers, fact(context, 'rankStores').heights)
    const secrets = await removeKeyCopiesOn(context, context.peers, context.source, fact(context, 'check'))
    await endClaim(context)
    return { ...block, secrets, ...(await endRestoring(context, context.nodes, 'remove')) }
  },
  verify: async (context, measured) => {
    const claimed = await claimLeft(context)
    if (claimed !== null) return notYet(claimed)
    const before = fact(context, 'startSingle').heightBefore
    const height = measured?.height
    if (height === undefined) return notYet(`${context.source.spec.name}: no new block was seen yet`)
    const standstill = await downtimeAfter(context, context.source, before)
    return done({
      ...measured,
      height,
      helpers: await helpersLeft(context, context.nodes),
      ...(standstill === null ? {} : { standstill }),
      ...(await seenUsers(context)),
      ...(await clientsBack(context, context.nodes, height)),
    })
  },
  irreversible: 'the single sequencer produces blocks',
  keepsJournal: 'first',
}
