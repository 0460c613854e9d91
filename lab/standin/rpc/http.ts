import type { Server as HttpServer, IncomingMessage } from 'node:http'
import type { Server } from 'node:net'

/** Listens at one address when the address means every interface, so that a stand-in is never reachable from outside. */
export function listening(
  server: Server | HttpServer,
  { host, port }: { readonly host: string; readonly port: number },
): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen(port, ownAddressFor(host), () => {
      server.off('error', reject)
      resolve()
    })
  })
}

/**
 * The host's own address (EVHA_STANDIN_ADDRESS, else 127.0.0.1) for those that mean every interface. The hosts of a lab
 * share one network and use the same ports, so a real wildcard would also take the port from all the others. A container sets 0.0.0.0.
 */
export function ownAddressFor(host: string): string {
  if (!['', '0.0.0.0', '::', '[::]'].includes(host)) return host
  return process.env['EVHA_STANDIN_ADDRESS'] || '127.0.0.1'
}

/** A request's body as text. Rejects when it is too long. */
export async function textBody(request: IncomingMessage, bytesMax = 8 * 1024 * 1024): Promise<string> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of request) {
    const data = Buffer.from(chunk as Uint8Array)
    bytes += data.length
    if (bytes > bytesMax) throw new Error('the body is too long')
    chunks.push(data)
  }
  return Buffer.concat(chunks).toString()
}

/** The parts of `host:port`; undefined for other text. */
export function hostPortOf(address: string): { host: string; port: number } | undefined {
  const [, host = '', port = ''] = /^(.*):(\d+)$/.exec(address) ?? []
  return port === '' ? undefined : { host: host.replace(/^\[|\]$/g, ''), port: Number(port) }
}
