import { createServer } from 'node:net'
import { blocked } from '../src/base/errors.ts'

/** How many successive ports a lab has. */
const blockSize = 8
const blocks = { from: 20_000, count: 1_500 }

/**
 * A block of ports that are free on every address. The lab binds the first port while it runs; its nodes use the
 * others, which no other lab takes or tries meanwhile. They are released again after the test, so a later bind may
 * still fail.
 */
export async function freeBlock(addresses: readonly string[]): Promise<number[]> {
  const areFree = async (ports: readonly number[]): Promise<boolean> => {
    const asked = ports.flatMap((port) => addresses.map((address) => isFree(port, address)))
    return (await Promise.all(asked)).every(Boolean)
  }
  for (let tries = 0; tries < 500; tries++) {
    const first = blocks.from + blockSize * Math.floor(Math.random() * blocks.count)
    const block = Array.from({ length: blockSize }, (_, i) => first + i)
    const claim = await claimed(first)
    if (claim === null) continue
    // The first port is tried alone, because a test binds a port for a moment, and could take it from a restarting node
    // of another lab.
    if ((await areFree(block.slice(0, 1))) && (await areFree(block.slice(1)))) return block
    claim.close()
  }
  throw blocked(
    `the lab finds no ${blockSize} free ports in a row on ${addresses.join(', ')}`,
    'stop other labs with `evha lab down`, and check that this machine has those addresses',
  )
}

/**
 * Reserves the block that begins at this port until this process ends; a lab has bound its first port by then.
 * null when another process has it. Only Linux has socket names of this kind; elsewhere nothing is reserved.
 */
export function claimed(first: number): Promise<{ close(): void } | null> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', ({ code }: NodeJS.ErrnoException) =>
      resolve(code === 'EADDRINUSE' ? null : { close: () => undefined }),
    )
    server.listen({ path: `\0evha-lab-ports-${first}` }, () => resolve(server.unref()))
  })
}

export function isFree(port: number, host: string): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen(port, host, () => server.close(() => resolve(true)))
  })
}
