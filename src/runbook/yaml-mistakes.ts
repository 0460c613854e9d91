import type { ErrorCode, LineCounter } from 'yaml'
import { named, oddSpace, retype } from './odd-spaces.ts'
import type { Mistake, Problem } from './problem.ts'

type Advice = readonly [message: string, hint: string]

/** Mistakes that do not prevent reading the values, so the rest of the file can be checked. */
const readable: readonly ErrorCode[] = ['DUPLICATE_KEY', 'MULTIPLE_DOCS']

export const isReadable = (mistakes: readonly Mistake[]): boolean =>
  mistakes.every(({ code }) => readable.includes(code))

/** The mistakes in the YAML itself, in words for a reader of the file. */
export function yamlMistakes(mistakes: readonly Mistake[], text: string, counter: LineCounter): Problem[] {
  const lines = text.split('\n')
  const fence = lines.findIndex((line) => line.startsWith('```'))
  if (fence >= 0 && mistakes.length > 0) return [problemAt(fence + 1, markdown)]
  const seen = new Set<number>()
  const placed = mistakes.map((mistake) => ({ mistake, at: counter.linePos(mistake.pos[0]) }))
  // For the parser the document has ended before this line. So the mistake is in the line before, and all later lines
  // are reported too.
  const after = placed.find(({ mistake }) => /in YAML stream/.test(mistake.message))
  if (after !== undefined) {
    const line = contentBefore(lines, after.at.line)
    return [problemAt(line, notAPair(lines[line - 1] ?? ''))]
  }
  return placed.flatMap(({ mistake, at }) => {
    const [line, told] = locateMistake(mistake, lines, at)
    // One mistake often causes several errors on its line.
    if (seen.has(line)) return []
    seen.add(line)
    return [problemAt(line, told)]
  })
}

const problemAt = (line: number, [message, hint]: Advice): Problem => ({ path: [], line, message, hint })

const isContent = (line = '') => /^\s*[^\s#]/.test(line.replace('\uFEFF', ''))

function contentBefore(lines: readonly string[], line: number): number {
  const before = lines.slice(0, line - 1).findLastIndex(isContent)
  return before < 0 ? line : before + 1
}

/** The line with the mistake, and the sentence. The parser often reports a later line. */
function locateMistake(
  { code, message }: Mistake,
  lines: readonly string[],
  { line, col }: { line: number; col: number },
): readonly [line: number, told: Advice] {
  const text = lines[line - 1] ?? ''
  if (code === 'MULTIPLE_DOCS') return [secondBegins(lines), secondDocument]
  if (code === 'DUPLICATE_KEY') {
    const key = /^["']?([^\s"':]+)/.exec(text.slice(col - 1))?.[1] ?? ''
    return [line, [`duplicate key \`${key}\``, 'delete one of the two']]
  }
  if (oddSpace.test(text)) return [line, notAPair(text)]
  const quote = /(["'])quote$/.exec(message)?.[1]
  if (quote !== undefined) return [opened(lines, quote), ['this quote is not closed', 'close it']]
  const told = sentences[code]
  if (
    told === noPair &&
    isPair.test(text) &&
    isPair.test(lines[line] ?? '') &&
    columnOf(lines[line]) > columnOf(text)
  )
    return [line + 1, offColumn]
  return [
    line,
    told ?? [
      `this is not valid YAML: ${message}`,
      'fix the line; `evha init --example` writes a runbook to compare with',
    ],
  ]
}

const isPair = /^[\s-]*[\w<]+: +[^\s#]/
const columnOf = (line = '') => /^[\s-]*/.exec(line)?.[0].length ?? 0

/** The first line with an open quote of this kind. */
function opened(lines: readonly string[], quote: string): number {
  const open = lines.findIndex((line) => line.replace(/(^|\s)#.*/, '').split(quote).length % 2 === 0)
  return open < 0 ? lines.length : open + 1
}

function secondBegins(lines: readonly string[]): number {
  const hasBegun = lines.findIndex((line) => isContent(line) && !/^(%|---)/.test(line))
  const next = lines.findIndex((line, i) => i > hasBegun && /^(---|\.\.\.)(\s|$)/.test(line))
  return next < 0 ? lines.length : next + 1
}

const markdown: Advice = ['this line is Markdown, not YAML', 'delete each line that begins with ```']
const secondDocument: Advice = [
  'a second YAML document begins here; a runbook is a single one',
  'delete the line `---`, or move what follows to a file of its own',
]
const offColumn: Advice = [
  'this line is not indented like the lines it belongs to',
  'give it as many spaces as they have',
]

function notAPair(line: string): Advice {
  const odd = oddSpace.exec(line)?.[0]
  if (odd !== undefined) return [`this line contains ${named(odd)}`, retype]
  return noPair
}

const noPair: Advice = [
  'this is not a `key: value`',
  'write a space after the colon, and put a value that contains a colon in quotes',
]

const sentences: { readonly [Code in ErrorCode]?: Advice } = {
  BAD_INDENT: offColumn,
  MISSING_CHAR: noPair,
  MULTILINE_IMPLICIT_KEY: noPair,
  BLOCK_AS_IMPLICIT_KEY: noPair,
  BAD_SCALAR_START: [
    'the value begins with a character that has a meaning in YAML',
    'put the value in quotes',
  ],
  BAD_ALIAS: ['the value begins with a character that has a meaning in YAML', 'put the value in quotes'],
  BAD_DQ_ESCAPE: ['a backslash in double quotes has a meaning in YAML', 'put the value in single quotes'],
}
