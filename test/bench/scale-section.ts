import { counted, quantile } from './figures.ts'
import { atMost, type Goal, goalTable } from './goals.ts'
import { machine } from './page.ts'
import { ratioOf } from './ratio.ts'
import { scaleHeading } from './section.ts'
import { type SizeName, sizeNames, sizes } from './store-sizes.ts'
import type { WholeRound } from './window-round.ts'

/** Migrations after a rollback; `restarted`: the sequencer restarts while the cutover gate waits. */
export const laterKinds = ['again', 'restarted'] as const
const kinds = ['first', ...laterKinds] as const
export type Kind = (typeof kinds)[number]

/** These stores are held against the first of them. */
export const comparedSizes = ['4M', '20000', 'others', '10G'] as const

export interface ScaleRound extends WholeRound {
  readonly size: SizeName
  readonly kind: Kind
  /** Rounds of one turn and kind had their windows one right after the other. */
  readonly turn: number
  readonly real: boolean
  readonly seedMs: number
  readonly memoryMb: number
  /** The worst error of the remaining time, as a part of it; null for a copy of less than a minute. */
  readonly remainingError: number | null
  /** What a peer received after evha was killed, as a part of the file; null if it was not killed. */
  readonly sentAfterKill: number | null
}

type Figure = 'gapMs' | 'ownMs' | 'predictedMs' | 'seedMs' | 'memoryMb' | 'longestBeforeMs'

const ratioMax = 1.1
/** A file that is no table may change in place, so the window compares the times of each. */
const othersRatioMax = 1.5
const memoryMaxMb = 200
const remainingMaxPercent = 33
const sentAfterKillMaxPercent = 45

/** The section of the page, from any number of rounds, with the rows of the `shown` kinds. */
export function scaleSection(rounds: readonly ScaleRound[], shown: readonly Kind[] = kinds): string {
  const node = rounds.every(({ real }) => real)
    ? 'the real test application'
    : 'the stand-in, not the real node'
  const rows = shown.flatMap((kind) =>
    sizeNames.flatMap((size) => rowOf(nameOf(size, kind), ofKind(rounds, size, kind))),
  )
  return `${scaleHeading}

Written by \`script/bench scale --write\`, with **${node}**, on one machine: ${machine()}.
Each store has three [test hosts](host-tier.md) of its own, and all share the machine's disk. Blocks of 1 s. A round is one migration.

- [The first migration](../benchmarks.md#sizes) of a store copies it to empty peers, while no other store is copied.
- The stores of 4 MB, 20,000 files and 10 GB all wait at the cutover gate before their windows run. Each is rolled back before the
  next. So their chains are about as old, and they meet the machine in the same state. Its speed changes by more than 1.1 x.
- "Again": the same hosts after a rollback, in turns. The order of the windows rotates.
- Each turn gives one ratio. The figure is their Hodges-Lehmann estimate: the median of the geometric means of all pairs of them.
  Its 90 % confidence interval is in brackets.
- "Restarted": the same, and the sequencer was restarted while the cutover gate waited. The longest time between two blocks is that restart.
- A store grows by files beside the database, which evha copies and proves as tables and the node never opens: these rows show what
  size costs evha. Only the row of tables has them in the database, 4 KB each, and shows [what they cost the node](window.md#many-tables).
- "Killed": evha got SIGKILL during the copy, and \`evha resume\` went on. The network counters of the peers say what was sent; 40 % were left.
  Seeding and memory are those of the resumed run.
- The remaining time is read each second, until 10 s before the seeding ends. Its error is a part of the time that was really left.
- Gap and blocks are from the times in the blocks; prediction and own part are from the report. Figures are the median (lowest to
  highest); memory and the time between blocks are the highest of all rounds. A round ends at the finish gate.

| store | rounds | gap, ms | predicted, ms | evha's own part, ms | seeding to two hosts, s | memory, MB | longest time between two blocks before, ms |
|---|---|---|---|---|---|---|---|
${rows.join('\n')}

${goalTable(goals(rounds))}`
}

const nameOf = (size: SizeName, kind: Kind) => `${sizes[size].says}${kind === 'first' ? '' : `, ${kind}`}`

const ofKind = (rounds: readonly ScaleRound[], size: SizeName, kind: Kind) =>
  rounds.filter((one) => one.size === size && one.kind === kind)

const all = (rounds: readonly ScaleRound[], figure: Figure) => rounds.map((one) => one[figure])
const middle = (rounds: readonly ScaleRound[], figure: Figure) => quantile(all(rounds, figure), 0.5)
const highest = (rounds: readonly ScaleRound[], figure: Figure) => quantile(all(rounds, figure), 1)

function rowOf(name: string, rounds: readonly ScaleRound[]): string[] {
  if (rounds.length === 0) return []
  const cells = [
    name,
    rounds.length,
    counted(all(rounds, 'gapMs')),
    Math.round(middle(rounds, 'predictedMs')),
    counted(all(rounds, 'ownMs')),
    Math.round(middle(rounds, 'seedMs') / 1_000),
    Math.round(highest(rounds, 'memoryMb')),
    highest(rounds, 'longestBeforeMs'),
  ]
  return [`| ${cells.join(' | ')} |`]
}

const [small, ...large] = comparedSizes

function ratios(rounds: readonly ScaleRound[], size: SizeName, kind: Kind, max = ratioMax): Goal[] {
  const pairs = ofKind(rounds, size, kind).flatMap((one) =>
    ofKind(rounds, small, kind)
      .filter(({ turn }) => turn === one.turn)
      .map((base) => [one, base] as const),
  )
  const ratio = (what: string, figure: Figure): Goal => {
    const { middle, between } = ratioOf(pairs.map(([one, base]) => one[figure] / base[figure]))
    const goal = atMost(`${what}: ${nameOf(size, kind)} / ${nameOf(small, kind)}`, middle, max, 'x')
    const interval = between === null ? '' : ` (${between.map((end) => end.toFixed(2)).join(' to ')})`
    return { ...goal, seen: goal.seen + interval }
  }
  return pairs.length === 0 ? [] : [ratio('gap', 'gapMs'), ratio('own part', 'ownMs')]
}

function goals(rounds: readonly ScaleRound[]): Goal[] {
  const errors = rounds.flatMap(({ remainingError }) => remainingError ?? [])
  const sent = rounds.flatMap(({ sentAfterKill }) => sentAfterKill ?? [])
  const whole = rounds.filter(({ voting, forks }) => voting === 3 && forks === 0).length
  return [
    ...laterKinds.flatMap((kind) =>
      large.filter((size) => size !== 'others').flatMap((size) => ratios(rounds, size, kind)),
    ),
    ...ratios(rounds, 'others', 'first', othersRatioMax).slice(1),
    atMost('memory', highest(rounds, 'memoryMb'), memoryMaxMb, 'MB'),
    atMost(
      'part of the 5 GB that was sent after the kill',
      100 * quantile(sent, 1),
      sentAfterKillMaxPercent,
      '%',
    ),
    atMost(
      `error of the remaining time from the second minute on, worst of ${errors.length} copies`,
      100 * quantile(errors, 1),
      remainingMaxPercent,
      '%',
    ),
    {
      what: 'three of three voting, no fork',
      goal: 'every round',
      seen: `${whole} of ${rounds.length}`,
      held: whole === rounds.length,
    },
  ].filter(({ seen }) => !seen.startsWith('NaN'))
}
