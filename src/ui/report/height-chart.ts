import type { HeightPoint } from '../../journal/record.ts'
import type { FullReport, NodeHeights, Window } from '../../run/report/full-report.ts'
import { duration } from '../figures.ts'
import { type Html, html } from './html.ts'

/** The chart shows the window with this much time around it, in ms. */
const aroundMs = 15_000
/** The chart does not extend to a node that comes in later, because the gap would become too narrow. */
const lateMsMax = 150_000
const [wide, high] = [1_000, 100]

interface Span {
  readonly fromMs: number
  readonly toMs: number
}

interface Scale {
  readonly x: (atMs: number) => number
  readonly y: (height: number) => number
}

type Drawn = Pick<FullReport, 'heights' | 'window' | 'source' | 'report'>

/** Block height over time, with one lane for each node and the gap marked across all of them. */
export function heightChart(full: Drawn): Html {
  const nodes = withBlocks(full)
  const all = nodes.flatMap(({ points }) => points)
  if (all.length < 2) return html`<p>No heights were recorded in this run.</p>`
  const gaps = gapsOf(full)
  const span = widened(spanOf(full.window, nodes), gaps)
  const within = nodes.map((one) => clipped(one, span))
  const heights = within.flatMap(({ points }) => points.map(([, height]) => height))
  const [least, most] = [Math.min(...heights), Math.max(...heights)]
  const scale: Scale = {
    x: (atMs) => round(((atMs - span.fromMs) / (span.toMs - span.fromMs)) * wide),
    y: (height) => round(high - 8 - ((height - least) / Math.max(1, most - least)) * (high - 16)),
  }
  const zeroMs = full.window?.lastBlockTimeMs ?? span.fromMs
  return html`<figure class="chart">
<figcaption>${caption(full, gaps)} Heights ${least} to ${most}.</figcaption>
${within.map((one) => lane(one, scale, gaps))}
<div class="axis">${ticks(span, zeroMs).map((tick) => tickOf(tick, scale, zeroMs))}</div>
<p class="note">Seconds ${full.window?.lastBlockTimeMs === null || full.window === null ? 'since the first point' : 'from the last block of the single sequencer'}. The downtime is drawn from the timestamps in the blocks. Each height is drawn at the time when this workstation read it. For a node that it did not read, the line begins at the cluster's first block.</p>
</figure>`
}

/** Every downtime of the run whose two blocks are known. */
function gapsOf({ report, window }: Drawn): Span[] {
  const all = [
    { fromMs: window?.lastBlockTimeMs ?? Number.NaN, toMs: window?.firstBlockTimeMs ?? Number.NaN },
    ...report.standstills.map((one) => ({
      fromMs: Date.parse(one.lastBlockAt ?? ''),
      toMs: Date.parse(one.firstBlockAt ?? ''),
    })),
  ]
  return all.filter(
    ({ fromMs, toMs }, k) =>
      fromMs < toMs && !all.slice(0, k).some((one) => one.fromMs < toMs && fromMs < one.toMs),
  )
}

const widened = (span: Span, gaps: readonly Span[]): Span => ({
  fromMs: Math.min(span.fromMs, ...gaps.map(({ fromMs }) => fromMs)),
  toMs: Math.max(span.toMs, ...gaps.map(({ toMs }) => toMs)),
})

function caption({ window, report }: Drawn, gaps: readonly Span[]): string {
  if (gaps.length > 1) return `The chain was down ${gaps.length} times (marked).`
  if (report.gapMs !== null && window !== null)
    return `The chain was down for ${duration(report.gapMs)} (marked).`
  return 'Each step is a block that was seen.'
}

/**
 * Two blocks are known by their own times, even if no look saw them: the last one of the single sequencer, and the
 * first one of the cluster, which every voting node has.
 */
function withBlocks({ heights, window, source, report }: Drawn): NodeHeights[] {
  const last = pointOf(window?.lastBlockTimeMs, report.lastOldHeight)
  const first = pointOf(window?.firstBlockTimeMs, report.firstClusterHeight)
  return heights.map(({ node, points }) => {
    const old = node !== source || last === null ? points : withPoint(points, last)
    const wasSeen = first === null || old.some(([atMs]) => atMs >= first[0])
    return { node, points: wasSeen || window?.voting.includes(node) !== true ? old : [...old, first] }
  })
}

const pointOf = (atMs: number | null | undefined, height: number | null): HeightPoint | null =>
  atMs === null || atMs === undefined || height === null ? null : [atMs, height]

