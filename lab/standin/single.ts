import { counterKeys } from '../../src/evnode/rpc/rpc.ts'
import { DaInclusion } from './chain/da-inclusion.ts'
import { DaSubmitter } from './chain/da-submitter.ts'
import type { Node } from './chain/node.ts'
import { Producer } from './chain/producer.ts'
import { P2p } from './p2p/p2p.ts'
import { startKvEndpoint } from './rpc/kv-endpoint.ts'
import { openRpc } from './rpc/open-rpc.ts'
import { producerAgeMaxMs } from './rpc/readiness.ts'

/**
 * A single sequencer, which does not check whether another one signs (node.md: Second sequencer). Runs until the
 * signal.
 */
export async function runSingle(node: Node, stop: AbortSignal): Promise<void> {
  const { log, store } = node
  const kv = await startKvEndpoint(node)
  stop.addEventListener('abort', () => log.info('leadership resigned before shutdown'), { once: true })
  log.warn('no namespaces configured, subscriber will stay idle')
  log.info('Starting aggregator node')
  log.info('restored DA inclusion cache from store', {
    header_entries: 0,
    data_entries: 0,
    da_height: store.counter(counterKeys.daHeightOf(store.counter(counterKeys.included) ?? 0)) ?? 0,
  })
  const p2p = new P2p(node)
  await p2p.listen()
  p2p.serve()
  await p2p.dial()
  const submitter = new DaSubmitter(node, new DaInclusion(node))
  const rpc = await openRpc(node, p2p, {
    role: undefined,
    ageMaxMs: producerAgeMaxMs(node),
  })
  const producer = new Producer(node, {
    before: () => Promise.resolve(),
    commit: () => Promise.resolve(),
    stored: (block) => p2p.announce(block),
  })
  try {
    await Promise.all([producer.run(stop), submitter.run(stop)])
  } finally {
    rpc?.close()
    kv?.close()
    p2p.close()
  }
}
