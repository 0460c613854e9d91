// What must hold right before the stop. Otherwise the run goes back without a downtime.

import { type WindowPart, windowPartNames } from '../../../base/names.ts'
import { runbookRoute, type Starters } from '../../../chain/needs-da.ts'
import { configOn } from '../../../host/systemd/started-node.ts'
import type { MigrationContext } from '../facts.ts'
import { sumP50 } from '../gates/prediction.ts'
import { refuseSpentBudget } from './round.ts'

/** The members of the first majority. The others join a chain that makes blocks. */
export const firstMembers = ({ source, peers, quorum, facts }: MigrationContext): Starters => ({
  hosts: [source, ...peers.slice(0, quorum - 1)],
  // The source still has the single sequencer's files.
  routeOf: (context, host) => (host === source ? runbookRoute : configOn)(context, host),
  answerMs: facts.weighCutover?.daAnswerMs,
})

/** The budget counts up to the decision. */
export const isBudgeted = ({ name }: { readonly name: WindowPart }): boolean =>
  windowPartNames.indexOf(name) <= windowPartNames.indexOf('decision')

/** Slow preparations may have left too little of the budget for the rest. */
export function refuseLateStop(context: MigrationContext): void {
  const ahead = (context.facts.weighCutover?.parts ?? []).filter(
    (part) => isBudgeted(part) && part.name !== 'block',
  )
  refuseSpentBudget(
    context,
    context.now() + sumP50(ahead),
    'too little of the downtime budget is left, so evha has not stopped the chain',
  )
}
