// The law of the printed commands: with a minority of the hosts lost for good, they lead from every state to an end.
import { abortCompletes, type HostNeeds, type Left, sparesLost, type WayOut, wayOut } from '../way-out.ts'
import type { EngineState } from './pilot.ts'
import type { NoWay } from './ways.ts'

export interface Printing {
  readonly needs: HostNeeds
  /** Steps that skip a silent peer by themselves, or ask no peer. */
  readonly needNoPeer: readonly string[]
  /** Tests replace it, to show that the law can break. */
  readonly prints?: typeof wayOut
}

const losses: readonly (readonly [words: string, left: Left])[] = [
  ['peers are lost for good', { hasSource: true, hasMajority: true }],
  ['the source is lost for good', { hasSource: false, hasMajority: true }],
]

/** The first state for each kind of loss from which the commands end no run. `pilots` come from a complete search. */
export function printedDeadEnds(pilots: readonly EngineState[], printing: Printing): NoWay[] {
  const mayFail = pilots.filter(
    ({ view }) => view.work !== null && !view.tags.has('untouched') && !view.tags.has('unsafe'),
  )
  return losses.flatMap(([words, left]) => {
    for (const pilot of mayFail) {
      const operator = new Operator(printing, left)
      if (operator.leavesFrom(pilot)) continue
      const says = 'the commands that evha prints do not end the run'
      return [{ state: pilot.view.path, says, path: [words, ...operator.story] }]
    }
    return []
  })
}

/** Types only what evha prints, and approves each gate. A step that may need a lost host fails. */
class Operator {
  readonly story: string[] = []
  readonly #printing: Printing
  readonly #left: Left
  readonly #tried = new Set<string>()

  constructor(printing: Printing, left: Left) {
    this.#printing = printing
    this.#left = left
  }

  /** True when a run that has failed here can end. A recovery ends every run, and its own search loses hosts. */
  leavesFrom(pilot: EngineState): boolean {
    const { needs, prints = wayOut } = this.#printing
    const way = prints(needs, pilot.snapshot, this.#left)
    this.story.push(`${pilot.view.work} fails, and evha prints ${way === null ? 'no command' : `\`${way}\``}`)
    if (way === null) return false
    return way === 'recover --lost' || this.#drives(after(pilot, 'RESUME'), way)
  }

  #drives(pilot: EngineState, way: WayOut): boolean {
    const { final, work, gate, phase, tags } = pilot.view
    if (final) return true
    const key = `${pilot.id} ${way}`
    if (this.#tried.has(key)) return false
    this.#tried.add(key)
    const aborts = way !== 'resume --lost'
    const turned = aborts && phase !== 'abort' ? after(pilot, 'ABORT') : pilot
    if (turned !== pilot) return this.#drives(turned, way)
    if (work === null) return this.#drives(after(pilot, 'NEXT_ATTEMPT'), way)
    // An abort that comes too late prints `resume`, which fails.
    const isTooLate = aborts && tags.has('irreversible') && !abortCompletes(this.#printing.needs, work, true)
    if (isTooLate || !this.#succeeds(work, way)) {
      const failed = after(pilot, `failed ${work}`)
      return failed.view.path === pilot.view.path ? this.leavesFrom(failed) : this.#drives(failed, way)
    }
    return [...pilot.moves].some(
      ([name, to]) => (name.startsWith('done ') || name === `APPROVE ${gate}`) && this.#drives(to, way),
    )
  }

  #succeeds(work: string, way: WayOut): boolean {
    const { needs, needNoPeer } = this.#printing
    if (this.#left.hasSource && needNoPeer.includes(work)) return true
    // A migration has put the key on its peers, so its abort leaves out only hosts that were named.
    return sparesLost(needs, work, this.#left) && (way !== 'abort' || !needs.hasRollback)
  }
}

const after = (pilot: EngineState, event: string): EngineState => pilot.moves.get(event) ?? pilot
