// What makes two execution clients compute the same blocks.

import { isObject } from './json.ts'

/** Values by their dotted keys. */
export type Settings = Readonly<Record<string, string>>

const keysMax = 500
const valueMax = 200

/** null for anything but an object. */
export function flattened(value: unknown): Settings | null {
  const entries = (one: unknown, path: readonly string[]): [string, string][] => {
    if (isObject(one) && path.length < 6)
      return Object.entries(one).flatMap(([key, inner]) => entries(inner, [...path, key]))
    return one === null || one === undefined
      ? []
      : [[path.join('.'), JSON.stringify(one).replaceAll('"', '').toLowerCase()]]
  }
  return isObject(value) ? Object.fromEntries(entries(value, []).slice(0, keysMax)) : null
}

/** The last fork in the answer to `eth_config`. Its id covers all earlier ones, and stays the same when a fork activates. */
export function lastFork(answer: unknown): Settings | null {
  const fork = isObject(answer) ? (answer['last'] ?? answer['next'] ?? answer['current']) : null
  return isObject(fork) ? flattened({ forkId: fork['forkId'], activationTime: fork['activationTime'] }) : null
}

export const changedKeys = (one: Settings, other: Settings): string[] =>
  Object.keys({ ...one, ...other }).filter((key) => one[key] !== other[key])

export const shown = (value: string | undefined): string => value?.slice(0, valueMax) ?? 'not set'

/** Each client that differs from most others, with the first differences in words. A client with null is unknown. */
export function outliers(all: readonly (readonly [name: string, settings: Settings | null])[]) {
  const known = all.flatMap(([name, settings]) => (settings === null ? [] : { name, settings }))
  const [most = []] = known
    .map((one) => known.filter(({ settings }) => changedKeys(one.settings, settings).length === 0))
    .sort((a, b) => b.length - a.length)
  const [usual, others] = [most[0]?.settings ?? {}, most.map(({ name }) => name).join(', ')]
  return known.flatMap(({ name, settings }) => {
    const keys = changedKeys(settings, usual)
    const each = keys.map((key) => `${key} is ${shown(settings[key])}, and ${shown(usual[key])} on ${others}`)
    return each.length === 0 ? [] : { name, keys, says: each.slice(0, 3).join('; ') }
  })
}

/** The answer to `web3_clientVersion` without the platform. */
export const releaseIn = (version: string): string => version.split('/').slice(0, 2).join('/')

/** The last error or panic in a client's log. */
export const lastClientError = (log: string): string | undefined =>
  log.match(/\b(?:[Ee]rror:|ERROR\b|panicked at ).{1,200}/g)?.at(-1)

/** The senders in an answer to `txpool_inspect` of whom nothing is pending, with the lowest nonce that waits. */
export function queuedSenders(answer: unknown): (readonly [sender: string, nonce: number])[] {
  const { queued, pending } = isObject(answer) ? answer : {}
  return Object.entries(isObject(queued) ? queued : {}).flatMap(([sender, waiting]) =>
    isObject(waiting) && /^0x[0-9a-f]{40}$/i.test(sender) && !(isObject(pending) && sender in pending)
      ? [[sender, Math.min(...Object.keys(waiting).map(Number))] as const]
      : [],
  )
}
