import { EvhaError } from '../../base/errors.ts'

/** A word of a unit's command line, as written and as the process gets it. */
export interface ExecWord {
  readonly raw: string
  readonly value: string
}

export interface ExecStart {
  /** Any of `-@:+!` before the path. */
  readonly prefixes: string
  /** The program and its arguments, without the displayed name after `@`. */
  readonly words: readonly [ExecWord, ...ExecWord[]]
  /** With `@`: the process's displayed name. */
  readonly displayed?: ExecWord
}

const escapes: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  s: ' ',
  '\\': '\\',
  '"': '"',
  "'": "'",
}

/** Reads the value of ExecStart= by systemd's quoting rules. Throws EvhaError (usage) for an invalid one. */
export function parseExecLine(value: string): ExecStart {
  const prefixes = /^[-@:+!|]*/.exec(value)?.[0] ?? ''
  const words = execWords(value.slice(prefixes.length))
  const [program, second, ...rest] = words
  if (program === undefined) throw unclear(value, 'it names no program')
  if (words.some((word) => word.raw === ';')) throw unclear(value, 'it runs several commands')
  if (!prefixes.includes('@')) return { prefixes, words: [program, ...words.slice(1)] }
  if (second === undefined) throw unclear(value, 'after @ it needs a name')
  return { prefixes, words: [program, ...rest], displayed: second }
}

/** The words of a line; quotes may stand anywhere in a word. */
export function execWords(line: string): readonly ExecWord[] {
  const words: ExecWord[] = []
  let raw = ''
  let value = ''
  let quote = ''
  const end = () => {
    if (raw !== '') words.push({ raw, value: expanded(value) })
    raw = ''
    value = ''
  }
  for (let at = 0; at < line.length; at += 1) {
    const char = line.charAt(at)
    if (quote === '' && /\s/.test(char)) {
      end()
      continue
    }
    if (char === '\\') {
      const escaped = escapeAt(line, at)
      raw += escaped.raw
      value += escaped.value
      at += escaped.raw.length - 1
      continue
    }
    raw += char
    if (char === quote) quote = ''
    else if (quote === '' && (char === '"' || char === "'")) quote = char
    else value += char
  }
  if (quote !== '') throw unclear(line, 'a quote is not closed')
  end()
  return words
}

function escapeAt(line: string, at: number): { raw: string; value: string } {
  const [raw, hex, octal] = /^\\(?:x([0-9a-fA-F]{2})|([0-7]{3}))/.exec(line.slice(at)) ?? []
  if (raw !== undefined) {
    const code = hex === undefined ? Number.parseInt(octal ?? '0', 8) : Number.parseInt(hex, 16)
    return { raw, value: String.fromCharCode(code) }
  }
  const next = line.charAt(at + 1)
  const known = escapes[next]
  if (known === undefined) throw unclear(line, `\\${next} means nothing there`)
  return { raw: `\\${next}`, value: known }
}

/** `$$` and `%%` become plain text; variables and specifiers stay as written, see surroundings.ts. */
function expanded(value: string): string {
  return value.replaceAll('$$', dollar).replaceAll('%%', percent)
}

// Private characters that no unit contains, so that an escaped sign is never taken for a variable later.
const dollar = '\uE000'
const percent = '\uE001'

/** The word after `fill` has replaced each variable and specifier; escaped signs stay text. */
export function filledValue(word: ExecWord, fill: (value: string) => string): string {
  return plainValue({ ...word, value: fill(word.value) })
}

/** The word as the process gets it. */
export function plainValue(word: ExecWord): string {
  return word.value.replaceAll(dollar, '$').replaceAll(percent, '%')
}

/** The word in Environment=, where a dollar sign has no meaning and `$$` stays two signs. */
export function environmentValue(word: ExecWord): string {
  return word.value.replaceAll(dollar, () => '$$').replaceAll(percent, '%')
}

/** Quotes a word so that systemd passes exactly it to the process. */
export function execQuote(word: string): string {
  const doubled = word.replaceAll('%', '%%').replaceAll('$', () => '$$')
  if (/^[A-Za-z0-9_@%+=:,./$-]+$/.test(doubled)) return doubled
  const escaped = doubled
    .replaceAll('\\', '\\\\')
    .replaceAll('"', '\\"')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r')
  return `"${escaped}"`
}

function unclear(value: string, why: string): EvhaError {
  return new EvhaError({
    kind: 'blocked',
    message: `ExecStart cannot be understood: ${why}: ${value.slice(0, 120)}`,
    changedAnything: 'no',
    retryable: false,
    hint: 'let ExecStart= run the node itself, in one line: BINARY start --home DIR …',
  })
}
