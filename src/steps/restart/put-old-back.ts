import { WhyNot } from '../../base/why-not.ts'
import { healthyWithin } from '../../cluster/healthy.ts'
import { clusterIn, nodeAtTurn } from '../../cluster/in-turn.ts'
import { backTimeoutMs } from '../../cluster/start.ts'
import { done, notYet, type Step, waitFor } from '../../step-kit/step.ts'
import { withoutIntake } from '../../traffic/intake.ts'
import type { RestartFacts } from './facts.ts'
import { restartWith, stoppingOf } from './new-files.ts'
import { hasOtherState } from './verify-rejoin.ts'

export const putOldBack: Step<'putOldBack', RestartFacts> = {
  name: 'putOldBack',
  plan: (context) => [`give ${nodeAtTurn(context).spec.name} its old files back, and restart it`],
  apply: async (context) => {
    const host = nodeAtTurn(context)
    context.tell(`${host.spec.name} gets its old files back`)
    await withoutIntake(context, { ...stoppingOf(context, [host]), insists: true }, () =>
      restartWith(context, host, 'old'),
    )
    return {}
  },
  verify: async (context, measured) => {
    const host = nodeAtTurn(context)
    const node = host.spec.name
    if (measured !== undefined && (await hasOtherState(context, host)))
      return done({ node, needsRepair: true })
    const timeoutMs = waitFor(measured, backTimeoutMs)
    const healthy = await healthyWithin(context, clusterIn(context), { timeoutMs })
    return healthy instanceof WhyNot ? notYet(healthy.why) : done({ node })
  },
  keepsJournal: 'first',
}
