import { readJournal } from '../../src/journal/read-journal.ts'
import { runFiles } from '../../src/journal/runs.ts'
import { nextBlock } from '../embedded/chain.ts'
import { type Lab, pause } from '../embedded/lab.ts'
import { usersThrough } from '../embedded/users.ts'
import { lastKept } from '../lab/witness.ts'
import type { Verb } from '../sim/operator.ts'
import type { Goal } from './cells.ts'
import { afterCommit, goneWell, isAbort, type Standing } from './operator.ts'

const nextBlockMs = 90_000
const lookMs = 100

/** Everything that is wrong with a lab after a command, with or without a fault. */
export function wrongAfter(lab: Lab, verb: Verb, stateDir: string, standing: Standing | null): string[] {
  const twice = lab.signedTwice()
  const wrong = twice.length > 0 ? [`signed twice after ${verb}: ${twice.join(', ')}`] : []
  if (standing === null) return wrong
  try {
    readJournal(runFiles(stateDir, standing.run).dir)
  } catch (thrown) {
    wrong.push(`the journal cannot be read after ${verb}: ${String(thrown)}`)
  }
  return wrong
}

/** Hosts that do not get the blocks of the others, asked without evha. */
async function notFollowing(lab: Lab): Promise<string[]> {
  const names = lab.hosts.map(({ name }) => name)
  const newest = Math.max(...names.map((name) => lastKept(lab.root, name)))
  const behind = () => names.filter((name) => lastKept(lab.root, name) < newest)
  const startedMs = performance.now()
  while (behind().length > 0 && performance.now() - startedMs < nextBlockMs) await pause(lookMs)
  return behind()
}

/**
 * There must be one chain that continues. If a signed and kept block had been lost, its height would be signed twice.
 */
export async function wrongAtEnd(lab: Lab, goal: Goal, ended: Standing | null): Promise<string[]> {
  const state = ended?.state ?? 'nothing'
  const wrong: string[] = []
  const late = isAbort(goal) && afterCommit.test(state)
  if (state !== goneWell[goal] && state !== 'done' && !late) wrong.push(`it ends in ${state}`)
  if ((await nextBlock(lab, nextBlockMs)) === null) wrong.push(`the chain is down, in ${state}`)
  else if (state === 'done' && goal !== 'recover') {
    const behind = await notFollowing(lab)
    if (behind.length > 0)
      wrong.push(`${behind.join(', ')}: no member at the end, or without the last blocks`)
  }
  if (wrong.length === 0 && lab.proxy !== undefined) {
    // A hold that a killed workstation left must end by itself.
    const { sent, refused, lost } = await usersThrough(lab, () => Promise.resolve())
    if (refused > 0 || lost === sent)
      wrong.push(`of ${sent} transactions ${refused} are refused and ${lost} lost, in ${state}`)
  }
  const twice = lab.signedTwice()
  if (twice.length > 0) wrong.push(`signed twice at the end: ${twice.join(', ')}`)
  return wrong
}
