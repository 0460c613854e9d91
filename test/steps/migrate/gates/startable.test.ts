import { expect, test } from 'vitest'
import { readResources } from '../../../../src/host/resources.ts'
import type { StepContext } from '../../../../src/step-kit/step.ts'
import { refuseUnstartable, refuseWithoutQuorum } from '../../../../src/steps/migrate/gates/startable.ts'
import { nodeIn } from '../../../host/locally.ts'

const room = 'free 1000000000 /d/home'
const noRoom = 'free 4096 /d/home'
const readOnly = 'readonly /d/home'
/** 127.0.0.11:5001 in the kernel's form. */
const portTaken = `${room}\nlisten 0B00007F:1389`

/** node-1, the source, with room; then peers from node-2 on, each with the output of its look. */
const peersWith = (...said: string[]) => hostsWith(room, ...said)

/** The source first; each host with the output of its look. */
function hostsWith(...said: string[]) {
  const specs = said.map((_, k) => ({ ...nodeIn('/d'), name: `node-${k + 1}`, address: '127.0.0.11' }))
  const [source, ...peers] = specs.map((spec) => ({ spec }))
  const context = { source, peers } as unknown as StepContext
  const looks = specs.map(({ name }, k) => [name, { resources: readResources(said[k] ?? '') }] as const)
  return { context, seen: Object.fromEntries(looks) }
}

test('before the chain stops every peer needs room and free ports', () => {
  const stop = (...said: string[]) => {
    const { context, seen } = peersWith(...said)
    refuseUnstartable(context, seen)
  }
  expect(() => stop(room, room)).not.toThrow()
  expect(() => stop(room, noRoom)).toThrow(
    expect.objectContaining({
      message: 'node-3: only 4.0 KiB are free at /d/home',
      hint: expect.stringMatching(/^make room: .*; then `evha resume`$/),
    }),
  )
  expect(() => stop(readOnly, room)).toThrow('node-2: /d/home cannot be written')
  expect(() => stop(portTaken, room)).toThrow(/^node-2: another process already listens on/)
})

test('before the commit one peer beside the warm ones is enough, and the warm ones use their ports themselves', () => {
  const quorum = (...said: string[]) => {
    const { context, seen } = peersWith(...said)
    refuseWithoutQuorum(context, seen, ['node-2', 'node-3'])
  }
  expect(() => quorum(portTaken, portTaken, noRoom, room)).not.toThrow()
  expect(() => quorum(room, room, noRoom, portTaken)).toThrow(/^node-4: only 4.0 KiB/)
  expect(() => quorum(room, noRoom, room, room)).toThrow(/^node-3: only 4.0 KiB/)
})

test('a full disk on the source stops the cutover and the decision, but not the later start', () => {
  const { context, seen } = hostsWith(noRoom, room, room, room, room)
  expect(() => refuseUnstartable(context, seen)).toThrow(/^node-1: only 4.0 KiB/)
  expect(() => refuseWithoutQuorum(context, seen, ['node-2', 'node-3'])).toThrow(/^node-1: only 4.0 KiB/)
})
