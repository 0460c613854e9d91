import { sizeInWords } from '../../base/byte-words.ts'
import type { RehearsalRecord, Spread } from '../../run/state/rehearsal-record.ts'
import { windowParts } from '../../steps/migrate/gates/prediction.ts'
import { type Row, twoColumns, wrap } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

const words: Readonly<Record<string, string>> = windowParts

/** The measurements of a rehearsal, and what it covers. */
export function rehearsalText(
  record: RehearsalRecord,
  palette: Palette = plain,
  width = Number.POSITIVE_INFINITY,
  isBrief = false,
): string {
  const { users, leftOut, ok } = record
  if (!ok)
    return `${wrap(`the rehearsal failed: ${printable(record.failure ?? '')}`, width)
      .map((line) => palette.bad(line))
      .join('\n')}\n`
  const rows: Row[] = [
    [
      'on',
      record.on === 'lab' ? `the lab${record.standIn ? ', with simulated nodes' : ''}` : 'staging hosts',
    ],
    ['nodes', String(record.subject.nodes)],
    ['copied', `${sizeInWords(record.seededBytes)}`],
    ...measured('downtime', record.gap),
    ...Object.entries(isBrief ? {} : record.parts).flatMap(([name, spread]) =>
      measured(`  ${words[name] ?? name}`, spread),
    ),
    ...measured('undoing a cutover', record.overrun),
    ...measured('failover downtime', record.failover),
    ...measured('all voting again', record.allVoting),
    ...measured('rollback', record.rollback),
    ...(record.replayMsPerBlock === undefined
      ? []
      : [['replay to a client', `${record.replayMsPerBlock} ms a block`] satisfies Row]),
    ['signed twice', record.signedTwice.length === 0 ? 'none' : record.signedTwice.join(', ')],
    [
      'transactions',
      users === undefined ? 'none sent' : `${users.sent} sent, ${users.refused} refused, ${users.lost} lost`,
    ],
    ...(leftOut === undefined ? [] : [['ran without', printable(leftOut.join(', '))] satisfies Row]),
    ...(isBrief
      ? []
      : ([
          ['runs', record.runs.join(', ')],
          ['digest', record.digest],
        ] satisfies Row[])),
  ]
  const verdict =
    users !== undefined && users.refused > 0
      ? palette.warn('the rehearsal passed, but some transactions were refused')
      : palette.good('the rehearsal was successful')
  return `${[verdict, ...twoColumns(rows, width, '  ', palette.dim)].join('\n')}\n`
}

function measured(label: string, spread: Spread | null): Row[] {
  if (spread === null) return []
  const { p50Ms, p95Ms, samples } = spread
  const one = `${(p50Ms / 1_000).toFixed(2)} s`
  return [[label, samples === 1 ? one : `${one} (p95 ${(p95Ms / 1_000).toFixed(2)} s of ${samples})`]]
}
