import type { Status } from '../../run/api.ts'
import { rowOf } from '../../run/procedures/procedure-in.ts'
import { type Row, twoColumns, wrap } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'
import { failureLines } from './failure.ts'
import {
  isOnlyTold,
  isPointless,
  leftInWindow,
  outcomeSentence,
  putAwaySentences,
  seenText,
  stateSentence,
} from './outcome.ts'

/** The state of a run, the reason, and the next command to type. */
export function statusText(
  status: Status,
  palette: Palette = plain,
  width = Number.POSITIVE_INFINITY,
): string {
  const rows: Row[] = [
    ['run', status.run],
    ['state', stateSentence(status.state, printable(status.says))],
    ['attempt', String(status.attempt)],
    ['active', status.running ? 'yes, an evha process is working on it' : 'no evha process is working on it'],
    ...(status.producing === null
      ? []
      : ([['last seen', printable(seenText(status.producing))]] satisfies Row[])),
    ['directory', status.dir],
  ]
  const first = status.running ? `${status.chain}: ${printable(status.says)}.` : outcomeSentence(status)
  const lines = [
    ...wrap(printable(first), width).map((line) => palette.strong(line)),
    ...twoColumns(rows, width, '  ', palette.dim),
  ]
  for (const sentence of putAwaySentences(status.putAway)) lines.push('', ...wrap(printable(sentence), width))
  if (status.failure !== null) lines.push('', ...failureLines(status.failure, palette))
  const left = status.running ? null : leftInWindow(status)
  if (left !== null) lines.push('', ...wrap(left, width))
  if (isLeftWithCluster(status)) lines.push('', ...wrap(leftWithCluster, width))
  if (status.next !== null && !status.running && !isPointless(status.failure))
    lines.push(
      '',
      // On its own line and never wrapped, so that it can be copied.
      `${whatNext(status.next)}:`,
      `  ${status.next}`,
    )
  return `${lines.join('\n')}\n`
}

const whatNext = (next: string) => (isOnlyTold(next) ? 'the whole report' : 'continue with')

/** After a closed terminal in the window: the cluster makes blocks, and the rest of the run waits for the operator. */
const leftWithCluster =
  'The run was interrupted after the commit. The cluster has made its first blocks and needs no evha to continue; `evha resume` checks every node.'

const isLeftWithCluster = ({ procedure, phase, state, running }: Status): boolean =>
  !running && phase === 'after' && rowOf(procedure, state)?.standing !== 'beginning'
