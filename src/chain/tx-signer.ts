// With `da.tx_signer` a node signs its submissions itself, and sends them to a consensus endpoint (node.md: DA signer).
// evha speaks no gRPC, so it knows only whether that endpoint takes a connection.
import type { TxSigner } from '../evnode/config/config.ts'
import { isOpen } from '../host/links.ts'
import { blocks, type Finding, notes } from '../step-kit/finding.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

export interface SignerAnswer {
  /** Without a scheme, a login or a path. */
  readonly place: string
  /** null for an address that is no `host:port`. */
  readonly isOpen: boolean | null
}

export function signerTarget(address: string) {
  const [place = '', bracketed, host = bracketed, port] =
    /(?:\[([^\]]+)\]|([\w.-]+)):(\d+)$/.exec(address) ?? []
  return { place, host, port: Number(port) }
}

export async function askSigner(
  context: CommonContext,
  from: Host,
  { address }: TxSigner,
): Promise<SignerAnswer> {
  const { place, host, port } = signerTarget(address)
  return { place, isOpen: host === undefined ? null : await isOpen(context, from, { host, port }) }
}

export const signerFindings = (name: string, { place, isOpen }: SignerAnswer): Finding[] => [
  isOpen === false
    ? blocks('tx-signer-unreachable', name, {
        what: `it gets no connection to the consensus endpoint ${place} of da.tx_signer`,
        why: 'a leader submits its blocks there, and no node starts without that endpoint',
        cure: `bring ${place} back, or open the way from ${name} to it; keep every member running meanwhile`,
        evidence: 'a connection from that host',
      })
    : notes('tx-signer-unchecked', name, {
        what: 'the token and the funds of da.tx_signer are unknown',
        why: 'only its consensus endpoint could tell them, so evha judges by the blocks that reach DA',
        cure: 'watch the balance of that account yourself',
        evidence: isOpen
          ? `${place} takes a connection from that host`
          : 'da.tx_signer.grpc_address is no host:port',
      }),
]
