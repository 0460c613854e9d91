/** What the steps of one process have handed over. It starts empty. */
export type Handovers = Map<Handover<unknown>, { readonly attempt: number; readonly value: unknown }>

interface Holder {
  readonly handovers: Handovers
  readonly attempt: number
}

/**
 * A value, or work under way, that one step hands to a later one of the same process and attempt. It saves downtime, and is
 * in no journal: the later step must do that work itself when it finds nothing.
 */
export class Handover<T> {
  give({ handovers, attempt }: Holder, value: T): void {
    handovers.set(this, { attempt, value })
  }

  peek({ handovers, attempt }: Holder): T | undefined {
    const given = handovers.get(this)
    return given?.attempt === attempt ? (given.value as T) : undefined
  }

  /** A second try of the step finds nothing. */
  take(holder: Holder): T | undefined {
    const value = this.peek(holder)
    holder.handovers.delete(this)
    return value
  }
}
