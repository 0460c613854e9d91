// A restart beside members that are down. Its steps see only the others.
import { readsOnly, type Step, type StepContext } from '../../step-kit/step.ts'
import { askedOf, type RestartFacts } from './facts.ts'

type Context = StepContext<RestartFacts>

/** The majority stays that of the whole cluster. */
function present(context: Context): Context {
  const { without = [] } = askedOf(context)
  if (without.length === 0) return context
  const nodes = context.nodes.filter(({ spec }) => !without.includes(spec.name))
  const source = nodes.find((host) => host === context.source) ?? nodes[0] ?? context.source
  return { ...context, nodes, source, peers: nodes.filter((host) => host !== source) }
}

export function amongPresent<K extends keyof RestartFacts>(
  step: Step<K, RestartFacts>,
): Step<K, RestartFacts> {
  const { precheck, changesOnly } = step
  return {
    ...step,
    plan: (context) => step.plan(present(context)),
    // The run knows a step that changes nothing by this very function.
    apply: step.apply === readsOnly.apply ? step.apply : (context) => step.apply(present(context)),
    verify: (context, measured) => step.verify(present(context), measured),
    ...(precheck && { precheck: (context: Context) => precheck(present(context)) }),
    ...(changesOnly && { changesOnly: (context: Context) => changesOnly(present(context)) }),
  }
}

/** Every member that runs is needed for a majority, so each restart stops the chain. */
export const isBareMajority = ({ nodes, quorum }: Pick<Context, 'nodes' | 'quorum'>): boolean =>
  nodes.length <= quorum
