import { expect, test } from 'vitest'
import type { DaClient } from '../../../../src/evnode/da.ts'
import { daFindings } from '../../../../src/steps/shared/preflight/da-findings.ts'
import type { Host, StepContext } from '../../../../src/steps/shared/step.ts'
import { recording } from '../../../remote/recording.ts'
import { nodeIn } from '../host/locally.ts'

type Head = Awaited<ReturnType<DaClient['localHead']>>

const answers: Head = { kind: 'ok', value: 7 }

/** The answers of DA to each host, in the order of the names. */
function look(heads: readonly Head[], address: string) {
  const nodes = heads.map(
    (_, k): Host => ({
      spec: { ...nodeIn('/d'), name: `node-${k + 1}` },
      remote: recording(`node-${k + 1}`),
    }),
  )
  const da = (host: Host): DaClient => ({
    localHead: async () => heads[nodes.indexOf(host)] ?? answers,
    headerBlobs: () => Promise.reject(new Error('not asked for')),
  })
  const context: Partial<StepContext> = { nodes, da }
  return daFindings(context as StepContext, address)
}

test('reports a host without an answer of DA; a refusal for a missing token proves that the host reaches DA', async () => {
  const heads: Head[] = [
    answers,
    { kind: 'refused', status: 401, message: 'no token' },
    { kind: 'timeout', afterMs: 3_000 },
  ]
  expect(await look(heads, 'http://192.0.2.30:7980')).toMatchObject([
    {
      host: 'node-3',
      level: 'warns',
      what: 'it gets no answer from DA on 192.0.2.30:7980',
      cure: 'open TCP 7980 to 192.0.2.30 for this host, and check that DA runs',
    },
  ])
})

test('a DA on loopback is checked for each host; there is no finding when all have one, and secrets in the URL are never shown', async () => {
  const [found] = await look(
    [answers, { kind: 'closed', why: 'refused' }],
    'http://user:secret@127.0.0.1:7980',
  )
  expect(found?.cure).toMatch(/^every host needs its own DA node there/)
  expect(JSON.stringify(found)).not.toContain('secret')
  expect(await look([answers, answers], 'http://127.0.0.1:7980')).toEqual([])
})
