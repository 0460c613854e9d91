import { windowRow } from '../../base/names.ts'
import type { Question } from '../../machine/context.ts'
import type { GateQuestion } from '../../run/observer.ts'
import { type Row, twoColumns, wrap } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

const approving = 'if you approve'

/** The evidence of a gate for the operator's decision, and what becomes irreversible. */
export function gateLines(question: GateQuestion, width: number, palette: Palette = plain): string[] {
  const rows: Row[] = question.evidence.map(([label, value]) => [printable(label), printable(value)])
  return [
    '',
    titleLine(question, palette),
    '',
    ...twoColumns(rows, width, '  ', palette.dim),
    '',
    ...twoColumns([[approving, question.asks.givesUp]], width, '  ', palette.warn),
    '',
  ]
}

/** On a terminal with less room a page scrolls. */
const pageRowsMin = 8

/**
 * A gate with its question, as pages for a terminal of this many rows. No evidence is left out: a tall gate loses its
 * columns and empty lines first. Each page has the title, and only the last one asks.
 */
export function gatePages(
  question: GateQuestion,
  width: number,
  rows: number,
  palette: Palette = plain,
): string[][] {
  const asks = askLines(question.asks, width)
  const roomy = [...gateLines(question, width, palette), ...asks]
  // The first line is empty, and gives its row to the prompt.
  if (roomy.length <= rows) return [roomy]
  const head = ['', titleLine(question, palette)]
  const foot = [...runIn([approving, question.asks.givesUp], width, palette.warn), ...asks]
  const left = question.evidence.flatMap((row) => runIn(row, width, palette.dim))
  const room = Math.max(pageRowsMin, rows - head.length - foot.length)
  const pages: string[][] = []
  // While a deadline runs the chain is down, so the question comes at once.
  while (left.length > room && question.deadlineMs === undefined)
    pages.push([...head, ...left.splice(0, room)])
  return [...pages, left.length > room ? ['', ...left, ...head, ...foot] : [...head, ...left, ...foot]]
}

/** A row whose value follows its label at once. */
function runIn([label, value]: Row, width: number, paint: (label: string) => string): string[] {
  const head = label === '' ? '' : `${printable(label)}: `
  return wrap(`${head}${printable(value)}`, width - 4).map((line, k) =>
    k === 0 && head !== ''
      ? `  ${paint(line.slice(0, head.length))}${line.slice(head.length)}`
      : `    ${line}`,
  )
}

/** Typed at a gate, it shows the rows that `folded` has left out. */
export const unfoldKey = '?'

/** The same question without the parts of the predicted window, which are the rows without a label below it. */
export function folded(question: GateQuestion): GateQuestion {
  const { evidence } = question
  const at = evidence.findIndex(([label]) => label === windowRow)
  const end = evidence.findIndex(([label], k) => k > at && label !== '')
  if (at === -1 || end <= at + 1) return question
  const window = [windowRow, `${evidence[at]?.[1]}; ${unfoldKey} shows its parts`] as const
  return { ...question, evidence: [...evidence.slice(0, at), window, ...evidence.slice(end)] }
}

const titleLine = ({ asks, chain }: GateQuestion, palette: Palette = plain) =>
  `  ${palette.strong(asks.title)}  ${printable(chain)}`

/** The possible answers. */
export function askLines({ typing }: Question, width: number): string[] {
  return wrap(typing, width - 2).map((line) => `  ${line}`)
}
