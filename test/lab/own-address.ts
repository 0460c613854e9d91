import { once } from 'node:events'
import { createServer } from 'node:net'

let next = 2 + (process.pid % 200)

/**
 * A loopback address for only one user in this process. On 127.0.0.1 every connection of this machine takes a free
 * port, which can happen between the check and the listening.
 */
export function ownAddress(): string {
  next += 1
  return `127.${10 + (process.pid % 100)}.0.${1 + (next % 250)}`
}

/** A port that was handed out looks free until its process has started. */
const handedOut = new Set<number>()

export async function freePorts(host: string, count: number): Promise<number[]> {
  const servers = await Promise.all(
    Array.from({ length: count }, async () => {
      const server = createServer().listen(0, host)
      await once(server, 'listening')
      return server
    }),
  )
  const ports = servers.map((server) => (server.address() as { port: number }).port)
  await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))))
  const fresh = ports.filter((port) => !handedOut.has(port))
  for (const port of fresh) handedOut.add(port)
  // Only the latest can still wait for their process.
  for (const port of [...handedOut].slice(0, -100)) handedOut.delete(port)
  return fresh.length === count ? fresh : [...fresh, ...(await freePorts(host, count - fresh.length))]
}
