import { setTimeout as sleep } from 'node:timers/promises'
import { namespaceHexOf } from '../../src/evnode/da-namespace.ts'
import { dialDa } from './chain/da-client.ts'
import { DaInclusion } from './chain/da-inclusion.ts'
import { DaSubmitter } from './chain/da-submitter.ts'
import { type Node, openNode } from './chain/node.ts'
import { runCluster } from './cluster.ts'
import type { StandinEnvironment } from './environment.ts'
import { NodeFailure, NodePanic, textOf } from './failure.ts'
import type { Flags } from './flags.ts'
import { runFullNode } from './full-node.ts'
import { Logger } from './logger.ts'
import { serveMetrics } from './rpc/metrics.ts'
import { loadSettings } from './settings.ts'
import { runSingle } from './single.ts'
import { openTxSigner } from './tx-signer.ts'

/** The time limit for a stopping process (node.md: Stop). */
const shutdownMs = 10_000
/** How long the services take to end one after the other; 0.1 to 1.8 s were seen (node.md: Stop). */
const endingMs = 250

/** `start`: runs until SIGTERM or SIGINT. Throws NodeFailure in the real node's words. */
export async function start(flags: Flags, environment: StandinEnvironment): Promise<void> {
  const settings = loadSettings(flags, environment)
  const { config } = settings
  const write = (line: string) => process.stderr.write(line)
  const log = new Logger({ format: config.logFormat, level: settings.logLevel, write })
  log.warn('this is a stand-in for ev-node, made for the lab of evha: not the real node')
  const headerNamespace = `0x${namespaceHexOf(config.daNamespace)}`
  const dataNamespace = `0x${namespaceHexOf(config.daDataNamespace || config.daNamespace)}`
  log.info('namespaces', { headerNamespace, dataNamespace })
  const node = openNode(flags, settings, environment, log)
  await openTxSigner(node).catch((thrown: unknown) => {
    node.store.close()
    throw thrown
  })
  serveMetrics(node)
  const stop = new AbortController()
  const tooLate = new Promise<never>((_, reject) => {
    const onSignal = () => {
      if (stop.signal.aborted) return
      log.info('shutting down node...')
      stop.abort()
      setTimeout(() => reject(new NodeFailure('shutdown timeout exceeded')), shutdownMs)
    }
    process.on('SIGTERM', onSignal)
    process.on('SIGINT', onSignal)
  })
  await Promise.race([runToEnd(node, stop.signal), tooLate])
}

async function runToEnd(node: Node, stop: AbortSignal): Promise<void> {
  const { log, settings } = node
  const { config } = settings
  try {
    const run = config.raft.enable ? runCluster : config.aggregator ? runSingle : runFullNode
    await dialDa(node, stop)
    if (!stop.aborted) await run(node, stop)
  } catch (thrown) {
    if (thrown instanceof NodePanic) throw thrown
    if (!stop.aborted || !(thrown instanceof NodeFailure)) {
      log.error('node error', { error: textOf(thrown) })
      // A node that ends by itself also closes its databases; only a kill does not.
      node.store.close()
      throw thrown
    }
    await halted(node)
    log.error('Error during shutdown', { error: thrown.message })
    throw thrown
  }
  await halted(node)
}

/** The node's parts end in the real order. A kill or the time limit in between loses the rest (node.md: Stop). */
async function halted(node: Node): Promise<void> {
  const { log, settings, store, executor, environment } = node
  const { aggregator, raft } = settings.config
  if (aggregator) {
    log.of('executor').info('executor stopped')
    log.of('reaper').info('reaper stopped')
  } else log.of('syncer').info('syncer stopped')
  if (aggregator && !raft.enable && environment.release.has('flushAtStop'))
    await new DaSubmitter(node, new DaInclusion(node)).flush()
  log.of('submitter').info('submitter stopped')
  store.saveMarks()
  log.info('halting full node and its sub services...')
  await sleep(endingMs / environment.speed)
  store.close()
  executor.end()
  log.info('full node halted successfully')
}
