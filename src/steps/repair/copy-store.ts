import { copyRunning, endCopies, goodFollower } from '../../cluster/copy-running.ts'
import { installFiles } from '../../cluster/member/install-files.ts'
import { startFilesOf } from '../../cluster/member/missing-files.ts'
import { moveRaftDirAside } from '../../host/files/stamp.ts'
import { fileExists } from '../../host/files/swap.ts'
import { serviceUser } from '../../host/service-user.ts'
import { runOk } from '../../step-kit/run-command.ts'
import { done, notYet, type Step } from '../../step-kit/step.ts'
import type { RepairFacts } from './facts.ts'
import { mustHold } from './hold.ts'
import { filesIn, findLacks } from './inspect.ts'
import { markIn, readMark, renameDamaged, setAside, unmark } from './own-store.ts'
import { saveQueue } from './queue/old-queue.ts'
import { memberOf, othersOf, type RepairContext, withoutMember } from './sides.ts'

export const copyStore: Step<'copyStore', RepairFacts> = {
  name: 'copyStore',
  plan: (context) => {
    const { name, paths } = memberOf(context).spec
    return [
      `${name}: save the transactions of its queue, set its store aside in ${paths.evha}/old, install what it lacks of key, genesis and configuration`,
      `copy the store of a follower to ${name}, from a snapshot that is taken while it runs, then again what changed meanwhile`,
    ]
  },
  precheck: mustHold,
  apply: async (context) => {
    const member = memberOf(context)
    await saveQueue(context)
    // The Raft log belongs to the old store. Without this directory an interrupted repair is recognised.
    await runOk(context, member, moveRaftDirAside(member.spec, `${member.spec.paths.evha}/old/raft`))
    await runOk(context, member, setAside(member.spec, context.run, serviceUser(context, member.spec)))
    const good = await goodFollower(context, othersOf(context))
    const { lost } = filesIn(await findLacks(context))
    for (const [name, path] of startFilesOf(member.spec))
      if (lost.includes(name) && (await fileExists(context, member, path)))
        await runOk(context, member, renameDamaged(path, context.run))
    // The first node has the sequencer's listeners; the runbook may give any other node its own.
    await installFiles(context, withoutMember(context).source, member)
    const bytes = await copyRunning(context, good, [member])
    await runOk(context, member, unmark(member.spec, 'store', context.run))
    return { from: good.spec.name, bytes }
  },
  verify: async (context, measured) => {
    const member = memberOf(context)
    const printed = await runOk(context, member, readMark(member.spec, context.run))
    const { lacks, keptAt } = markIn(printed, 'store', context.run)
    if (lacks !== '') return notYet(`${member.spec.name}: ${lacks}`)
    return done({ from: measured?.from ?? '', bytes: measured?.bytes ?? 0, keptAt })
  },
  keepsJournal: 'first',
}

/** Removes the leftovers of a copy; safe to repeat, also when there are none. */
export const endCopy = (context: RepairContext): Promise<void> =>
  endCopies(context, othersOf(context), [memberOf(context)])
