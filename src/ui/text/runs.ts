import type { ListedRun } from '../../run/report/runs.ts'
import { twoColumns } from '../columns.ts'
import { time } from '../figures.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'
import { outcomeSentence } from './outcome.ts'

/** A list of runs, each with its start and its state. */
export function runsText(runs: readonly ListedRun[], width: number, palette: Palette = plain): string {
  if (runs.length === 0) return 'There is no run yet; `evha migrate RUNBOOK` begins one.\n'
  const rows = runs.map((one) => [one.run, `${time(one.beganAt)}: ${standsNow(one)}`] as const)
  return `${twoColumns(rows, width, '', palette.strong).join('\n')}\n`
}

function standsNow({ chain, status, why }: ListedRun): string {
  if (status === null) return printable(why ?? '')
  const away = status.putAway === undefined ? '' : ' It was put away.'
  const stands = status.running
    ? `A ${status.procedure} of ${chain} is running, in ${status.state}.`
    : outcomeSentence({ ...status, chain })
  return printable(`${stands}${away}`)
}
