/** The observation of a case as plain JSON, without times, random keys, ports and directories. */
export type Seen = null | string | number | boolean | readonly Seen[] | { readonly [name: string]: Seen }
export type Observation = Readonly<Record<string, Seen>>

/** The result of one case on one node. */
export type Outcome =
  | { readonly kind: 'seen'; readonly observation: Observation }
  /** The node could not be brought into this situation here. */
  | { readonly kind: 'notReachable'; readonly why: string }
  /** It failed in a way that the case does not expect. */
  | { readonly kind: 'failed'; readonly why: string }

/** Thrown by a case that cannot bring a node into its situation on this machine. */
export class NotReachable extends Error {}

/** One value that differs between a node and the record; '(nothing)' for a missing one. */
export interface Difference {
  readonly at: string
  readonly shown: string
  readonly recorded: string
}

export type Verdict =
  | { readonly kind: 'same' }
  | { readonly kind: 'differs'; readonly differences: readonly Difference[] }
  | { readonly kind: 'notReachable'; readonly why: string }
  | { readonly kind: 'failed'; readonly why: string }

/** Compares the stand-in's outcome of a case with the real node's. */
export function compare(standIn: Outcome, real: Outcome): Verdict {
  // Only the real node may miss a harm by chance.
  if (standIn.kind !== 'seen') return { kind: 'failed', why: `stand-in: ${standIn.why}` }
  if (real.kind === 'failed') return { kind: 'failed', why: `real node: ${real.why}` }
  if (real.kind === 'notReachable') return { kind: 'notReachable', why: `real node: ${real.why}` }
  const differences = differencesOf(standIn.observation, real.observation)
  return differences.length === 0 ? { kind: 'same' } : { kind: 'differs', differences }
}

export function differencesOf(shown: Seen | undefined, recorded: Seen | undefined, at = ''): Difference[] {
  if (isNest(shown) && isNest(recorded)) {
    const names = [...new Set([...Object.keys(recorded), ...Object.keys(shown)])]
    return names.flatMap((name) =>
      differencesOf(shown[name], recorded[name], at === '' ? name : `${at}.${name}`),
    )
  }
  if (Array.isArray(shown) && Array.isArray(recorded) && shown.length === recorded.length)
    return recorded.flatMap((one: Seen, k) => differencesOf(shown[k] as Seen, one, `${at}[${k}]`))
  const [left, right] = [written(shown), written(recorded)]
  return left === right ? [] : [{ at, shown: left, recorded: right }]
}

function isNest(seen: Seen | undefined): seen is { readonly [name: string]: Seen } {
  return typeof seen === 'object' && seen !== null && !Array.isArray(seen)
}

function written(seen: Seen | undefined): string {
  return seen === undefined ? '(nothing)' : JSON.stringify(seen)
}

/** The shape of a JSON answer: names and types of values, not the values. Words stay, because evha reads them. */
export function shapeOf(value: unknown): Seen {
  if (Array.isArray(value)) return value.map(shapeOf)
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(
      Object.entries(value)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([name, one]) => [name, shapeOf(one)]),
    )
  if (typeof value !== 'string') return typeof value
  if (/^\d{19}$/.test(value)) return 'nanoseconds in text'
  if (/^\d+$/.test(value)) return 'integer in text'
  if (/^\d{4}-\d\d-\d\dT[\d:]+(\.\d+)?Z$/.test(value)) return 'time'
  const bytes = Buffer.from(value, 'base64')
  if (bytes.length >= 8 && bytes.toString('base64') === value) return `${bytes.length} bytes`
  return value
}
