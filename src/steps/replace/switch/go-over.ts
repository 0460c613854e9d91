import { done, fact, notYet, type Step } from '../../../step-kit/step.ts'
import type { ReplaceFacts } from '../facts.ts'
import { decisionNow, decisionOf, switchSourceOver } from './decision.ts'
import { spareMembers } from './start-waiting.ts'

/**
 * One change of one file on the source decides. Before it only the old list can have a quorum, because the waiting
 * members vote for the source as it was. After it only the new list can, because no member that stays can start with
 * its old Raft directory any more.
 */
export const goOver: Step<'goOver', ReplaceFacts> = {
  name: 'goOver',
  plan: ({ source }) => [
    'disarm the dead-man switches of the members that the first majority does not need: they stay down until the chain continues',
    `change the decision file on ${source.spec.name} from open to committed; install the new Raft directory and the new member list there, and start the node`,
  ],
  apply: async (context) => {
    const decision = decisionOf(context)
    await Promise.all([context.journalKept(), decision.disarm(spareMembers(context))])
    await decision.commit()
    await switchSourceOver(context)
    return undefined
  },
  verify: async (context) => {
    const { source } = context
    if ((await decisionNow(context)) !== 'committed')
      return notYet(`${source.spec.name}: the decision file does not say "committed" yet`)
    return done({ over: [source.spec.name, ...fact(context, 'startWaiting').waits] })
  },
  irreversible: 'the new members may make a block from here on',
  keepsJournal: 'beside',
}
