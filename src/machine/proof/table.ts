import { ignores, type RunMachine } from '../decider.ts'
import { type Edge, edges, type StateRow, stateFacts, stateRow, stateRows } from '../graph.ts'
import { approval, type EngineState, isRight } from './pilot.ts'

/** An edge that needs no approval of its gate. */
export interface Ungated {
  readonly from: string
  readonly event: string
  readonly to: string | null
  readonly says: string
}

/** Irreversible edges of the table that do not leave their own gate through its approval. */
export function ungatedEdges(machine: RunMachine): Ungated[] {
  return edges(machine)
    .filter((edge) => edge.irreversible !== null)
    .filter(({ from, event, guard }) => {
      const gate = stateRow(machine, from)?.gate ?? null
      return gate === null || event !== 'APPROVE' || guard !== `approvalHolds(${gate})`
    })
    .map(({ from, event, to }) => ({ from, event, to, says: 'the edge asks for no approval of its gate' }))
}

const wrongs = [
  ['for evidence that the gate does not show', {}],
  ['for other evidence', { digest: 'other evidence' }],
  ['for no evidence', { digest: '' }],
  ['for another chain', { chain: 'another-chain' }],
] as const

/** Approvals that the machine accepted although the search calls them wrong, in every reachable state. */
export function wrongApprovals(machine: RunMachine, pilots: Iterable<EngineState>): Ungated[] {
  const gates = stateRows(machine).flatMap(({ gate }) => gate ?? [])
  return [...pilots].flatMap((pilot) =>
    gates.flatMap((gate) =>
      wrongs.flatMap(([words, wrong]) => {
        const event = approval(gate, wrong)
        if (isRight(pilot, event) || ignores(pilot.snapshot, event)) return []
        const says = `an approval of ${gate} ${words} is taken`
        return [{ from: pilot.view.path, event: 'APPROVE', to: null, says }]
      }),
    ),
  )
}

/** States without an incoming edge, and, after a complete search, states that no run reaches. */
export function unreachable(
  machine: RunMachine,
  all: readonly Edge[],
  pilots: Iterable<EngineState>,
  whole: boolean,
): string[] {
  const entered = new Set(all.filter(({ from, to }) => to !== from).map(({ to }) => to))
  const met = new Set([...pilots].map(({ view }) => view.path))
  const [first] = met
  return stateFacts(machine)
    .map(({ path }) => path)
    .filter((path) => path !== first && (!entered.has(path) || (whole && !met.has(path))))
}

/** Events that may reach a state, by the runner's rules, and for which it has no edge. */
export function unhandled(machine: RunMachine, pilots: Iterable<EngineState>): string[] {
  const all = edges(machine)
  const has = (from: string, event: string) => all.some((edge) => edge.from === from && edge.event === event)
  const met = new Set([...pilots].map(({ view }) => view.path))
  return stateRows(machine).flatMap((row) => {
    const { path, asks, work, final, tags, outcome } = row
    if (final || !met.has(path)) return []
    const wanted = ['RESUME', 'RETRY']
    if (work !== null) wanted.push(`xstate.done.actor.${work}`, `xstate.error.actor.${work}`)
    if (asks !== null) wanted.push('APPROVE')
    if (asks?.no !== undefined) wanted.push('DECLINE')
    if (tags.has('needs-all')) wanted.push('UNSEEN', 'DEAD_MAN')
    if (tags.has('budgeted')) wanted.push('BUDGET_SPENT', 'DEAD_MAN')
    if (heedsWatch(row)) wanted.push('SIGNED_TWICE')
    if (outcome?.name === 'returned') wanted.push('NEXT_ATTEMPT')
    return wanted.filter((event) => !has(path, event)).map((event) => `${path}: ${event}`)
  })
}

/** While the decision is being made, its file is read first. */
const heedsWatch = ({ tags, standing }: StateRow) =>
  tags.has('budgeted') || (tags.has('watched') && standing !== 'deciding')

/** Steps without a stated effect on the hosts, which the search would miss. */
export function withoutEffect(
  { effects }: { readonly effects: Readonly<Record<string, unknown>> },
  pilots: Iterable<EngineState>,
): string[] {
  const asked = new Set([...pilots].flatMap(({ view }) => (view.work === null ? [] : [view.work])))
  return [...asked].filter((step) => effects[step] === undefined)
}
