import { expect } from 'vitest'
import { memberFlags, type Place, placeFor, reaches, singleFlags } from './place.ts'
import type { RunningNode } from './running-node.ts'
import type { Scratch } from './stand.ts'

/** A chain from a single sequencer, and places for members with equal stores. */
export async function chainFor(scratch: Scratch, count: number): Promise<{ places: Place[]; last: number }> {
  const home = await scratch.newHome('node-1')
  const first = await placeFor(home, 'node-1')
  const single = scratch.start(home, singleFlags(first))
  await reaches(first, 4)
  expect(await single.stop()).toBe(0)
  const last = single.produced.at(-1) ?? 0
  const places = [first]
  for (let k = 2; k <= count; k += 1) {
    const name = `node-${k}`
    places.push(await placeFor(await scratch.peerOf(home, name), name))
  }
  return { places, last }
}

/** Bootstraps every Raft directory in advance, in an isolated network: the cure for the late joiner's loop. */
export async function bootstrapAll(
  scratch: Scratch,
  places: readonly Place[],
  members: readonly Place[] = places,
  flags: readonly string[] = [],
): Promise<void> {
  await Promise.all(
    places.map(async (place) => {
      const node = scratch.start(place.home, [...memberFlags(place, members), ...flags], {
        EVHA_STANDIN_PRIVATE_NETWORK: '1',
      })
      await node.until('bootstrapped')
      expect(await node.stop()).toBe(0)
    }),
  )
}

export function startAll(
  scratch: Scratch,
  started: readonly Place[],
  members: readonly Place[],
): RunningNode[] {
  return started.map((place) => scratch.start(place.home, memberFlags(place, members)))
}
