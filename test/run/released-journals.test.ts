// Journals that earlier versions of evha really wrote, one for each way in which a run ends, recorded from the lab
// below test/fixtures/journals/VERSION-MACHINE/OUTCOME. Today's code must replay them to the same end, or refuse them
// by name.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { viewOf } from '../../src/machine/decider.ts'
import { machineVersion } from '../../src/machine/migrate/table.ts'
import { reportOf, statusOf } from '../../src/run/report/report.ts'
import { refuseForeignJournal } from '../../src/run/state/open-run.ts'
import { snapshotOf } from '../../src/run/state/rebuild.ts'
import { refusedBy } from '../journal/scratch.ts'
import { recordings, storedRun } from './recorded-run.ts'

/** The state of each at its recording. */
const stood: Readonly<Record<string, readonly [state: string, outcome: string]>> = {
  waiting: ['gate.cutover', 'waiting'],
  aborted: ['aborted', 'aborted'],
  returned: ['window.returned', 'returned'],
  migrated: ['gate.finish', 'migrated'],
  rolledBack: ['rolledBack', 'rolledBack'],
  done: ['done', 'migrated'],
}

const recorded = readdirSync(recordings).flatMap((release) =>
  readdirSync(join(recordings, release)).map((outcome) => [release, outcome] as const),
)

test('there is one for each way in which a run ends', () => {
  for (const release of readdirSync(recordings))
    expect(readdirSync(join(recordings, release)).sort(), release).toEqual(Object.keys(stood).sort())
})

test.each(recorded)('%s: a run that ended %s', (release, outcome) => {
  const { stateDir, stored } = storedRun(release, outcome)
  const { header, files } = stored
  expect(release).toBe(`${header.evhaVersion}-machine-${header.machineVersion}`)
  if (header.machineVersion !== machineVersion) {
    const refusal = refusedBy(() => refuseForeignJournal(files, header, stored.runbook))
    expect(refusal).toMatchObject({
      kind: 'usage',
      message: expect.stringContaining(`begun by evha ${header.evhaVersion}`),
    })
    return
  }
  // The machine has the same number. Its sentences and so its digest may have changed since, but not its edges.
  const view = viewOf(snapshotOf(stored))
  expect([view.path, reportOf(stateDir, header.run).outcome]).toEqual(stood[outcome])
  expect(statusOf(stateDir, header.run)).toMatchObject({ run: header.run, running: false })
  expect(view.context.failure).toBeNull()
  refuseForeignJournal(files, header, stored.runbook)
})
