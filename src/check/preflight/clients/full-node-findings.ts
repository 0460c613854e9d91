import { reads, script } from '../../../base/command.ts'
import { away, fullNodeOf } from '../../../evm/warm-up/place.ts'
import { readResources } from '../../../host/resources.ts'
import type { Finding } from '../../../step-kit/finding.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../../step-kit/step.ts'
import { takenPorts } from '../resource-findings.ts'

/**
 * Ports that the full node of a warm-up needs beside a peer and that are taken. A running full node holds them itself.
 * `p2pPort` is the sequencer's.
 */
export async function fullNodeFindings(
  context: StepContext,
  peer: Host,
  p2pPort: number,
): Promise<Finding[]> {
  const { spec } = fullNodeOf(peer)
  const resources = await runOk(context, peer, inspectFullNode(spec.unit))
  if (/^up$/m.test(resources)) return []
  const whose = "of the full node that syncs this host's execution client"
  return takenPorts(spec.name, readResources(resources), [
    [`RPC ${whose}`, spec.rpc.host, spec.rpc.port],
    [`P2P ${whose}`, spec.address, spec.p2pPort ?? away(p2pPort)],
  ])
}

const inspectFullNode = (unit: string) =>
  reads(
    `inspect ${unit} and the ports that listen`,
    script(
      `. room.sh
case $(systemctl show "$1" --property=ActiveState) in *=active | *=activating | *=deactivating) echo up ;; esac
room /`,
      unit,
    ),
  )
