import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { startRun } from '../../src/run/drive/drive.ts'
import { silentObserver } from '../../src/run/observer.ts'
import { migration } from '../../src/run/procedures/migrate.ts'
import { runbookOn } from '../cli/runbook.ts'
import { scratch } from '../journal/scratch.ts'

// The unchanged machine is safe, so the search is made to find something. This shows that a run uses it.
vi.mock('../../src/machine/proof/prove.ts', async (original) => ({
  ...(await original<object>()),
  prove: () => ({
    ok: false,
    machines: [{ findings: [{ law: 'twoWriters', says: 'two sequencers may sign', path: [] }] }],
  }),
}))

test('an evha with an unsafe path begins no run on production hosts', async () => {
  const stateDir = scratch()
  const path = join(stateDir, 'runbook.yaml')
  writeFileSync(path, runbookOn(22, stateDir).replace('staging: true', 'staging: false'))
  const options = {
    stateDir,
    confirms: new Map(),
    approver: { ask: () => Promise.resolve('later' as const) },
    observer: silentObserver,
    stopNow: new AbortController().signal,
    stopSoon: () => false,
    rehearsal: { kind: 'waived' as const, by: 'Ada' },
  }
  await expect(startRun(migration, path, options)).rejects.toThrow(
    'this version of evha is not safe: two sequencers may sign',
  )
  expect(existsSync(join(stateDir, 'runs'))).toBe(false)
})
