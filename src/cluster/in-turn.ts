import { fact, type Host, type StepContext } from '../step-kit/step.ts'
import { clusterOf, type FoundCluster } from './found.ts'
import type { RunningCluster } from './healthy.ts'
import type { Turn } from './turn.ts'

/** The facts that every procedure needs that takes one node after the other. */
interface TurnFacts {
  check: FoundCluster
  chooseNode: Turn
}
type InTurn = Pick<StepContext<TurnFacts>, 'facts' | 'nodes' | 'quorum'>

/** The cluster as the run found it. */
export const clusterIn = (context: InTurn): RunningCluster => clusterOf(context, fact(context, 'check'))

export function nodeAtTurn(context: InTurn): Host {
  const { next } = fact(context, 'chooseNode')
  const host = context.nodes.find(({ spec }) => spec.name === next)
  if (host === undefined) throw new Error('no node was chosen')
  return host
}
