import { commandOn } from '../../run/command-on.ts'
import type { WatchedStatus } from '../../run/report/watched.ts'
import { type Row, twoColumns, usualWidth, wrap } from '../columns.ts'
import { duration } from '../figures.ts'
import { printable } from '../printable.ts'
import { downtimeRows, heightRows } from '../report/moment-rows.ts'
import { type Palette, plain } from '../style.ts'
import { outcomeSentence } from './outcome.ts'

/** The present state of a run, for a terminal that is redrawn each time. */
export function watchLines(
  seen: WatchedStatus,
  nowMs: number,
  width = usualWidth,
  palette: Palette = plain,
): string[] {
  const { live } = seen
  const paint = seen.stoppedSinceMs === null ? palette.strong : palette.warn
  const rows: Row[] = [
    ['state', `${seen.state}${seen.attempt > 1 ? `, attempt ${seen.attempt}` : ''}`],
    ...downtimeRows(seen, nowMs),
    ...(live === null || live.progress === '' ? [] : [['now', printable(live.progress)] satisfies Row]),
    ...heightRows(live?.heights ?? {}, agoMs(live?.heightsAt, nowMs)),
    ...waitingAt(seen),
    ...seen.steps.map((step, i): Row => [i === 0 ? 'done' : '', cut(stepLine(step), width - stepIndent)]),
  ]
  return [
    ...wrap(headline(seen), width).map((line) => paint(line)),
    ...twoColumns(rows, width, '  ', palette.dim),
    `  ${palette.dim('you can type:')}`,
    ...commands(seen).map((command) => `  ${command}`),
  ]
}

/** One line for each change, for output that cannot be redrawn. */
export function watchLine(seen: WatchedStatus): string {
  const now = seen.live?.progress ?? ''
  return printable(`${seen.state}: ${now === '' ? seen.says : now}`)
}

const agoMs = (at: string | null | undefined, nowMs: number) => nowMs - (at == null ? nowMs : Date.parse(at))

function headline(seen: WatchedStatus): string {
  return printable(seen.running ? `${seen.chain}: ${seen.says}` : outcomeSentence(seen))
}

function waitingAt({ gate, running }: WatchedStatus): Row[] {
  if (gate === null || !running) return []
  return [['waits', `at the gate ${gate}, for your answer in the terminal of the run`]]
}

function stepLine({ says, durationMs, ok }: WatchedStatus['steps'][number]): string {
  return `${ok ? 'ok' : 'failed'} ${duration(durationMs)}  ${printable(says)}`
}

const stepIndent = 17

/** A finished step gets one line. */
const cut = (text: string, width: number) =>
  text.length <= width ? text : `${text.slice(0, Math.max(0, width - 1))}…`

/** Commands for this terminal while another one drives the run, one a line, so that they can be copied. */
function commands(seen: WatchedStatus): string[] {
  if (!seen.running) return [seen.next === null ? 'nothing: the run is finished' : seen.next]
  const verbs = seen.irreversible ? (['pause'] as const) : (['pause', 'abort'] as const)
  return verbs.map((verb) => commandOn(verb, seen.run, seen.stateDir))
}
