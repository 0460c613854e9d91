import { expect, test } from 'vitest'
import type { Command } from '../../../src/base/command.ts'
import { refuseOtherRun } from '../../../src/check/preflight/other-run.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'

/** The check's result beside the claim of another run, whose decision file has this text. */
function beside(decision: string): Promise<string> {
  const run = ({ says }: Command) =>
    Promise.resolve({
      kind: 'finished',
      exitCode: 0,
      stdout: says.includes('decision') ? decision : 'other-run ada@desk 2026-01-31T12:00:00Z\n',
      stderr: '',
      truncated: false,
    })
  const source = {
    spec: { name: 'node-1', paths: { evha: '/var/lib/evha' } },
    remote: { name: 'node-1', run },
  } as unknown as Host
  return refuseOtherRun({ source, run: 'this-run', signal: new AbortController().signal } as StepContext)
}

test('the hint fits the other run: abort before its commit, rollback after it', async () => {
  await expect(beside('open other-run 1 4\n')).rejects.toMatchObject({
    hint: expect.stringContaining('`evha abort other-run`'),
  })
  await expect(beside('committed other-run 1 4\n')).rejects.toMatchObject({
    hint: expect.stringContaining('`evha rollback other-run`'),
  })
})
