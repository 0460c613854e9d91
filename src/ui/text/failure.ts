import type { Changed, Failure } from '../../base/errors.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

const changedWords: Readonly<Record<Changed, string>> = { no: 'nothing', yes: 'yes', unknown: 'unknown' }

/** A failure in three lines: what happened, whether it changed anything, what to do next. Other problems follow. */
export function failureLines(failure: Failure, palette: Palette = plain): string[] {
  const lines = [
    palette.bad(printable(failure.message)),
    `  changed: ${changedWords[failure.changedAnything]}`,
  ]
  if (failure.hint !== '') lines.push(`  next: ${printable(failure.hint)}`)
  const also = (failure.also ?? []).map((one) => `    ${printable(one)}`)
  return also.length === 0 ? lines : [...lines, '  also wrong:', ...also]
}
