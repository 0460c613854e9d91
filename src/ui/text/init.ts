import type { InitResult } from '../../operate/init/init.ts'
import { twoColumns } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

/** On a terminal. The runbook's comments have the others, with the evidence and all assumptions. */
const mainFacts = ['chain', 'head', 'unit', 'home', 'data', 'block time', 'DA', 'nodes', 'users send to']

/** The facts, assumptions and warnings of `init`. */
export function initText(
  { found, assumed, blockers, warnings }: InitResult,
  width: number,
  palette: Palette = plain,
  isBrief = false,
): string {
  const rows = found
    .filter(([label]) => !isBrief || mainFacts.includes(label))
    .map(
      ([label, value, evidence]) =>
        [
          printable(label),
          isBrief ? printable(value) : `${printable(value)}  ${palette.dim(`(${printable(evidence)})`)}`,
        ] as const,
    )
  const list = (title: string, sentences: readonly string[]) =>
    sentences.length === 0
      ? []
      : ['', title, ...sentences.flatMap((one) => twoColumns([['-', printable(one)]], width))]
  return [
    palette.strong('found'),
    ...twoColumns(rows, width),
    ...(isBrief
      ? [palette.dim('(the runbook says where each value comes from, and marks the assumed ones)')]
      : list(palette.strong('assumed: please check'), assumed)),
    ...list(palette.warn('blocks a migration'), blockers),
    ...list(palette.warn('warnings'), warnings),
    '',
  ].join('\n')
}
