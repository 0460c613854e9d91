import { refuseChanged } from '../../../check/preflight/starts/changes.ts'
import { fencingToken, readArmed } from '../../../host/dead-man/commands.ts'
import { succeeds } from '../../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../../step-kit/step.ts'
import { refuseLeaversUp } from '../change.ts'
import type { ReplaceFacts } from '../facts.ts'
import { decisionOf } from './decision.ts'
import { hostsThat } from './sides.ts'
import { putBack, startAsBefore, takeNext } from './swap.ts'

export const arm: Step<'arm', ReplaceFacts> = {
  name: 'arm',
  plan: ({ runbook, source }) => [
    `write "open" into a decision file on ${source.spec.name}`,
    `arm the dead-man switch on each member that stays: after ${runbook.window.deadManSeconds} s without a heartbeat of this workstation it starts its member again as it was`,
  ],
  precheck: async (context) => {
    await refuseLeaversUp(context, fact(context, 'check'))
    await refuseChanged(context, hostsThat(context, 'stays'))
  },
  apply: async (context) => {
    await decisionOf(context).arm(hostsThat(context, 'stays'), ({ spec }) => ({
      restoreOld: [putBack(context, spec)],
      startOld: startAsBefore(context, spec),
      startNew: takeNext(context, spec),
    }))
    return undefined
  },
  verify: async (context) => {
    const key = fencingToken(context)
    for (const host of hostsThat(context, 'stays')) {
      if (!(await succeeds(context, host, readArmed(host.spec, key))))
        return notYet(`${host.spec.name}: its dead-man switch is not armed`)
    }
    return done({ epoch: key.epoch })
  },
  keepsJournal: 'first',
}
