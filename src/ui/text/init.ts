import type { InitResult } from '../../run/init/init.ts'
import { twoColumns } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

/** The facts, assumptions and warnings of `init`. */
export function initText(
  { found, assumed, warnings, isCluster }: InitResult,
  width: number,
  palette: Palette = plain,
): string {
  const rows = found.map(
    ([label, value, evidence]) =>
      [printable(label), `${printable(value)}  ${palette.dim(`(${printable(evidence)})`)}`] as const,
  )
  const list = (title: string, sentences: readonly string[]) =>
    sentences.length === 0
      ? []
      : ['', title, ...sentences.flatMap((one) => twoColumns([['-', printable(one)]], width))]
  return [
    palette.strong('found'),
    ...twoColumns(rows, width),
    ...list(palette.strong('assumed: please check'), assumed),
    ...list(palette.warn(isCluster ? 'warnings' : 'blocks a migration'), warnings),
    '',
  ].join('\n')
}
