import type { ListedRun } from '../../run/report/runs.ts'
import { wrap } from '../columns.ts'
import { time } from '../figures.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'
import { outcomeSentence } from './outcome.ts'

/** A list of runs: a line with id, kind and state, and below it the start and a sentence. */
export function runsText(runs: readonly ListedRun[], width: number, palette: Palette = plain): string {
  if (runs.length === 0) return 'There is no run yet; `evha migrate RUNBOOK` begins one.\n'
  const columns = [({ run }: ListedRun) => run, kindOf, stateOf].map((of) => {
    const widest = Math.max(...runs.map((one) => printable(of(one)).length))
    return (one: ListedRun) => printable(of(one)).padEnd(widest)
  })
  const lines = runs.flatMap((one) => [
    palette.strong(
      columns
        .map((column) => column(one))
        .join('  ')
        .trimEnd(),
    ),
    ...wrap(`${time(one.beganAt)}: ${standsNow(one)}`, width - 2).map((line) => `  ${line}`),
  ])
  return `${lines.join('\n')}\n`
}

const kindOf = ({ status }: ListedRun) => status?.procedure ?? '?'
const stateOf = ({ status }: ListedRun) => status?.state ?? 'unreadable'

function standsNow({ chain, status, why }: ListedRun): string {
  if (status === null) return printable(why ?? '')
  const away = status.putAway === undefined ? '' : ' It was put away.'
  const stands = status.running
    ? `A ${status.procedure} of ${chain} is running, in ${status.state}.`
    : outcomeSentence({ ...status, chain })
  return printable(`${stands}${away}`)
}
