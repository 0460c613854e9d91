import { copyRunning, goodFollower } from '../../cluster/copy-running.ts'
import { runOk } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import { clientKeptAt, clientPlace } from './client-aside.ts'
import type { RepairFacts } from './facts.ts'
import { mustHold } from './hold.ts'
import { leadClient } from './led-client.ts'
import { markIn, markOld, readMark, unmark } from './own-store.ts'
import { memberOf, othersOf, type RepairContext } from './sides.ts'

/**
 * A node without a vote leads the client to the head, because a replaying member may be elected, and the chain would
 * be down. The client is then ahead of the member's store and cannot go back (node.md: ev-reth), so the store gets
 * the missing blocks last.
 */
export const healClient: Step<'healClient', RepairFacts> = {
  name: 'healClient',
  plan: (context) => {
    const { name } = memberOf(context).spec
    return [
      `${name}: if its execution client has different blocks, set the client's data aside; sync the client to the head with a temporary full node`,
      `copy the blocks that were made meanwhile to the store of ${name}`,
    ]
  },
  precheck: mustHold,
  apply: async (context) => {
    const member = memberOf(context)
    const found = fact(context, 'check')
    const { client = 'lead', copyOn } = fact(context, 'weighRepair')
    await runOk(context, member, markOld(member.spec, context.run))
    const others = othersOf(context)
    const good =
      others.find(({ spec }) => spec.name === copyOn) ?? (await goodFollower(context, othersOf(context)))
    const head = await leadClient(context, found, { need: client, good })
    const bytes = await copyRunning(context, good, [member])
    await runOk(context, member, unmark(member.spec, 'client', context.run))
    return { head, bytes }
  },
  verify: async (context, measured) => {
    const member = memberOf(context)
    const printed = await runOk(context, member, readMark(member.spec, context.run))
    const { lacks } = markIn(printed, 'client', context.run)
    if (lacks !== '') return notYet(`${member.spec.name}: ${lacks}`)
    return done({ head: measured?.head ?? 0, bytes: measured?.bytes ?? 0, keptAt: keptAt(context) })
  },
  keepsJournal: 'first',
}

/** Where the client's old data lies; '' when it kept it. */
function keptAt(context: RepairContext): string {
  const place = clientPlace(memberOf(context).spec, context.facts.check)
  const { client = 'lead' } = fact(context, 'weighRepair')
  return place === null || client === 'lead' ? '' : clientKeptAt(place, context.run)
}
