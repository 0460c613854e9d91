import { healthyWithin } from '../../cluster/healthy.ts'
import { clusterIn, nodeAtTurn } from '../../cluster/in-turn.ts'
import { backTimeoutMs } from '../../cluster/start.ts'
import { runOk } from '../../step/run-command.ts'
import { done, fact, notYet, type Step, waitFor } from '../../step/step.ts'
import { withoutIntake } from '../../traffic/intake.ts'
import type { RestartFacts } from './facts.ts'
import { restartWithOld } from './new-files.ts'

export const putOldBack: Step<'putOldBack', RestartFacts> = {
  name: 'putOldBack',
  plan: (context) => [`give ${nodeAtTurn(context).spec.name} its old files back, and restart it`],
  apply: async (context) => {
    const host = nodeAtTurn(context)
    context.tell(`${host.spec.name} gets its old files back`)
    const stopping = { who: [host], pace: fact(context, 'check'), until: 'empty', insists: true } as const
    await withoutIntake(context, stopping, () =>
      runOk(context, host, restartWithOld(host.spec, context.facts)),
    )
    return {}
  },
  verify: async (context, measured) => {
    const timeoutMs = waitFor(measured, backTimeoutMs)
    const whole = await healthyWithin(context, clusterIn(context), { timeoutMs })
    return typeof whole === 'string' ? notYet(whole) : done({ node: nodeAtTurn(context).spec.name })
  },
  keepsJournal: 'first',
}
