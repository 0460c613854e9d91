import { once } from 'node:events'
import { createServer } from 'node:http'
import { failureOf, usage } from '../../base/errors.ts'
import { hostPort } from '../../base/host-port.ts'
import type { HostPort } from '../../runbook/words.ts'
import { exposition, type Scraped } from './metrics.ts'

const [connectionsMax, silentMs] = [64, 10_000]

/** Serves `/metrics` until the returned function is called. A scrape asks no host. Throws EvhaError 'usage'. */
export async function serveMetrics({ host, port }: HostPort, scraped: () => Scraped): Promise<() => void> {
  const server = createServer(({ url = '' }, response) => {
    const answer = (status: number, text: string, type = 'text/plain') =>
      response.writeHead(status, { 'content-type': type }).end(text)
    if (url.split('?')[0] !== '/metrics') answer(404, 'evha serves /metrics\n')
    else
      exposition(scraped()).then(
        ({ text, type }) => answer(200, text, type),
        (thrown: unknown) => answer(500, `${failureOf(thrown).message}\n`),
      )
  }).setTimeout(silentMs)
  server.maxConnections = connectionsMax
  await once(server.listen(port, host), 'listening').catch((cause: NodeJS.ErrnoException) => {
    throw usage(
      `evha cannot serve metrics on ${hostPort(host, port)}: ${cause.code}`,
      cause.code === 'EADDRINUSE'
        ? `give --metrics another port, or see who has this one: ss -ltnp 'sport = :${port}'`
        : 'give --metrics an address of this machine, and a port above 1023',
      { cause },
    )
  })
  return () => server.close().closeAllConnections()
}
