import { fencingToken } from '../../../host/dead-man/commands.ts'
import { parseDecision, readDecisionFile } from '../../../host/fence/decision.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../../step-kit/step.ts'
import type { ReplaceFacts } from '../facts.ts'
import { nextPlace } from '../next.ts'
import { decideForNew, switchSourceOver } from './decision.ts'
import { spareMembers, stayDown } from './start-waiting.ts'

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
    await Promise.all([context.journalKept(), stayDown(context, spareMembers(context))])
    await decideForNew(context)
    await switchSourceOver(context)
    return undefined
  },
  verify: async (context) => {
    const { source } = context
    const { run, attempt } = fencingToken(context)
    const stands = parseDecision(await runOk(context, source, readDecisionFile(nextPlace(source.spec))))
    if (stands?.decision !== 'committed' || stands.run !== run || stands.attempt !== attempt)
      return notYet(`${source.spec.name}: the decision file does not say "committed" yet`)
    return done({ over: [source.spec.name, ...fact(context, 'startWaiting').waits] })
  },
  irreversible: 'the new members may make a block from here on',
  keepsJournal: 'beside',
}
