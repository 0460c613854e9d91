import { onReachable } from '../../cluster/reach.ts'
import { removeFullNode } from '../../evm/warm-up/end.ts'
import { hasClients } from '../../evm/warm-up/warm-up.ts'
import { markReplaced } from '../../host/container/hold.ts'
import { claimLeft, endClaim } from '../../host/fence/claim.ts'
import { fileExists } from '../../host/files/swap.ts'
import { kept, permitDropInPath } from '../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, notYet } from '../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from './facts.ts'
import { describeLeftBehind, howToFetchFinalFiles, oldServiceNotes } from './finish/left-behind.ts'
import { makePermanent } from './finish/make-permanent.ts'
import { onlyEmptyNotes } from './gates/only-empty.ts'
import { membersOf } from './members.ts'

/** Makes the drop-in part of the unit and removes what only the migration needed. */
export const finish: MigrationStep<'finish'> = {
  name: 'finish',
  withoutLost: 'any',
  plan: ({ nodes, source }) => [
    `on ${nodes.length} nodes: make the fence a part of the unit, so that it starts only as a member of this cluster`,
    `remove the migration's working files on ${source.spec.name}; its old unit and config stay in ${kept(source.spec).unit.replace(/\/[^/]*$/, '')}`,
  ],
  apply: async (context) => {
    await onEach(membersHere(context), (host) => makePermanent(context, host))
    await removeFullNodes(context)
    const serviceNotes = await retireOldService(context)
    await endClaim(context)
    for (const note of [...serviceNotes, ...onlyEmptyNotes(context.facts.soak)]) context.tell(note)
    for (const line of howToFetchFinalFiles(membersHere(context))) context.tell(line, 'detail')
    return undefined
  },
  verify: async (context) => {
    for (const host of membersHere(context)) {
      if (await fileExists(context, host, permitDropInPath(host.spec)))
        return notYet(`${host.spec.name}: the drop-in is still there`)
      const unit = await unitStateOn(context, host)
      if (unit.needsReload) return notYet(`${host.spec.name}: systemd has not read the final unit`)
    }
    const left = await Promise.all(membersHere(context).map((host) => describeLeftBehind(context, host)))
    const claimed = await claimLeft(context)
    if (claimed !== null) return notYet(claimed)
    return done({ leftBehind: [...left, ...(await oldServiceNotes(context))] })
  },
  irreversible: 'the old unit is put away; after that only `evha recover` leads back',
  keepsJournal: 'first',
}

/** The members without those whose hosts are lost. */
const membersHere = (context: MigrationContext) =>
  membersOf(context).filter((host) => context.nodes.includes(host))

/** Removes the full nodes that kept the peers' execution clients in sync before the cutover. */
async function removeFullNodes(context: MigrationContext): Promise<void> {
  if (hasClients(context)) await onReachable(context, context.peers, (peer) => removeFullNode(context, peer))
}

/** Marks the sequencer's old compose service as replaced, if it had one. Returns what the operator has to do about it. */
async function retireOldService(context: MigrationContext): Promise<string[]> {
  const notes = await oldServiceNotes(context)
  if (notes.length > 0) await runOk(context, context.source, markReplaced(context.source.spec.binary))
  return notes
}
