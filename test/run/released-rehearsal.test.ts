import { expect, test } from 'vitest'
import { heldToRehearsal } from '../../src/run/state/rehearsed.ts'
import { subjectOf } from '../../src/run/state/subject.ts'
import type { LoadedRunbook } from '../../src/runbook/load.ts'
import { done, type Steps } from '../../src/step-kit/step.ts'

const runbook = { raft: { timing: 'auto' }, nodes: [], path: 'runbook.yaml' } as unknown as LoadedRunbook
const seen = { binarySha256: 'a', settingsSha256: 'b' }

function checkedWith(evhaVersion: string) {
  const steps = { check: { verify: async () => done(seen) } } as unknown as Steps
  const subject = { ...subjectOf(runbook, seen), evhaVersion }
  return heldToRehearsal(steps, { digest: '', record: '', subject })['check']?.verify({ runbook } as never)
}

test('a rehearsal of 0.1.0 holds for this release, and one of an unknown version does not', async () => {
  await expect(checkedWith('0.1.0')).resolves.toMatchObject({ done: true })
  await expect(checkedWith('9.0.0')).rejects.toThrow('the version of evha differs')
})
