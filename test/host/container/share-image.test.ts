// Where a host gets the image of a restart. The set-up `wallets` of the journey `installed-clients` copies a real one.
import { expect, test } from 'vitest'
import { shareImage } from '../../../src/host/container/image.ts'
import type { Host, StepContext } from '../../../src/step/step.ts'
import { recording } from '../../remote/recording.ts'
import { nodeIn } from '../locally.ts'

type Has = 'none' | 'built' | 'pulled'

/** What evha does for the first node, when the nodes have the image in these ways. */
async function doneFor(all: readonly Has[], registry: 'answers' | 'refuses', image = 'example/node:v2') {
  const done: string[] = []
  const nodes = all.map((has, k): Host => {
    const name = `node-${k + 1}`
    const remote = recording(name, ({ argv }) => {
      if (argv[1] !== 'pull')
        return has === 'none' ? { exitCode: 1 } : { stdout: has === 'built' ? '0' : '1' }
      done.push('pull')
      return { exitCode: registry === 'answers' ? 0 : 1 }
    })
    return { spec: { ...nodeIn('/d'), name }, remote }
  })
  const relay = async (from: Pick<Host, 'remote'>) => {
    done.push(`copy from ${from.remote.name}`)
    return { to: [{ kind: 'finished', exitCode: 0 }] }
  }
  const context = { nodes, ops: { relay }, tell: () => {}, signal: new AbortController().signal }
  await shareImage(context as unknown as StepContext, nodes[0] as Host, image)
  return done
}

test('an image that was built on one node is copied from there, and no registry is asked for that name', async () => {
  expect(await doneFor(['none', 'none', 'built'], 'answers')).toEqual(['copy from node-3'])
})

test('an image from a registry is copied only to a node that cannot pull it', async () => {
  expect(await doneFor(['none', 'pulled'], 'answers')).toEqual(['pull'])
  expect(await doneFor(['none', 'pulled'], 'refuses')).toEqual(['pull', 'copy from node-2'])
})

test("a node's own image stays, and a name with a digest cannot be copied", async () => {
  expect(await doneFor(['pulled', 'built'], 'refuses')).toEqual([])
  expect(await doneFor(['none', 'pulled'], 'refuses', 'example/node@sha256:ab')).toEqual([])
})
