import { heightOf } from '../../chain/head.ts'
import { releaseHolds } from '../../host/fence/hold.ts'
import { installMemberFence, recordedOn, writeRecord } from '../../host/fence/member-fence.ts'
import { allowRaft } from '../../host/fence/permits.ts'
import { readStamp, writeStamp } from '../../host/files/stamp.ts'
import { fileExists } from '../../host/files/swap.ts'
import { guardIfPossible } from '../../host/guard/member-guard.ts'
import { killForGood, restartUnit, startAgain } from '../../host/systemd/systemd.ts'
import { permitDropInPath } from '../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { runCommand, runOk } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import { keepPortsLimited, orLeftToCheck } from '../../traffic/member-ports.ts'
import type { RepairFacts } from './facts.ts'
import { holderOf, mustHold } from './hold.ts'
import { endFullNodeOf, startClient } from './led-client.ts'
import { askedOf, memberOf, type RepairContext, withoutMember } from './sides.ts'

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
    await fenceAndStamp(context)
    // An aborted recovery, or a halt, leaves its hold on a host that was away.
    await runOk(context, member, releaseHolds(member.spec, 'repair', 'recover', 'halt'))
    await runOk(context, member, allowRaft(member.spec))
    const { active } = await unitStateOn(context, member, unit)
    // A hanging process reacts to nothing but SIGKILL.
    if (active === 'active' && (await heightOf(context, member)) === null)
      await runOk(context, member, killForGood(unit))
    else if (active === 'active' && isRestartDue(context))
      await runCommand(context, member, restartUnit(unit))
    await runOk(context, member, startAgain(unit))
    return undefined
  },
  verify: async (context) => {
    const member = memberOf(context)
    const { active, unitFileState, invocation } = await unitStateOn(context, member)
    if (unitFileState === 'disabled') return notYet(`${member.spec.name}: ${member.spec.unit} is disabled`)
    // systemd restarts a node that ends at once; the next step reads its log.
    return active === 'inactive' ? notYet(`${member.spec.name}: it was not started`) : done({ invocation })
  },
  keepsJournal: 'first',
}

/** A watcher ends no node that answers. */
function isRestartDue(context: RepairContext): boolean {
  const { cure, restarts } = fact(context, 'weighRepair')
  return cure === 'start' && restarts === true && !askedOf(context).isUnattended
}

/** While a migration is open, its rollback starts only Raft directories with its stamp. */
async function fenceAndStamp(context: RepairContext): Promise<void> {
  const member = memberOf(context)
  const good = withoutMember(context).source
  const isOpen = await fileExists(context, good, permitDropInPath(good.spec))
  const stamp = isOpen ? await runOk(context, good, readStamp(good.spec)) : ''
  if (stamp !== '') await runOk(context, member, writeStamp(member.spec, stamp))
  await runOk(context, member, installMemberFence(member.spec))
  // The member may have been away while the chain's namespaces were changed.
  await runOk(context, member, writeRecord(member.spec, await recordedOn(context, good)))
  await guardIfPossible(context, member)
  await orLeftToCheck(context, keepPortsLimited)
}
