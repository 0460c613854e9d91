import type { Host, NodesContext, StepContext } from '../../step-kit/step.ts'
import type { AskedRepair, RepairFacts } from './facts.ts'

export type RepairContext = StepContext<RepairFacts>

export const askedOf = ({ asked }: Pick<StepContext, 'asked'>) => asked as AskedRepair

/** The member under repair. */
export function memberOf(context: Pick<StepContext, 'asked' | 'nodes'>): Host {
  const { node } = askedOf(context)
  const member = context.nodes.find(({ spec }) => spec.name === node)
  if (member === undefined) throw new Error(`${node} is not in the runbook`)
  return member
}

/** The members that must be in and stay unchanged. */
export function othersOf(context: Pick<StepContext, 'asked' | 'nodes'>): Host[] {
  const { node, without } = askedOf(context)
  return context.nodes.filter(({ spec }) => spec.name !== node && !without.includes(spec.name))
}

/** The cluster without the member; one of the others takes the source's part. */
export function withoutMember<T extends NodesContext & Pick<StepContext, 'asked'>>(context: T): T {
  const nodes = othersOf(context)
  const source = nodes.find((host) => host === context.source) ?? nodes[0]
  if (source === undefined) throw new Error('a cluster has other members')
  return { ...context, nodes, source }
}
