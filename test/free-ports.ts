import { claimed, isFree } from '../lab/ports.ts'

/**
 * A port is unbound until its program has started, and again during a restart. Linux gives the ports up to 60999 to
 * outgoing connections and to listeners on port 0 at any time, so these blocks lie above them. The lab's lie below.
 */
const blocks = { from: 61_000, size: 150, count: 30 }

let ownBlock: Promise<number> | undefined
let handedOut = 0

/** The first port of a block that no other process uses while this one runs. */
async function claimBlock(): Promise<number> {
  for (let tried = 0; tried < blocks.count; tried++) {
    const first = blocks.from + blocks.size * ((process.pid + tried) % blocks.count)
    if ((await claimed(first)) !== null) return first
  }
  throw new Error(`other test processes hold all ${blocks.count} blocks of ports from ${blocks.from}`)
}

/** A port without a listener. It is handed out again only after all other ports of this process. */
export async function freePort(host = '127.0.0.1'): Promise<number> {
  ownBlock ??= claimBlock()
  const first = await ownBlock
  for (let tried = 0; tried < blocks.size; tried++) {
    const port = first + (handedOut++ % blocks.size)
    if (await isFree(port, host)) return port
  }
  throw new Error(`none of the ${blocks.size} ports from ${first} is free on ${host}`)
}

export const freePorts = (host: string, count: number): Promise<number[]> =>
  Promise.all(Array.from({ length: count }, () => freePort(host)))
