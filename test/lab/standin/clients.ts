import { join } from 'node:path'
import { expect } from 'vitest'
import { ClientProcess } from '../execution/client.ts'
import { placeFor, reaches, singleFlags } from './place.ts'
import { evmMain, type Scratch, withScratch } from './stand.ts'

/** A test's nodes and their clients, which end with the test. */
export async function withClients(
  work: (
    scratch: Scratch,
    client: (name: string, genesis?: object, more?: readonly string[]) => Promise<ClientProcess>,
  ) => Promise<void>,
): Promise<void> {
  const clients: ClientProcess[] = []
  await withScratch(async (scratch) => {
    try {
      await work(scratch, async (name, genesis, more) => {
        const client = await ClientProcess.started(join(scratch.dir, name), genesis, more)
        clients.push(client)
        return client
      })
    } finally {
      await Promise.all(clients.map((client) => client.kill()))
    }
  }, evmMain)
}

export const evmHome = (scratch: Scratch, name: string) =>
  scratch.newHome(name, '--evnode.node.block_time', '100ms')

/** Blocks 1 to this height from a sequencer that has stopped again. */
export async function chainOf(scratch: Scratch, client: ClientProcess, height = 12) {
  const home = await evmHome(scratch, 'node-1')
  const place = await placeFor(home, 'node-1')
  const flags = [...singleFlags(place), ...(await client.flags())]
  const node = scratch.start(home, flags)
  await reaches(place, height)
  expect(await node.stop()).toBe(0)
  return { home, place, flags, height: await client.height() }
}
