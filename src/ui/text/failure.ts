import type { Changed, Failure } from '../../base/errors.ts'
import { wrap } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

const changedWords: Readonly<Record<Changed, string>> = { no: 'nothing', yes: 'yes', unknown: 'unknown' }

/** A failure in three lines: what happened, whether it changed anything, what to do next. Other problems follow. */
export function failureLines(
  failure: Failure,
  palette: Palette = plain,
  width = Number.POSITIVE_INFINITY,
): string[] {
  const isRefusal = failure.kind === 'blocked' && failure.changedAnything === 'yes'
  const lines = [
    ...wrap(printable(failure.message), width).map((line) => palette.bad(line)),
    `  changed: ${changedWords[failure.changedAnything]}${isRefusal ? ', by the steps before this refusal' : ''}`,
  ]
  if (failure.hint !== '')
    lines.push(...wrap(`next: ${printable(failure.hint)}`, width - 2).map((line) => `  ${line}`))
  const also = (failure.also ?? []).map((one) => `    ${printable(one)}`)
  return also.length === 0 ? lines : [...lines, '  also wrong:', ...also]
}
