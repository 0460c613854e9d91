import { expect, test } from 'vitest'
import type { Producing } from '../../../../src/steps/shared/chain/producing.ts'
import { type MemberStanding, standsStill } from '../../../../src/steps/shared/checkup/standing.ts'
import type { StepContext } from '../../../../src/steps/shared/step.ts'

const stopped = { reason: 'unitNotRunning' } as MemberStanding
const broken = { ...stopped, refuses: { height: 12, error: 'invalid last app hash' } }
const cureFor = (...seen: MemberStanding[]) =>
  standsStill({ quorum: 2, nodes: seen } as unknown as StepContext, { says: '' } as Producing, seen).cure

test('a cluster that stands is sent to recover only when no quorum has a good state', () => {
  expect(cureFor(broken, broken, stopped)).toMatch(/^evha recover RUNBOOK/)
  expect(cureFor(broken, stopped, stopped)).toMatch(/^bring back/)
})
