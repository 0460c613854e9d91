import { defaultP2pPort, mergeConfig } from '../../evnode/config/config.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { listenAddress, multiaddress } from '../../evnode/config/p2p-peers.ts'
import { withoutRaft } from '../../evnode/config/raft-changes.ts'
import { homeFiles } from '../../evnode/home.ts'
import { peerIdOfPublicKey } from '../../evnode/peer-id.ts'
import { fullNodeUnit } from '../../evnode/unit/full-node.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { digests, makeDirs, readDigests } from '../../host/files/files.ts'
import { type InstalledFile, installInOrder } from '../../host/files/install-file.ts'
import { installNodeKey, readNodeKeyPublic } from '../../host/install-identity.ts'
import { type MemberFacts, serviceUser } from '../../host/service-user.ts'
import { readSourceFiles, sha256 } from '../../host/source-files.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { configPath, genesisPath, nodeKeyPath, unitPath } from '../../host/systemd/unit-files.ts'
import { hostPort } from '../../runbook/address.ts'
import { onEach, runOk, stuck } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { away, fullNodeOf, warmUpPermit } from './place.ts'

/** A full node beside a peer, and its files. */
export interface FullNode {
  readonly peer: Host
  /** The full node as a node of its own. */
  readonly node: Host
  readonly files: readonly InstalledFile[]
}

/**
 * The full nodes of all peers, made from the live sequencer's own files. They get its P2P address and its other peers.
 */
export async function planFullNodes(context: StepContext): Promise<readonly FullNode[]> {
  const { source } = context
  const [live, key] = await Promise.all([
    readSourceFiles(context, source),
    readNodeKeyPublic(context, source),
  ])
  const config = effectiveConfig(live)
  if (key === '' && !context.dryRun)
    throw stuck(`${source.spec.name}: ${nodeKeyPath(source.spec)} has no public key`)
  const p2pPort = config.p2pPort ?? defaultP2pPort
  const sequencer = multiaddress({
    address: source.spec.address,
    p2pPort,
    peerId: key === '' ? 'ON-PAPER' : peerIdOfPublicKey(Buffer.from(key, 'base64')),
  })
  // A member's own file enables Raft, but a full node only follows.
  const configText = config.raft.enable ? mergeConfig(live.configText, withoutRaft).text : live.configText
  return context.peers.map((peer) => {
    const node = fullNodeOf(peer)
    const { spec } = node
    const owner = serviceUser(context, spec)
    const unit = fullNodeUnit(live.unit, {
      home: spec.home,
      binary: spec.binary,
      p2pListen: listenAddress(spec.address, spec.p2pPort ?? away(p2pPort)),
      p2pPeers: [sequencer, ...config.p2pPeers],
      rpcAddress: hostPort(spec.rpc.host, spec.rpc.port),
      permit: warmUpPermit(spec),
      besideRaft: config.raft.enable,
      isWarmUp: true,
      ...(spec.execution === undefined ? {} : { execution: spec.execution }),
    })
    return {
      peer,
      node,
      files: [
        { path: genesisPath(spec), text: live.genesisText, mode: 0o600, owner },
        { path: configPath(spec), text: configText, mode: 0o600, owner },
        { path: unitPath(spec), text: unit, mode: unitMode(unit), owner: '' },
      ],
    }
  })
}

/**
 * Installs the missing or different files of each full node. Its key is its own, because a copied key would give two nodes
 * one peer id.
 */
export async function installFullNodes(
  context: StepContext<MemberFacts>,
  nodes: readonly FullNode[],
): Promise<void> {
  const of = (host: Host) => nodes.find(({ node }) => node === host)
  await onEach(
    nodes.map(({ node }) => node),
    async (node) => {
      const { spec } = node
      const files = homeFiles(spec.home)
      const user = serviceUser(context, spec)
      await runOk(context, node, makeDirs('0750', user, [spec.home, files.configDir, files.data]))
      await runOk(context, node, makeDirs('0755', '', [spec.paths.evha]))
      await installNodeKey(context, node)
      const wanted = of(node)?.files ?? []
      const found = readDigests(await runOk(context, node, digests(wanted.map(({ path }) => path))))
      const changed = wanted.filter(({ path, text }) => found.get(path) !== sha256(text))
      if (changed.length === 0) return
      await installInOrder(context, node, changed)
      await runOk(context, node, reloadUnits())
    },
  )
}
