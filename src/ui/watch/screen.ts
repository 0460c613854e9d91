import { textOf } from '../../base/advice.ts'
import { duration } from '../../base/time-words.ts'
import { daysInWords } from '../../chain/da/outlook.ts'
import { absenceInWords } from '../../check/watch/events.ts'
import { ageMs } from '../../check/watch/readings.ts'
import type { ClusterView, MemberView } from '../../check/watch/view.ts'
import type { TimedEvent } from '../../operate/watch/watcher.ts'
import { type Row, twoColumns, wrap } from '../columns.ts'
import { counted } from '../figures.ts'
import { printable } from '../printable.ts'
import type { Palette } from '../style.ts'

export const eventsShown = 6

interface Screen {
  readonly chain: string
  readonly mayRepair: boolean
  readonly view: ClusterView
  /** The newest first, because a small terminal cuts the end off. */
  readonly events: readonly TimedEvent[]
}

/** The screen of `evha watch`. */
export function screenLines(
  { chain, mayRepair, view, events }: Screen,
  width: number,
  palette: Palette,
): string[] {
  const { state, voting, spare, members } = view
  const paint = { healthy: palette.good, degraded: palette.warn, down: palette.bad, unknown: palette.warn }[
    state
  ]
  const votes =
    voting === null
      ? 'how many members vote is not known'
      : `${voting} of ${members.length} vote, failures tolerated: ${spare || 'none'}`
  const cut = (line: string) => (line.length <= width ? line : `${line.slice(0, width - 1)}…`)
  const [heading = '', ...rows] = memberTable(members).map(cut)
  return [
    `${palette.strong(chain)}  ${paint(state)}  ${votes}`,
    '',
    palette.dim(heading),
    ...rows,
    '',
    ...twoColumns(
      [...factRows(view), ['repairs', mayRepair ? 'allowed' : 'not allowed']],
      width,
      '  ',
      palette.dim,
    ),
    ...firstBlocker(view, width, palette),
    '',
    ...events.map(({ at, says }) => palette.dim(cut(`${at.slice(11, 19)} ${printable(says)}`))),
  ]
}

function memberTable(members: readonly MemberView[]): string[] {
  const rows = [
    ['member', 'head', 'submitted', 'included', 'role'],
    ...members.map(({ name, is, role, pulse }) => [
      name,
      ...[pulse?.height, pulse?.submitted, pulse?.included].map((height) => String(height ?? '?')),
      is === 'in' || is === 'unknown' ? (role ?? '?') : `out: ${absenceInWords[is]}`,
    ]),
  ]
  const widthOf = (column: number) => Math.max(...rows.map((row) => row[column]?.length ?? 0))
  return rows.map((row) => `  ${row.map((cell, k) => cell.padEnd(widthOf(k))).join('  ')}`.trimEnd())
}

function factRows({ members, blockAgeMs, daLag, proxies, findings, inspectedMs, atMs }: ClusterView): Row[] {
  const least = (what: string, key: 'fundsLeftMs' | 'tokenLeftMs') => {
    const ms = Math.min(...members.map((member) => member[key] ?? Infinity))
    return ms === Infinity ? [] : [`${what} for ${daysInWords(Math.max(0, ms))}`]
  }
  const count = (level: string) => findings.filter((one) => one.level === level).length
  const lag = daLag === null ? 'not known' : `${counted(daLag, 'block')} behind`
  return [
    ['last block', blockAgeMs === null ? 'not known' : `${duration(blockAgeMs)} old`],
    ['DA', [lag, ...least('funds', 'fundsLeftMs'), ...least('tokens', 'tokenLeftMs')].join(', ')],
    ...proxies.map(
      ({ name, status: { waiting, counters } }): Row => [
        'proxy',
        `${name}: ${waiting} waiting, ${counters.held} held, ${counters.refused} refused`,
      ],
    ),
    [
      'findings',
      inspectedMs.snapshot === 0
        ? 'inspecting'
        : `${counted(count('blocks'), 'blocker')}, ${counted(count('warns'), 'warning')}; inspected ${duration(ageMs(inspectedMs.snapshot, atMs))} ago`,
    ],
  ]
}

/** The fix is not wrapped, so that it can be pasted. */
function firstBlocker(
  { findings, verdict, inspectedMs }: ClusterView,
  width: number,
  palette: Palette,
): string[] {
  const first = findings.find(({ id, host }) => id === verdict?.cause?.id && host === verdict.cause.host)
  if (first === undefined || (first.id === 'not-checked' && inspectedMs.snapshot === 0)) return []
  return [
    '',
    ...wrap(printable(`${first.host}: ${first.what}`), width).map(palette.bad),
    `  ${printable(textOf(first.cure))}`,
  ]
}
