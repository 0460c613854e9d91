import type { Secret } from '../../base/secret.ts'
import { type ExecWord, filledValue } from './exec-start.ts'

/** The values on a host that systemd fills into a unit's command line. */
export interface Surroundings {
  /** By the letter after `%` (systemd.unit(5), SPECIFIERS). */
  readonly specifiers: Readonly<Record<string, string>>
  /** The environment of its processes; any value may be secret. Absent when it was not read. */
  readonly variables?: ReadonlyMap<string, Secret>
  /** The path of its program, with links resolved. Absent when no variable depends on the program's name. */
  readonly program?: string
}

/** A word as the process gets it, and its source in the unit. */
export interface GivenWord {
  readonly from: ExecWord
  readonly text: string
  /** It is one of several words from one `$NAME`, so the unit cannot change it alone. */
  readonly isSplit: boolean
}

/** Specifiers with the same value on every host, for a system service. */
export function specifiersOf(unit: string): Readonly<Record<string, string>> {
  const stem = unit.replace(/\.[a-z]+$/, '')
  const at = stem.indexOf('@')
  const [prefix, instance] = at < 0 ? [stem, ''] : [stem.slice(0, at), stem.slice(at + 1)]
  const last = prefix.slice(prefix.lastIndexOf('-') + 1)
  return {
    n: unit,
    N: stem,
    p: prefix,
    P: unescaped(prefix),
    i: instance,
    I: unescaped(instance),
    j: last,
    J: unescaped(last),
    f: `/${unescaped(instance === '' ? prefix : instance)}`.replace(/^\/+/, '/'),
    u: 'root',
    U: '0',
    g: 'root',
    G: '0',
    h: '/root',
    t: '/run',
    S: '/var/lib',
    C: '/var/cache',
    L: '/var/log',
    E: '/etc',
    T: '/tmp',
    V: '/var/tmp',
  }
}

/** The reverse of systemd-escape(1). */
const unescaped = (name: string) =>
  name
    .replaceAll('-', '/')
    .replaceAll(/\\x([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))

/** A value with its known specifiers filled in; unknown ones stay. */
export const withSpecifiers = (value: string, specifiers: Surroundings['specifiers']): string =>
  value.replaceAll(/%([A-Za-z])/g, (written, letter: string) => specifiers[letter] ?? written)

/** Whether a command line contains variables. */
export const needsVariables = (words: readonly ExecWord[]) => words.some(({ value }) => value.includes('$'))

/**
 * The words of a command line as the process gets them (systemd.service(5), COMMAND LINES): `${NAME}` is replaced in
 * place, `$NAME` as a whole word becomes as many words as its value has, and an unset variable is empty.
 */
export function givenWords(
  words: readonly ExecWord[],
  { specifiers, variables }: Surroundings,
): readonly GivenWord[] {
  return words.flatMap((word): readonly GivenWord[] => {
    const value = withSpecifiers(word.value, specifiers)
    const [, whole] = /^\$(?!\{)([\s\S]*)$/.exec(value) ?? []
    if (variables === undefined || whole === undefined)
      return [{ from: word, text: filledValue(word, () => withVariables(value, variables)), isSplit: false }]
    const texts = splitValue(textIn(variables, whole))
    return texts.map((text) => ({ from: word, text, isSplit: texts.length > 1 }))
  })
}

const known = specifiersOf('a.service')

/** True when only the host itself knows the value of a specifier. */
export const hasUnknownSpecifier = ({ value }: ExecWord): boolean =>
  [...value.matchAll(/%(.?)/g)].some(([, letter = '']) => known[letter] === undefined)

const withVariables = (value: string, variables: Surroundings['variables']) =>
  variables === undefined
    ? value
    : value.replaceAll(/\$\{([^}:]*)\}/g, (_, name: string) => textIn(variables, name))

/** The value of a variable; '' when it is not set. */
export const variable = ({ surroundings }: { readonly surroundings: Surroundings }, name: string): string =>
  textIn(surroundings.variables ?? new Map(), name)

const textIn = (variables: ReadonlyMap<string, Secret>, name: string): string =>
  variables.get(name)?.reveal().toString('utf8') ?? ''

/** Blanks separate the words, quotes keep them together, and a backslash makes the next character plain text. */
function splitValue(value: string): readonly string[] {
  const words: string[] = []
  let word: string | null = null
  let quote = ''
  for (let at = 0; at < value.length; at += 1) {
    const char = value.charAt(at)
    if (quote === '' && /[ \t\r\n]/.test(char)) {
      if (word !== null) words.push(word)
      word = null
      continue
    }
    word ??= ''
    if (char === '\\') {
      at += 1
      word += value.charAt(at)
    }
    if (char === '\\') continue
    if (char === quote) quote = ''
    else if (quote === '' && (char === '"' || char === "'")) quote = char
    else word += char
  }
  return word === null ? words : [...words, word]
}
