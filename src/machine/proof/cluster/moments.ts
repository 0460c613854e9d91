import { fresh, keyOf, type Member } from './members.ts'

export const nameOf = (at: number): string => `node-${at + 1}`

/** The states of the cluster that a search has seen, by number. Flat lists spare the garbage collector. */
export class Moments {
  readonly #numbers = new Map([[keyOf(fresh, fresh, fresh), 0]])
  /** Three for each moment. */
  readonly #members = [fresh, fresh, fresh]
  /** For each moment the event that first led there: from where, whose, and its words. */
  readonly #from = [-1]
  readonly #whose = [0]
  readonly #says = ['']
  /** The moves without a fault into each moment, as linked lists: the last of each, and each one's source and next. */
  readonly #lastInto = [-1]
  readonly #sources: number[] = []
  readonly #next: number[] = []

  get length(): number {
    return this.#from.length
  }

  member(moment: number, at: number): Member {
    return this.#members[moment * 3 + at] as Member
  }

  find(member: Member, peer: Member, third: Member): number | undefined {
    return this.#numbers.get(keyOf(member, peer, third))
  }

  add(members: readonly Member[], from: number, whose: number, says: string): number {
    this.#numbers.set(keyOf(...(members as [Member, Member, Member])), this.length)
    this.#members.push(...members)
    this.#whose.push(whose)
    this.#says.push(says)
    this.#lastInto.push(-1)
    return this.#from.push(from) - 1
  }

  /** Notes a move without a fault. */
  link(from: number, to: number): void {
    this.#next.push(this.#lastInto[to] as number)
    this.#lastInto[to] = this.#sources.push(from) - 1
  }

  /** The first moment from which no moves without a fault lead to one of the goals; -1 when there is none. */
  firstStuck(goals: readonly number[]): number {
    const leads = new Uint8Array(this.length)
    const open = [...goals]
    for (const goal of goals) leads[goal] = 1
    for (let to = open.pop(); to !== undefined; to = open.pop())
      for (let move = this.#lastInto[to] as number; move !== -1; move = this.#next[move] as number) {
        const from = this.#sources[move] as number
        if (leads[from] === 0) open.push(from)
        leads[from] = 1
      }
    return leads.indexOf(0)
  }

  pathTo(moment: number): string[] {
    if (moment === 0) return []
    const says = `${nameOf(this.#whose[moment] as number)} ${this.#says[moment]}`
    return [...this.pathTo(this.#from[moment] as number), says]
  }
}
