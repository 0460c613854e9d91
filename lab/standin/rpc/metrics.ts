import { createServer } from 'node:http'
import type { openNode } from '../chain/node.ts'
import { textOf } from '../failure.ts'
import { hostPortOf, listening } from './http.ts'

/** Prometheus's page, with the height as its only metric. Like the node, it logs a port that is taken and runs on. */
export function serveMetrics({ settings, store, log }: ReturnType<typeof openNode>): void {
  const address = hostPortOf(settings.config.prometheusListen)
  if (address === undefined) return
  const server = createServer((_, response) => response.end(`evnode_sequencer_height ${store.head.height}\n`))
  listening(server.unref(), address).catch((thrown: unknown) =>
    log.error('Prometheus HTTP server ListenAndServe', { error: textOf(thrown) }),
  )
}
