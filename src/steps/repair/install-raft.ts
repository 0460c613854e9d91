import { bootstrapAgain, stampOf } from '../../cluster/member/trial/smoke.ts'
import type { TrialContext } from '../../cluster/member/trial/trial.ts'
import { readStamp } from '../../host/files/stamp.ts'
import { runOk } from '../../step-kit/run-command.ts'
import { done, notYet, type Step } from '../../step-kit/step.ts'
import type { RepairFacts } from './facts.ts'
import { mustHold } from './hold.ts'
import { memberOf, type RepairContext } from './sides.ts'

/** The member is stopped, so the trial uses its own unit and Raft directory. */
const onTrial = ({ facts, ...context }: RepairContext): TrialContext => ({
  ...context,
  facts: facts.check === undefined ? {} : { check: facts.check },
  besideLive: false,
})

/**
 * Makes a new Raft directory that names all members, out of reach of the others (node.md: Late joiner). It has no
 * entries, so the node wins no election before the leader has updated it.
 */
export const installRaft: Step<'layRaft', RepairFacts> = {
  name: 'layRaft',
  plan: (context) => [
    `${memberOf(context).spec.name}: set its Raft directory aside, start the node's unit on an empty home in a private network until a new one names all members, then stop it`,
  ],
  precheck: mustHold,
  apply: async (context) => {
    const member = memberOf(context)
    const trial = onTrial(context)
    if ((await runOk(context, member, readStamp(member.spec))) !== stampOf(trial))
      await bootstrapAgain(trial, member)
    return undefined
  },
  verify: async (context) => {
    const member = memberOf(context)
    const stamp = stampOf(onTrial(context))
    return (await runOk(context, member, readStamp(member.spec))) === stamp
      ? done({ stamp })
      : notYet(`${member.spec.name}: its new Raft directory does not name the members yet`)
  },
  keepsJournal: 'first',
}
