import { setTimeout as sleep } from 'node:timers/promises'
import type { Node } from './chain/node.ts'
import { LeadershipLost, NodeFailure } from './failure.ts'
import { landingPollMs, Member } from './member.ts'
import { P2p } from './p2p/p2p.ts'
import { RaftDir } from './raft/disk/raft-dir.ts'
import { membersOf } from './raft/membership.ts'
import { RaftNode } from './raft/raft-node.ts'
import { checkRaftSettings } from './raft/raft-settings.ts'
import { startKvEndpoint } from './rpc/kv-endpoint.ts'

/** How long a stopping leader may take to hand over (node.md: Stop). */
const resignMs = 3_000

/** A member of a Raft cluster. It runs until the signal, or rejects with NodeFailure in the real node's words. */
export async function runCluster(node: Node, stop: AbortSignal): Promise<void> {
  const { settings, environment, log } = node
  const { raft: config } = settings.config
  checkRaftSettings(settings)
  const kv = await startKvEndpoint(node)
  log.warn('no namespaces configured, subscriber will stay idle')
  const self = { id: config.nodeId, address: config.address }
  const p2p = new P2p(node)
  const member = new Member(node, p2p)
  const raft = new RaftNode(
    {
      self,
      timing: config,
      dir: new RaftDir(settings.raftDir, settings.snapCount, !environment.lenient),
      snapshotThreshold: settings.snapshotThreshold,
      trailingLogs: settings.trailingLogs,
      isolated: environment.privateNetwork,
      speed: environment.speed,
      logger: log,
    },
    member,
  )
  try {
    await raft.open()
    member.join(raft)
    // The node contacts its peers before it starts Raft; in between, others can reach a node without a membership
    // (node.md: Start order).
    await p2p.listen()
    await p2p.dial()
    raft.start(() => membersOf(self, config.peers))
    member.watch()
    await Promise.race([member.ended, aborted(stop)])
    await member.stopProducing()
    const led = raft.isLeader
    if (led) {
      await raft.resign(resignMs)
      raft.close()
    } else await sleep(landingPollMs)
    log.info('leadership resigned before shutdown')
    await member.stop()
    if (led) {
      log.info('lost leadership')
      throw new NodeFailure('leader lock lost')
    }
  } catch (thrown) {
    if (thrown instanceof LeadershipLost && environment.hangs) await hang(node, member)
    throw thrown
  } finally {
    await member.stop()
    raft.close()
    p2p.close()
    kv?.close()
  }
}

/**
 * The real node waits without a limit for Raft's threads, and one that sends entries may be stuck (docs/dev/node.md).
 * It has no RPC then and keeps its store. Only a signal starts the time limit of a shutdown.
 */
async function hang({ log }: Node, member: Member): Promise<never> {
  await member.stop()
  log.info('halting full node and its sub services...')
  return new Promise(() => {})
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => resolve(), { once: true })
  })
}
