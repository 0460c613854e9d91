import { expect, test } from 'vitest'
import { GuardedHost } from './guarded-host.ts'
import { mutants } from './mutants.ts'
import { scenarios } from './scenarios.ts'

for (const { says, scenario, change } of mutants)
  test(`${says} fails the scenario ${scenario}`, async () => {
    const outcome = await GuardedHost.run(scenarios[scenario].run, change).then(() => 'it has passed', String)
    expect(outcome).toMatch(/^AssertionError/)
  })
