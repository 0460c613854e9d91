import type { Host, StepContext } from '../../step-kit/step.ts'
import { signerPath } from '../systemd/unit-files.ts'

type Hosts = Pick<StepContext, 'nodes' | 'source' | 'peers'>

/**
 * The same hosts, with the source's key where its node really reads it, because that one is fenced, copied and put
 * back. Copies on peers lie in the usual place.
 */
export function withKeyAt<T extends Hosts>(context: T, signerFile: string | undefined): T {
  const { nodes, source } = context
  if (signerFile === undefined || signerFile === signerPath(source.spec)) return context
  const keyed: Host = { ...source, spec: { ...source.spec, signerFile } }
  return { ...context, source: keyed, nodes: nodes.map((host) => (host === source ? keyed : host)) }
}

/** The same hosts on a chain whose key a KMS holds. */
export function withKms<T extends Hosts>(context: T, kms: string | undefined): T {
  if (kms === undefined) return context
  const nodes = context.nodes.map((host) => ({ ...host, spec: { ...host.spec, kms } }))
  const now = (host: Host) => nodes[context.nodes.indexOf(host)] ?? host
  return { ...context, nodes, source: now(context.source), peers: context.peers.map(now) }
}
