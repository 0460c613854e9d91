// The guard's real program against a scripted node, without root (docs/dev/tests.md: The guard's loop).
import { expect, test } from 'vitest'
import { shellFile, withLibraries } from '../../../../src/base/shell-files.ts'
import { GuardedHost } from './guarded-host.ts'
import { mutants } from './mutants.ts'
import { scenarios } from './scenarios.ts'

for (const { says, run } of Object.values(scenarios)) test(says, () => GuardedHost.run(run))

// mutants.test.ts is too slow for every commit, so this tells at once that mutants.ts must follow a change.
test('each mutant still fits the guard', () => {
  const program = withLibraries(shellFile('member-guard.sh'))
  for (const { says, change } of mutants) expect(() => change(program), says).not.toThrow()
})
