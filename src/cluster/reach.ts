import { advice, thenResume } from '../base/advice.ts'
import { rethrowUnless } from '../base/errors.ts'
import { stuck } from '../step-kit/run-command.ts'
import type { Host } from '../step-kit/step.ts'

/**
 * Does the work on every host that answers and names the others. A silent host counts as running Raft, so fewer than a
 * quorum may be silent; with more, the cluster might make blocks unseen.
 */
export async function onReachable(
  { quorum }: { readonly quorum: number },
  hosts: readonly Host[],
  work: (host: Host) => Promise<void>,
): Promise<{ readonly unreached: readonly string[] }> {
  const unreached: string[] = []
  await Promise.all(
    hosts.map(async (host) => {
      try {
        await work(host)
      } catch (thrown) {
        rethrowUnless(thrown, 'unreachable')
        unreached.push(host.spec.name)
      }
    }),
  )
  if (unreached.length >= quorum)
    throw stuck(
      `${unreached.join(', ')} do not answer, and could be a majority that still makes blocks`,
      advice`bring the hosts back, ${thenResume}`,
    )
  return { unreached: unreached.sort() }
}
