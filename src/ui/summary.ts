import type { Report } from '../run/api.ts'
import { incidentRows } from '../run/window/incidents.ts'
import { twoColumns, wrap } from './columns.ts'
import { printable } from './printable.ts'
import { downtimeRows, hasResult, resultRows, standInNote, userRows } from './report/result-rows.ts'
import { type Palette, plain } from './style.ts'
import { outcomeSentence, resultOf, seenAtEnd, unknownCureSentences } from './text/outcome.ts'

/** The few lines at the end of a command that drove a run. */
export function summaryText(
  report: Report,
  palette: Palette = plain,
  width = Number.POSITIVE_INFINITY,
): string {
  const went = resultOf(report)?.went
  const good =
    went === 'well' &&
    report.hashContinuity !== false &&
    report.forks.length === 0 &&
    report.cure?.state !== 'stands'
  const paint = good ? palette.good : went === 'nowhere' ? palette.bad : palette.warn
  const sentence = printable(outcomeSentence(report))
  const lines = wrap(sentence, width).map((line) => paint(line))
  for (const one of [...seenAtEnd(report), ...unknownCureSentences(report.cure)])
    lines.push(...wrap(printable(one), width))
  // The only downtime of a migration without a failed attempt is its gap, which has a row already.
  const isPlain = ['migrated', 'recovered'].includes(report.outcome) && report.standstills.length < 2
  const rows = [
    ...(hasResult(report)
      ? resultRows(report)
      : [...incidentRows(report), ...userRows(went === 'back' ? report : { ...report, notes: [] })]),
    ...(isPlain ? [] : downtimeRows(report)),
  ]
  if (rows.length > 0) lines.push(...twoColumns(rows, width))
  // The chain's key stays on the hosts that have left, and an upgraded sequencer may have another container.
  if (['replace', 'upgrade'].includes(report.procedure))
    for (const one of report.leftBehind) lines.push(...wrap(printable(one), width))
  if (hasResult(report) && report.standIn) lines.push(...wrap(standInNote, width))
  return `${lines.join('\n')}\n`
}
