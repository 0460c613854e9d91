import { expect } from 'vitest'
import { runFiles } from '../../src/journal/runs.ts'
import type { PlannedCommand } from '../../src/operate/plan/command-recorder.ts'
import type { DryRun } from '../../src/operate/plan/plan-procedure.ts'
import { commandsOf } from '../../src/run/report/commands-of.ts'
import type { Ended } from '../output-of.ts'
import { filesOf, type Lab } from './lab.ts'

/** What no dry run lists: work that depends on the live store, and the lease and journal that every run keeps. */
const unplanned =
  /: (make the files of .* sparse|remove \d+ files the source|(take|renew|give) the lease|(keep|install) the journal)/

/** Which command does what on which host, without the run's id. */
export const purposes = (run: string, commands: readonly PlannedCommand[]): string[] =>
  [
    ...new Set(
      commands
        .filter((one) => one.mutates)
        .map(({ host, says }) => `${host}: ${says.replaceAll(run, 'THE-RUN')}`),
    ),
  ]
    .filter((one) => !unplanned.test(one))
    .sort()

/**
 * The purposes of a run's commands since a moment, from its log. The copy of a better store is left out: a
 * dry run assumes that the source has the best one.
 */
export function purposesOfRun(lab: Lab, run: string, sinceMs = 0): string[] {
  const { commands, missing } = commandsOf(runFiles(lab.stateDir, run).log)
  expect(missing).toBeNull()
  const last = commands.findIndex(({ says }) => says === 'note that the best store is there')
  const before = commands.findLastIndex(({ says }, k) => k < last && says === 'remove the best store')
  return purposes(
    run,
    commands.filter(({ startedAtMs }, k) => startedAtMs >= sinceMs && (k <= before || k > last)),
  )
}

/** A running member keeps its DA start height itself. */
const ownFiles = (lab: Lab) => [...filesOf(lab)].filter(([path]) => !path.includes('/da/start-height'))

/** The same on any host and with files of any size. In a dry run a store stands for its snapshot. */
const kindsOf = (listed: readonly string[]) =>
  new Set(
    listed.map((one) =>
      one.replace(/node-\d|\d+ (bytes|files?)/g, 'N').replace('the snapshot of the store', 'the store'),
    ),
  )

/**
 * Types a command with `--dry-run`, then without it, both with `--json`. The dry run must change no file, and must name
 * the changes that the run then makes. Hosts are not compared, because another node may lead by then.
 */
export async function asPlanned(lab: Lab, ...args: string[]): Promise<Ended> {
  const [before, beganMs] = [ownFiles(lab), Date.now()]
  const dry = await lab.evha(...args, '--json', '--dry-run')
  expect(dry.code, dry.stdout + dry.stderr).toBe(0)
  expect(ownFiles(lab)).toEqual(before)
  const ended = await lab.evha(...args, '--json')
  expect(ended.code, ended.stdout + ended.stderr).toBe(args[0] === 'rollback' ? 5 : 0)
  const commands = (JSON.parse(dry.stdout) as DryRun).states.flatMap((state) => state.commands)
  const { run } = JSON.parse(ended.stdout) as { run: string }
  const planned = kindsOf(purposes(args[0] === 'rollback' ? run : `${lab.chain}-RUN`, commands))
  const done = kindsOf(purposesOfRun(lab, run, beganMs))
  expect(planned.size).toBeGreaterThan(0)
  expect
    .soft(
      {
        unplanned: [...done].filter((one) => !planned.has(one)),
        notDone: [...planned].filter((one) => !done.has(one)),
      },
      args[0],
    )
    .toEqual({ unplanned: [], notDone: [] })
  return ended
}
