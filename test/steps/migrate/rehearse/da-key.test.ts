import { expect, test } from 'vitest'
import { refuseLoggedKey } from '../../../../src/operate/rehearse/production.ts'
import type { StepContext } from '../../../../src/step-kit/step.ts'
import { nodeIn } from '../../../host/locally.ts'

const staging = (hasWebSocket: boolean | null) =>
  ({
    source: { spec: nodeIn('/d') },
    da: () => ({ takesOverWebSocket: async () => hasWebSocket }),
  }) as unknown as StepContext

test("a rehearsal starts no node that would log the key in production's DA address", async () => {
  for (const without of [false, null])
    await expect(refuseLoggedKey(staging(without), 'https://da.example/k3y')).rejects.toThrow(
      'would log the key',
    )
  await refuseLoggedKey(staging(true), 'https://da.example/k3y')
  await refuseLoggedKey(staging(false), 'https://da.example')
})
