import { advice, thenResume } from '../../base/advice.ts'
import { renewRecords } from '../../cluster/member/namespaces.ts'
import { stuck } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { askedOf, type RestartFacts } from './facts.ts'

/** Throws unless the fences will let these members start. Only a restart of all members can change the chain's namespaces. */
export async function mustPassFences(
  context: StepContext<RestartFacts>,
  hosts: readonly Host[],
): Promise<void> {
  const { node, leader } = askedOf(context)
  const refused = await renewRecords(context, hosts, (node ?? leader) === undefined ? context.nodes : [])
  if (refused !== null)
    throw stuck(
      refused.why,
      advice`give it the chain's value, ${thenResume}. To change a namespace, set it on all members, and restart them all`,
    )
}
