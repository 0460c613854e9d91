import type { Meta, Phase, Tag } from './context.ts'
import type { RunMachine } from './decider.ts'
import { type Meaning, meaningOf, workOf } from './meaning.ts'
import type { StandingName } from './standing.ts'

/** One edge of the machine as data, for `prove`, `graph` and the tests. */
export interface Edge {
  readonly from: string
  readonly event: string
  readonly guard: string | null
  /** null when the edge stays in its state. */
  readonly to: string | null
  /** What becomes irreversible with this edge. */
  readonly irreversible: string | null
}

/** One state in the output of `evha graph`. */
export interface StateFacts {
  readonly path: string
  readonly phase: Phase
  readonly says: string
  readonly final: boolean
  /** No sequencer produces while the run is here. */
  readonly stopped: boolean
  readonly standing: StandingName
  /** An abort can undo everything up to here. */
  readonly reversible: boolean
}

/** The whole content of the table for one state. */
export interface StateRow extends StateFacts, Meaning {
  /** The step of the state, if any. */
  readonly work: string | null
  readonly tags: ReadonlySet<Tag>
}

interface Node {
  readonly path: readonly string[]
  readonly states: Readonly<Record<string, Node>>
  readonly transitions: ReadonlyMap<string, readonly Transition[]>
  readonly initial?: { readonly target: readonly Node[] }
  readonly type: string
  readonly meta?: Meta
  readonly tags: readonly string[]
  readonly invoke: readonly { readonly src: unknown }[]
}

interface Transition {
  readonly guard?: unknown
  readonly target: readonly Node[] | undefined
  readonly meta?: Meta
}

const nameOf = (node: Node) => node.path.join('.')

function leafOf(node: Node): Node {
  const first = node.initial?.target[0]
  return first === undefined ? node : leafOf(first)
}

function conditionName(guard: unknown): string | null {
  if (guard === undefined) return null
  const named = guard as { type?: string; params?: { gate?: string } }
  if (typeof guard === 'string') return guard
  return named.params?.gate === undefined ? (named.type ?? 'guard') : `${named.type}(${named.params.gate})`
}

function leaves(node: Node): Node[] {
  const children = Object.values(node.states)
  return children.length === 0 ? [node] : children.flatMap(leaves)
}

/** The atomic states of the machine, in the order of the table. */
export function states(machine: RunMachine): string[] {
  return leaves(machine.root as unknown as Node).map(nameOf)
}

const factsOf = (node: Node): StateFacts => ({
  path: nameOf(node),
  phase: node.meta?.phase ?? 'end',
  says: (node.meta?.says ?? nameOf(node)).replaceAll('{source}', 'the source'),
  final: node.type === 'final',
  stopped: node.tags.includes('chain-stopped'),
  standing: node.meta?.standing ?? 'unknown',
  reversible: node.tags.includes('reversible'),
})

/** The same with the sentence and the phase of each state. */
export function stateFacts(machine: RunMachine): StateFacts[] {
  return leaves(machine.root as unknown as Node).map(factsOf)
}

/** The meaning of each state, for code that does not know its name. */
export function stateRows(machine: RunMachine): StateRow[] {
  return leaves(machine.root as unknown as Node).map((node) => ({
    ...factsOf(node),
    ...meaningOf(nameOf(node), node.meta),
    work: workOf(node),
    tags: new Set(node.tags as readonly Tag[]),
  }))
}

/** The same for one state; undefined when the table has none of that name. */
export const stateRow = (machine: RunMachine, path: string): StateRow | undefined =>
  stateRows(machine).find((one) => one.path === path)

/** The steps of the states that have the tag. */
export const stepsIn = (machine: RunMachine, tag: Tag): string[] =>
  stateRows(machine).flatMap(({ tags, work }) => (tags.has(tag) && work !== null ? [work] : []))

/** Every edge of each atomic state, with those of its parents. */
export function edges(machine: RunMachine): Edge[] {
  const root = machine.root as unknown as Node
  return leaves(root).flatMap((leaf) => {
    const line = leaf.path.map((_, i) =>
      leaf.path.slice(0, i).reduce((at, key) => at.states[key] as Node, root),
    )
    return [...line, leaf].reverse().flatMap((owner) =>
      [...owner.transitions].flatMap(([event, all]) =>
        all.map((one) => ({
          from: nameOf(leaf),
          event,
          guard: conditionName(one.guard),
          to: one.target?.[0] === undefined ? null : nameOf(leafOf(one.target[0])),
          irreversible: one.meta?.irreversible ?? null,
        })),
      ),
    )
  })
}

/** The graph as one text, for the digest in a journal's header: a journal of another graph is not replayed. */
export function graphText(machine: RunMachine): string {
  return edges(machine)
    .map((edge) =>
      [edge.from, edge.event, edge.guard ?? '', edge.to ?? '', edge.irreversible ?? ''].join('|'),
    )
    .sort()
    .join('\n')
}

/** How many steps may follow a state while nothing fails. A loop counts once. */
export function stepsAfter(machine: RunMachine, path: string): number {
  const rows = new Map(stateRows(machine).map((row) => [row.path, row]))
  const onwards = edges(machine).filter(({ event }) => /^(xstate\.done|APPROVE)/.test(event))
  const isWayBack = ({ within }: StateRow) =>
    ['abort', 'rollback', 'end'].includes(within) && within !== rows.get(path)?.within
  const after = (way: readonly string[]): number =>
    Math.max(
      0,
      ...onwards.map(({ from, to }) => {
        const row = from === way.at(-1) ? rows.get(to ?? '') : undefined
        if (row === undefined || way.includes(row.path) || isWayBack(row)) return 0
        return Number(row.work !== null && row.gate === null) + after([...way, row.path])
      }),
    )
  return after([path])
}
