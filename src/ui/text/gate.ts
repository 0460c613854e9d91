import type { Question } from '../../machine/context.ts'
import type { GateQuestion } from '../../run/drive/observer.ts'
import { type Row, twoColumns, wrap } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

/** The evidence of a gate for the operator's decision, and what becomes irreversible. */
export function gateLines(question: GateQuestion, width: number, palette: Palette = plain): string[] {
  const rows: Row[] = question.evidence.map(([label, value]) => [printable(label), printable(value)])
  return [
    '',
    titleLine(question, palette),
    '',
    ...twoColumns(rows, width, '  ', palette.dim),
    '',
    ...twoColumns([['if you approve', question.asks.givesUp]], width, '  ', palette.warn),
    '',
  ]
}

/** Typed at a gate, it shows the rows that `folded` has left out. */
export const unfoldKey = '?'

/** The same question without the parts of the predicted window, which are the rows without a label below it. */
export function folded(question: GateQuestion): GateQuestion {
  const { evidence } = question
  const at = evidence.findIndex(([label]) => label === 'window')
  const end = evidence.findIndex(([label], k) => k > at && label !== '')
  if (at === -1 || end <= at + 1) return question
  const window = ['window', `${evidence[at]?.[1]}; ${unfoldKey} shows its parts`] as const
  return { ...question, evidence: [...evidence.slice(0, at), window, ...evidence.slice(end)] }
}

export const titleLine = ({ asks, chain }: GateQuestion, palette: Palette = plain) =>
  `  ${palette.strong(asks.title)}  ${printable(chain)}`

/** The possible answers. */
export function askLines({ typing }: Question, width: number): string[] {
  return wrap(typing, width - 2).map((line) => `  ${line}`)
}
