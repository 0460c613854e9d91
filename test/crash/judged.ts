import { readJournal } from '../../src/journal/read-journal.ts'
import { runFiles } from '../../src/journal/runs.ts'
import type { Lab } from '../embedded/lab.ts'
import { usersThrough } from '../embedded/users.ts'
import type { Verb } from '../sim/operator.ts'
import { headOf, makesBlocks } from '../site/blocks.ts'
import { until } from '../site/site.ts'
import type { Witness } from '../site/witness.ts'
import type { Goal } from './cells.ts'
import { afterCommit, goneWell, isAbort, type Standing } from './operator.ts'

/** Everything that is wrong with the journal after a command, with or without a fault. */
export function wrongAfter(verb: Verb, stateDir: string, standing: Standing | null): string[] {
  const wrong: string[] = []
  if (standing === null) return wrong
  try {
    readJournal(runFiles(stateDir, standing.run).dir)
  } catch (thrown) {
    wrong.push(`the journal cannot be read after ${verb}: ${String(thrown)}`)
  }
  return wrong
}

/** Waits for a new block: on every member of a finished cluster, and otherwise on any host. */
async function continues(lab: Lab, isCluster: boolean): Promise<void> {
  if (isCluster) return makesBlocks(lab)
  const head = await headOf(lab)
  await until('a new block', async () => (await headOf(lab)) > head || undefined)
}

/**
 * There must be one chain that continues. If a signed and kept block had been lost, its height would be signed twice.
 */
export async function wrongAtEnd(
  lab: Lab,
  witness: Witness,
  goal: Goal,
  ended: Standing | null,
): Promise<string[]> {
  const state = ended?.state ?? 'nothing'
  const wrong: string[] = []
  const late = isAbort(goal) && afterCommit.test(state)
  if (state !== goneWell[goal] && state !== 'done' && !late) wrong.push(`it ends in ${state}`)
  await continues(lab, state === 'done' && goal !== 'recover').catch((thrown: unknown) =>
    wrong.push(`${String(thrown)}, in ${state}`),
  )
  if (wrong.length === 0 && lab.proxy !== undefined) {
    // A hold that a killed workstation left must end by itself.
    const { sent, refused, lost } = await usersThrough(lab, () => Promise.resolve())
    if (refused > 0 || lost === sent)
      wrong.push(`of ${sent} transactions ${refused} are refused and ${lost} lost, in ${state}`)
  }
  const twice = await witness.signedTwice()
  if (twice.length > 0) wrong.push(`signed twice at the end: ${twice.join(', ')}`)
  // The lab runs no guard, so nothing there frees an included height that an election has stopped.
  return [...wrong, ...(await witness.falselyIncluded())]
}
