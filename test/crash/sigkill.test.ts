// @module-tag safety
// @module-tag shard-4
// Kills evha with SIGKILL at random moments of a migration, up to three of them in the same one, and resumes it
// with the same --confirm flags each time. Each migration must end migrated, with no height signed twice. A resume that
// comes after the dead-man switch has acted ends its attempt, and the next resume makes another.

import { expect, test } from 'vitest'
import { hostFiles } from '../../lab/layout.ts'
import { readJournalLines } from '../../lab/systemd/journal-files.ts'
import { readJournal } from '../../src/journal/read-journal.ts'
import { findRun } from '../../src/journal/runs.ts'
import { viewOf } from '../../src/machine/decider.ts'
import type { Report } from '../../src/run/api.ts'
import { readRun, snapshotOf } from '../../src/run/drive/rebuild.ts'
import { confirm, evha, type Lab, pause, withLab } from '../embedded/lab.ts'
import { isExhaustive } from '../rotation.ts'

const kills = isExhaustive ? 21 : 9
/** The number of migrations, and of parallel ones, which mostly wait. Each has up to three kills. */
const labs = kills / 3
const parallel = 3
/** A resume may take this many times as long as a whole undisturbed run on a quiet machine. */
const resumeRatioMax = 10
const lookMs = 20

/**
 * A moment of a run: the time after the start of this step, by its place among all steps, or after the start of evha
 * for -1.
 */
interface Moment {
  readonly step: number
  readonly afterMs: number
}

test(
  `${kills} times SIGKILL at a random moment, then resume: migrated each time, nothing signed twice`,
  async () => {
    const reference = await runThrough()
    const killedIn: string[] = []
    let next = 0
    const work = async () => {
      while (next < labs) {
        const first = next++
        await withLab(3, async (lab) => {
          // One random moment in each part of a whole run, so that no part is left out.
          for (let part = first; part < kills; part += labs)
            killedIn.push(await killed(lab, reference, momentIn(reference, (part + Math.random()) / kills)))
          await migrated(lab, killedIn, reference)
        })
      }
    }
    const ended = await Promise.allSettled(Array.from({ length: parallel }, work))
    for (const one of ended) if (one.status === 'rejected') throw one.reason
    process.stdout.write(
      `${killedIn.length} kills, ${labs} migrated; killed in: ${killedIn.sort().join(', ')}\n`,
    )
    expect(killedIn).toHaveLength(kills)
  },
  30 * 60_000,
)

/** A run without a kill: when each step begins, in ms after the start of evha. */
interface Reference {
  readonly steps: readonly { readonly name: string; readonly atMs: number }[]
  readonly wholeMs: number
}

const args = (lab: Lab) => [
  '--json',
  '--state-dir',
  lab.stateDir,
  ...confirm(lab, 'cutover', 'commit', 'finish'),
]

async function runThrough(): Promise<Reference> {
  let reference: Reference = { steps: [], wholeMs: 0 }
  await withLab(3, async (lab) => {
    const startedMs = Date.now()
    const ended = await evha(['migrate', lab.runbook, ...args(lab)])
    expect(ended.code, ended.stderr).toBe(0)
    const steps = begun(lab).map(({ name, at }) => ({ name, atMs: Date.parse(at) - startedMs }))
    reference = { steps, wholeMs: Date.now() - startedMs }
  })
  return reference
}

function momentIn({ steps, wholeMs }: Reference, share: number): Moment {
  const atMs = wholeMs * share
  const step = steps.findLastIndex((one) => one.atMs <= atMs)
  return { step, afterMs: atMs - (steps[step]?.atMs ?? 0) }
}

/** The steps that a run has begun so far, with repetitions; empty before it has a journal. */
function begun(lab: Lab): { name: string; at: string }[] {
  try {
    const { records } = readJournal(findRun(lab.stateDir).dir)
    return records.flatMap((record) =>
      record.type === 'intent' ? [{ name: record.step, at: record.at }] : [],
    )
  } catch {
    return []
  }
}

/** Migrates or resumes, and kills evha at that moment. Returns the state at the kill. */
async function killed(lab: Lab, reference: Reference, moment: Moment): Promise<string> {
  const before = begun(lab).length
  const cameLate = lateness(lab)
  let over = false
  const reached = async () => {
    const isThere = ({ name }: { name: string }) =>
      reference.steps.findIndex((step) => step.name === name) >= moment.step
    while (!over && moment.step >= 0 && !begun(lab).slice(before).some(isThere)) await pause(lookMs)
    await pause(moment.afterMs)
  }
  const ended = await evha(goOn(lab), (kill) => void reached().then(() => kill('SIGKILL'))).finally(() => {
    over = true
  })
  const state = stateOf(lab)
  // Either the run had no directory yet, or it ended just before the kill. Both moments count.
  const told = `killed in ${state} (exit ${ended.code})\n${ended.stderr}`
  if (ended.code !== null && !cameLate(ended.code)) expect([ended.code, state], told).toEqual([0, 'done'])
  expect(lab.signedTwice(), told).toEqual([])
  return state ?? 'nothing'
}

/**
 * Call it before a resume. The result tells whether that resume found the attempt ended by the dead-man switch. Only
 * a kill in the window allows that, once for each kill.
 */
function lateness(lab: Lab): (code: number | null) => boolean {
  const state = stateOf(lab) ?? ''
  const wasKilledInWindow = state.startsWith('window.') && state !== 'window.returned'
  const switchActed = () =>
    lab.hosts.some(({ dir }) =>
      readJournalLines(hostFiles(dir).journal).some(
        ({ message }) => message === 'evha was not heard in time',
      ),
    )
  return (code) => wasKilledInWindow && code === 5 && stateOf(lab) === 'window.returned' && switchActed()
}

/** Without a run there is nothing to resume, so a new one begins. */
const goOn = (lab: Lab) =>
  stateOf(lab) === null ? ['migrate', lab.runbook, ...args(lab)] : ['resume', ...args(lab)]

async function migrated(lab: Lab, killedIn: readonly string[], { wholeMs }: Reference): Promise<void> {
  const state = stateOf(lab)
  const startedMs = performance.now()
  const cameLate = lateness(lab)
  const first = await evha(goOn(lab))
  const ended = cameLate(first.code) ? await evha(goOn(lab)) : first
  const told = `last killed in ${state}, of ${killedIn.join(', ')}\n${ended.stderr}`
  expect(ended.code, told).toBe(0)
  if (state !== 'done') expect((JSON.parse(ended.stdout) as Report).outcome, told).toBe('migrated')
  expect(performance.now() - startedMs, told).toBeLessThan(resumeRatioMax * wholeMs)
  expect(lab.signedTwice(), told).toEqual([])
  expect(readJournal(findRun(lab.stateDir).dir).records.length, told).toBeGreaterThan(0)
}

function stateOf(lab: Lab): string | null {
  try {
    return viewOf(snapshotOf(readRun(findRun(lab.stateDir)))).path
  } catch {
    return null
  }
}
