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
    `  ${palette.strong(question.asks.title)}  ${printable(question.chain)}`,
    '',
    ...twoColumns(rows, width, '  ', palette.dim),
    '',
    ...twoColumns([['if you approve', question.asks.givesUp]], width, '  ', palette.warn),
    '',
  ]
}

/** The possible answers. */
export function askLines({ typing }: Question, width: number): string[] {
  return wrap(typing, width - 2).map((line) => `  ${line}`)
}
