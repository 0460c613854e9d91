import { askSigner, signerFindings } from '../../chain/tx-signer.ts'
import { effectiveConfig, type StartedNode } from '../../evnode/config/effective.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { carriedFindings } from './carried-files.ts'

/** Throws where a node with these files lacks what its settings name: a file, or the endpoint of `da.tx_signer`. */
export async function refuseUnmetSettings(
  context: CommonContext,
  host: Host,
  node: StartedNode,
): Promise<void> {
  const { txSigner } = effectiveConfig(node)
  refuseBlocked([
    ...(await carriedFindings(context, host, node)),
    ...(txSigner === undefined
      ? []
      : signerFindings(host.spec.name, await askSigner(context, host, txSigner))),
  ])
}

/** Right before a running member is stopped. */
export const refuseStopWithoutReturn = async (context: CommonContext, host: Host): Promise<void> =>
  refuseUnmetSettings(context, host, await readNodeFiles(context, host))
