import { daTarget } from '../../../evnode/da.ts'
import { hostPort } from '../../../runbook/address.ts'
import { type Finding, warns } from '../finding.ts'
import type { StepContext } from '../step.ts'

const timeoutMs = 3_000

/**
 * Checks that DA answers each host: any of them may lead, and only the leader submits. It asks without the token,
 * because a refusal is an answer too. `address` is the sequencer's.
 */
export async function daFindings(
  { nodes, da }: Pick<StepContext, 'nodes' | 'da'>,
  address: string,
): Promise<Finding[]> {
  if (address === '') return []
  const { host, port } = daTarget(address)
  const asked = await Promise.all(
    nodes.map(async (node) => ({ node, head: await da(node, { address, timeoutMs }).localHead() })),
  )
  return asked
    .filter(({ head: { kind } }) => kind === 'closed' || kind === 'timeout')
    .map(({ node: { spec } }) =>
      warns(
        spec.name,
        `it gets no answer from DA on ${hostPort(host, port)}`,
        'as leader it could not submit blocks; the chain would continue, but DA would not have its blocks',
        host === 'localhost' || host.startsWith('127.') || host === '::1'
          ? 'every host needs its own DA node there; or set da.address to an address that all hosts reach'
          : `open TCP ${port} to ${host} for this host, and check that DA runs`,
        `header.LocalHead asked from there, for ${timeoutMs / 1_000} s`,
      ),
    )
}
