/** The progress of one full node and its client at one moment. */
export interface Distance {
  readonly atMs: number
  /** Of the live sequencer. */
  readonly head: number
  /** Of the full node's store; null when it does not answer. */
  readonly node: number | null
  /** Of the execution client; null when it does not answer. */
  readonly client: number | null
}

/** The lower of both, because that is how far the node has led the client. No answer counts as 0. */
export const reached = ({ node, client }: Distance) => Math.min(node ?? 0, client ?? 0)
export const behind = (distance: Distance) => Math.max(0, distance.head - reached(distance))

/** The pace comes from the looks within this time. */
const paceWindowMs = 60_000
/** Fewer blocks do not show the pace. */
const paceBlocksMin = 20

/** The progress of one full node. */
export class Following {
  /** Only looks from the catching up: at the head, the pace is the chain's. */
  readonly #catchingUp: Distance[] = []
  #last: Distance | null = null
  #reached = 0
  #movedAtMs: number
  #endsBefore: number | undefined

  constructor(nowMs: number) {
    this.#movedAtMs = nowMs
  }

  saw(distance: Distance): void {
    if (this.#last === null) this.#movedAtMs = distance.atMs
    this.#last = distance
    // An answer after none is no progress.
    if (distance.node === null || distance.client === null) return
    if (reached(distance) > this.#reached) this.#movedAtMs = distance.atMs
    this.#reached = reached(distance)
    if (behind(distance) < paceBlocksMin) return
    this.#catchingUp.push(distance)
    while ((this.#catchingUp[0]?.atMs ?? 0) < distance.atMs - paceWindowMs) this.#catchingUp.shift()
  }

  get last(): Distance | null {
    return this.#last
  }

  /** How long it has made no progress, ms. */
  stalledMs(nowMs: number): number {
    return nowMs - this.#movedAtMs
  }

  /** How often its full node has ended since the first call; `ends` counts from its first start. */
  endedSince(ends: number): number {
    // After a manual start the count begins at 0 again.
    this.#endsBefore = Math.min(this.#endsBefore ?? ends, ends)
    return ends - this.#endsBefore
  }

  /** The time for a block while it catches up, ms; null when too little was seen. */
  msPerBlock(): number | null {
    const [first, last] = [this.#catchingUp[0], this.#catchingUp.at(-1)]
    if (first === undefined || last === undefined) return null
    const blocks = reached(last) - reached(first)
    return blocks < paceBlocksMin ? null : (last.atMs - first.atMs) / blocks
  }

  /** The time until it reaches the head, which rises every `blockTimeMs`; null when unknown. */
  leftMs(blockTimeMs: number): number | null {
    const last = this.last
    const pace = this.msPerBlock()
    if (last === null || pace === null || pace >= blockTimeMs) return null
    // The chain makes new blocks meanwhile.
    return (behind(last) * pace) / (1 - pace / blockTimeMs)
  }
}

/** One line for all peers with progress, pace and time left. */
export function followingText(following: ReadonlyMap<string, Following>, blockTimeMs: number): string {
  const of = [...following].map(([name, one]) => `${name} ${placeText(one, blockTimeMs)}`)
  return `execution clients follow: ${of.join('; ')}`
}

function placeText(one: Following, blockTimeMs: number): string {
  const { last } = one
  if (last === null) return 'was not asked yet'
  if (last.client === null) return 'its client does not answer'
  if (last.node === null) return `its full node does not answer yet, its client is at ${last.client}`
  const pace = one.msPerBlock()
  const left = one.leftMs(blockTimeMs)
  const rate = pace === null || behind(last) === 0 ? '' : `, ${(1_000 / pace).toFixed(1)} blocks/s`
  const eta = left === null || behind(last) === 0 ? '' : `, about ${spanText(left)} left`
  return `${reached(last)} of ${last.head}${rate}${eta}`
}

/** In the unit that suits the length. */
export function spanText(ms: number): string {
  const seconds = Math.ceil(ms / 1_000)
  if (seconds < 120) return `${seconds} s`
  if (seconds < 2 * 3_600) return `${Math.ceil(seconds / 60)} min`
  return seconds < 48 * 3_600 ? `${Math.ceil(seconds / 3_600)} h` : `${Math.ceil(seconds / 86_400)} days`
}
