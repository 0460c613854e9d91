import { heightOf } from '../shared/chain/head.ts'
import { installMemberFence } from '../shared/host/fence/member-fence.ts'
import { allowRaft } from '../shared/host/fence/permits.ts'
import { killForGood, readUnit, showUnit, startAgain } from '../shared/host/systemd/systemd.ts'
import { runOk } from '../shared/run-command.ts'
import { done, fact, notYet, type Step } from '../shared/step.ts'
import type { RepairFacts } from './facts.ts'
import { holderOf, mustHold, release } from './hold.ts'
import { endFullNodeOf, startClient } from './led-client.ts'
import { memberOf } from './sides.ts'

export const startMember: Step<'startMember', RepairFacts> = {
  name: 'startMember',
  plan: (context) => [`${memberOf(context).spec.name}: enable its unit and start it`],
  precheck: async (context) => {
    // Without replaced files there is no hold of this run, but another run may have installed its own.
    if ((await holderOf(context, memberOf(context))) !== '') await mustHold(context)
  },
  apply: async (context) => {
    const member = memberOf(context)
    const { unit } = member.spec
    if (fact(context, 'weighRepair').client === 'start') await startClient(context, fact(context, 'check'))
    await endFullNodeOf(context)
    await runOk(context, member, installMemberFence(member.spec))
    await runOk(context, member, release(member.spec))
    await runOk(context, member, allowRaft(member.spec))
    const { active } = readUnit(await runOk(context, member, showUnit(unit)))
    // A hanging process reacts to nothing but SIGKILL.
    if (active === 'active' && (await heightOf(context, member)) === null)
      await runOk(context, member, killForGood(unit))
    await runOk(context, member, startAgain(unit))
    return undefined
  },
  verify: async (context) => {
    const member = memberOf(context)
    const { active, unitFileState, invocation } = readUnit(
      await runOk(context, member, showUnit(member.spec.unit)),
    )
    if (unitFileState === 'disabled') return notYet(`${member.spec.name}: ${member.spec.unit} is disabled`)
    // systemd restarts a node that ends at once; the next step reads its log.
    return active === 'inactive' ? notYet(`${member.spec.name}: it was not started`) : done({ invocation })
  },
  keepsJournal: 'first',
}
