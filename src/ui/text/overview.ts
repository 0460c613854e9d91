import type { Edge, StateFacts } from '../../machine/graph.ts'

const waysBack = ['ABORT', 'ROLLBACK']

/** A gate, or the states of one phase between two gates. */
interface Box {
  readonly name: string
  readonly first: StateFacts
}

/** A run in one Mermaid flow chart: the way to its goal with its gates, and where `abort` and `rollback` lead from each part. */
export function overviewDiagram(states: readonly StateFacts[], edges: readonly Edge[]): string {
  const stateAt = (path: string | null) => states.find((state) => state.path === path)
  const boxes: Box[] = []
  const boxOf = new Map<StateFacts, Box>()
  const onwards = new Set<string>()
  const back = new Set<string>()

  const place = (state: StateFacts, before?: Box): Box => {
    const isGate = state.phase === 'gate'
    const continues = !isGate && before?.first.phase === state.phase
    const isNamed = isGate || boxes.some(({ name }) => name === state.phase)
    const box = continues ? before : { name: isNamed ? state.path : state.phase, first: state }
    if (!continues) boxes.push(box)
    if (!continues && before !== undefined)
      onwards.add(`${idOf(before)} ${before.first.phase === 'gate' ? '==>' : '-->'} ${idOf(box)}`)
    boxOf.set(state, box)
    return box
  }

  const way = wayToGoal(states, edges)
  way.reduce<Box | undefined>((before, state) => place(state, before), undefined)
  for (const { from, event, to } of edges) {
    const [left, target] = [way.find(({ path }) => path === from), stateAt(to)]
    if (left === undefined || target === undefined || target.final || !waysBack.includes(event)) continue
    const known = boxOf.get(target)
    const box = known ?? place(target)
    const approved = stateAt(edges.find((edge) => edge.from === to && edge.event === 'APPROVE')?.to ?? null)
    if (known === undefined && approved !== undefined) place(approved, box)
    back.add(`${idOf(boxOf.get(left) ?? box)} -.-> ${idOf(box)}`)
  }
  const drawn = boxes.map((box) =>
    box.first.phase === 'gate' ? `${idOf(box)}{{${box.name}}}` : `${idOf(box)}[${box.name}]`,
  )
  const lines = [drawn, [...onwards], [...back]].filter((parts) => parts.length > 0)
  return `flowchart LR\n${lines.map((parts) => `  ${parts.join('; ')}\n`).join('')}`
}

const idOf = ({ name }: Box) => name.replaceAll('.', '_')

/** The fewest states that lead from the first one to the first final one when every step succeeds and every gate is approved. */
function wayToGoal(states: readonly StateFacts[], edges: readonly Edge[]): StateFacts[] {
  const goal = states.find(({ final }) => final)
  const ways = states.slice(0, 1).map((first) => [first])
  for (const way of ways) {
    const last = way.at(-1)
    if (last === goal) return way.slice(0, -1)
    for (const { from, event, to } of edges) {
      const next = states.find(({ path }) => path === to)
      const succeeds = event === 'APPROVE' || event.startsWith('xstate.done.')
      if (from === last?.path && succeeds && next !== undefined && !ways.some((one) => one.at(-1) === next))
        ways.push([...way, next])
    }
  }
  return []
}