const withPoint = (points: readonly HeightPoint[], point: HeightPoint): HeightPoint[] => [
  ...points.filter(([atMs]) => atMs < point[0]),
  point,
  ...points.filter(([atMs]) => atMs > point[0]),
]

/** From shortly before the gap until shortly after it, or longer for a late node. */
function spanOf(window: Window | null, nodes: readonly NodeHeights[]): Span {
  const times = nodes.flatMap(({ points }) => points.map(([atMs]) => atMs))
  const [first, last] = [Math.min(...times), Math.max(...times)]
  const begin = window?.lastBlockTimeMs ?? window?.stopAtMs ?? null
  if (begin === null) return { fromMs: first, toMs: Math.max(last, first + 1_000) }
  const end = window?.firstBlockTimeMs ?? last
  const fromMs = Math.min(begin, Math.max(first, begin - aroundMs))
  const cameIn = nodes.flatMap(({ points }) => points.find(([atMs]) => atMs >= end)?.[0] ?? [])
  const until = Math.max(end + aroundMs, ...cameIn.filter((atMs) => atMs <= end + lateMsMax))
  return { fromMs, toMs: Math.max(Math.min(last, until), end, fromMs + 1_000) }
}

/** The points within the span, with the height at its start. */
function clipped({ node, points }: NodeHeights, { fromMs, toMs }: Span): NodeHeights {
  const before = points.findLast(([atMs]) => atMs < fromMs)
  const inside = points.filter(([atMs]) => atMs >= fromMs && atMs <= toMs)
  return { node, points: before === undefined ? inside : [[fromMs, before[1]], ...inside] }
}

function lane({ node, points }: NodeHeights, { x, y }: Scale, gaps: readonly Span[]): Html {
  const line = lineOf(points, { x, y }, gaps)
  const last = points.at(-1)
  const said = last === undefined ? 'not seen in this span' : `to ${last[1]}`
  return html`<div class="lane"><span class="who">${node} <small>${said}</small></span>
<svg viewBox="0 0 ${wide} ${high}" preserveAspectRatio="none" role="img" aria-label="${node}: block height by time, ${said}">${gaps.map((gap) => gapOf(gap, x))}<path class="line" d="${line}"/></svg></div>`
}

/**
 * A step for each block. Several blocks between two looks become a straight line, except across the gap, which had
 * none.
 */
function lineOf(points: NodeHeights['points'], { x, y }: Scale, gaps: readonly Span[]): string {
  const [only, ...others] = points
  // A single point would draw nothing.
  if (only !== undefined && others.length === 0) return `M${x(only[0])} ${y(only[1])}H${wide}`
  return points
    .map(([atMs, height], i) => {
      const before = points[i - 1]
      if (before === undefined) return `M${x(atMs)} ${y(height)}`
      const unseen = height - before[1] > 1 && gaps.every(({ toMs }) => atMs < toMs || before[0] >= toMs)
      return unseen ? `L${x(atMs)} ${y(height)}` : `H${x(atMs)}V${y(height)}`
    })
    .join('')
}

function gapOf({ fromMs, toMs }: Span, x: Scale['x']): Html {
  const left = x(fromMs)
  const width = Math.max(1, round(x(toMs) - left))
  return html`<rect class="gap" x="${left}" y="0" width="${width}" height="${high}"/>`
}

const niceSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1_800, 3_600, 7_200, 21_600, 86_400]
const ticksMax = 5

/** Round seconds from zero, in epoch ms, few enough for a phone. */
function ticks({ fromMs, toMs }: Span, zeroMs: number): number[] {
  const seconds = (toMs - fromMs) / 1_000
  const step = 1_000 * (niceSteps.find((one) => seconds / one <= ticksMax) ?? Math.ceil(seconds / ticksMax))
  const first = zeroMs + Math.ceil((fromMs - zeroMs) / step) * step
  const count = Math.floor((toMs - first) / step) + 1
  return Array.from({ length: Math.max(0, count) }, (_, i) => first + i * step)
}

function tickOf(atMs: number, { x }: Scale, zeroMs: number): Html {
  const seconds = Math.round((atMs - zeroMs) / 1_000)
  const left = x(atMs) / (wide / 100)
  const side = left > 92 ? 'end' : left < 8 ? 'start' : 'mid'
  return html`<span class="${side}" style="left:${round(left)}%">${seconds > 0 ? `+${seconds}` : seconds} s</span>`
}

const round = (value: number) => Math.round(value * 10) / 10
