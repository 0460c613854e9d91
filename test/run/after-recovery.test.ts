import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { recover } from '../../src/run/procedures/recover.ts'
import { rehearsedFor } from '../../src/run/state/rehearsed.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { runbookOn } from '../cli/runbook.ts'
import { scratch } from '../journal/scratch.ts'

test.each([true, false])('the migration that a recovery prints may begin, with staging: %s', (staging) => {
  const stateDir = scratch()
  const runbook = join(stateDir, 'runbook.yaml')
  writeFileSync(runbook, runbookOn(22, stateDir).replace('staging: true', `staging: ${staging}`))
  const printed = recover.afterwards?.({ startSingle: { node: 'node-1' } }, { runbook }).at(-1) ?? ''
  const [command, by] = /`evha migrate \S+(?: --waive-rehearsal (\w+))?`/.exec(printed) ?? []
  expect(command).toContain(runbook)
  const flags = by === undefined ? {} : { rehearsal: { kind: 'waived', by } as const }
  expect(rehearsedFor(loadRunbook(runbook), { stateDir, ...flags })).toEqual(
    staging ? null : { waivedBy: 'NAME' },
  )
})
