import { expect, test } from 'vitest'
import type { Host, StepContext } from '../../../../src/step-kit/step.ts'
import { startingOf } from '../../../../src/steps/migrate/cutover/start-peer.ts'
import { nodeIn } from '../../../host/locally.ts'
import { recording } from '../../../remote/recording.ts'

const peer: Host = { spec: nodeIn('/d'), remote: recording('node-2') }

function firstLookAfter(trialMs: number): number | undefined {
  const facts = { check: {}, smoke: { startMs: { [peer.spec.name]: trialMs } } }
  return startingOf({ facts } as unknown as StepContext, peer).firstPollMs
}

test('evha looks at a starting member after a part of the time of its trial', () => {
  expect(firstLookAfter(400)).toBe(100)
})

test('a slow trial does not put the first look behind the quickest start of the real node', () => {
  expect(firstLookAfter(5_000)).toBeLessThan(250)
})
