import { runbookSchema } from './schema.ts'

/** A runbook's values with their original text. */
export interface WrittenValue {
  readonly value: unknown
  textAt(path: readonly PropertyKey[]): string | undefined
}

interface Meant {
  readonly value: string | number | boolean
  /** The text to type. */
  readonly hint: string
}

/** The cure for a right value in a wrong form: a number in quotes, `30s` for seconds, `yes` for true. */
export function meantBy(path: readonly PropertyKey[], written: WrittenValue): string | undefined {
  const key = String(path.findLast((part) => typeof part === 'string') ?? '')
  return guesses(valueAt(written.value, path), key, written.textAt(path)).find(({ value }) =>
    isTaken(path, value, written.value),
  )?.hint
}

function guesses(typed: unknown, key: string, text: string | undefined): Meant[] {
  if (typeof typed === 'number' || typeof typed === 'boolean') {
    const value = text ?? String(typed)
    return [{ value, hint: `write "${value}", in quotes` }]
  }
  if (typeof typed !== 'string') return []
  const plain = typed.replace(/[^\S ]|[\u200b-\u200d\u2060]/g, ' ').trim()
  const word = plain.toLowerCase()
  const flag = truths[word]
  const found: Meant[] = []
  if (/^\d{1,15}$/.test(plain)) found.push({ value: Number(plain), hint: `write ${plain}, without quotes` })
  found.push(...durationMeant(word, key))
  if (flag !== undefined) found.push({ value: flag, hint: `write ${flag}` })
  if (word !== typed) found.push({ value: word, hint: `write ${word}` })
  if (plain !== typed) {
    const hint = `type ${plain} again: the value contains an invisible character or a space`
    found.unshift({ value: plain, hint })
  }
  return found
}

const truths: Readonly<Record<string, boolean>> = {
  yes: true,
  on: true,
  true: true,
  no: false,
  off: false,
  false: false,
}

const unitsMs: Readonly<Record<string, number>> = { ms: 1, s: 1_000, sec: 1_000, m: 60_000, min: 60_000 }

/** `30s` or `2m` for a key whose name counts seconds or milliseconds. */
function durationMeant(word: string, key: string): Meant[] {
  const [, count = '', unit = ''] = /^(\d{1,9}) ?(ms|s|sec|m|min)$/.exec(word) ?? []
  const counted = /(Seconds|Ms)$/.exec(key)?.[1]
  const each = unitsMs[unit]
  if (counted === undefined || each === undefined) return []
  const value = (Number(count) * each) / (counted === 'Ms' ? 1 : 1_000)
  const what = counted === 'Ms' ? 'milliseconds' : 'seconds'
  return [{ value, hint: `write ${value}: the value is in ${what}` }]
}

/** Checks that the schema accepts the cure, so that it does not lead to the next refusal. */
function isTaken(path: readonly PropertyKey[], value: unknown, all: unknown): boolean {
  const mended = structuredClone(all)
  const holder = valueAt(mended, path.slice(0, -1))
  const last = path.at(-1)
  if (typeof holder !== 'object' || holder === null || last === undefined) return false
  Reflect.set(holder, last, value)
  const { error } = runbookSchema.safeParse(mended)
  return !(error?.issues ?? []).some(
    (issue) => issue.code !== 'unrecognized_keys' && issue.path.every((part, i) => part === path[i]),
  )
}

const valueAt = (value: unknown, path: readonly PropertyKey[]): unknown =>
  path.reduce<unknown>(
    (inner, part) => (typeof inner === 'object' && inner !== null ? Reflect.get(inner, part) : undefined),
    value,
  )
