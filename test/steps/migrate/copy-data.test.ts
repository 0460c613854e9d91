import { expect, test } from 'vitest'
import type { Outcome, Remote } from '../../../src/remote/remote.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { seedData } from '../../../src/steps/migrate/copy-data.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

function peer(name: string, active: string): Host {
  const shown: Outcome = {
    kind: 'finished',
    exitCode: 0,
    stdout: `LoadState=loaded\nActiveState=${active}\n`,
    stderr: '',
    truncated: false,
    durationMs: 1,
  }
  const remote: Remote = { ...recording(name), run: () => Promise.resolve(shown) }
  return { spec: { ...nodeIn('/d'), name }, remote }
}

const precheck = (...peers: Host[]) => seedData.precheck?.({ peers } as Partial<StepContext> as StepContext)

test('a peer that runs before its seed is refused, with the command and its host', async () => {
  const { unit } = nodeIn('/d')
  await expect(precheck(peer('node-2', 'inactive'), peer('node-3', 'active'))).rejects.toMatchObject({
    message: `node-3: ${unit} runs; evha never copies data under a running node`,
    hint: expect.stringMatching(/^see on node-3 what started it.*`evha resume`$/),
  })
})

test('stopped peers are seeded', async () => {
  await expect(precheck(peer('node-2', 'inactive'), peer('node-3', 'failed'))).resolves.toBeUndefined()
})
