import type { Meaning } from '../../machine/meaning.ts'
import type { Report, StepReport } from '../../run/api.ts'
import { rowOf } from '../../run/procedures/procedure-in.ts'
import type { FullReport } from '../../run/report/full-report.ts'
import { duration } from '../figures.ts'
import { type Html, html, nothing } from './html.ts'

/** A part of the run with its own scale, because an hour of seeding and a window of seconds do not fit on one. */
interface Stretch {
  readonly title: string
  readonly steps: StepReport[]
}

const titles: Readonly<Record<Meaning['within'], string>> = {
  prepare: 'Preparation, while the chain runs',
  window: 'The cutover',
  commit: 'The cutover',
  after: 'After the point of no return: the cluster runs',
  abort: 'The way back to the single sequencer',
  rollback: 'The rollback',
  end: 'Everything is stopped until an operator decides',
}

/** The steps in order, each as a bar on the scale of its part. */
export function stepTimeline(full: Pick<FullReport, 'report' | 'window'>): Html {
  const { steps } = full.report
  if (steps.length === 0) return html`<p>No step has begun.</p>`
  return html`${stretchesOf(full.report).map((one) => stretchOf(one, full))}`
}

function stretchesOf({ procedure, steps }: Report): Stretch[] {
  const stretches: Stretch[] = []
  for (const step of steps) {
    const title = titles[rowOf(procedure, step.state)?.within ?? 'end']
    const last = stretches.at(-1)
    if (last?.title === title && last.steps[0]?.attempt === step.attempt) last.steps.push(step)
    else stretches.push({ title, steps: [step] })
  }
  return stretches
}

function stretchOf(
  { title, steps }: Stretch,
  { report, window }: Pick<FullReport, 'report' | 'window'>,
): Html {
  const fromMs = Date.parse(steps[0]?.startedAt ?? '')
  const toMs = Math.max(fromMs + 1, ...steps.map((step) => Date.parse(step.startedAt) + step.durationMs))
  const percent = (ms: number) => Math.round((ms / (toMs - fromMs)) * 1_000) / 10
  const many = report.attempt > 1 ? `, attempt ${steps[0]?.attempt ?? 1}` : ''
  const rows = steps.map((step) => {
    const left = Math.min(99, percent(Date.parse(step.startedAt) - fromMs))
    const width = Math.min(100 - left, percent(step.durationMs))
    return html`<li class="${step.ok ? 'ok' : 'failed'}"><span class="says">${step.says} <small>${step.state}${step.ok ? '' : ', failed'}</small></span>
<span class="track"><i style="left:${left}%;width:${width}%"></i></span><span class="took">${duration(step.durationMs)}</span></li>`
  })
  const still = standstill(window, { fromMs, toMs, percent })
  return html`<h3>${title}${many}</h3>
<p class="note">from ${clock(fromMs)} UTC, ${duration(toMs - fromMs)} in all</p>
<ol class="steps">${still}${rows}</ol>`
}

/** The time without blocks as a bar in its part. */
function standstill(
  window: FullReport['window'],
  stretch: { fromMs: number; toMs: number; percent: (ms: number) => number },
): Html {
  const [last, first] = [window?.lastBlockTimeMs ?? null, window?.firstBlockTimeMs ?? null]
  const { fromMs, toMs, percent } = stretch
  if (last === null || first === null || last > toMs || first < fromMs) return nothing
  const left = percent(Math.max(0, last - fromMs))
  const width = Math.min(100 - left, percent(Math.min(first, toMs) - Math.max(last, fromMs)))
  return html`<li class="still"><span class="says">no block: the chain is down</span>
<span class="track"><i style="left:${left}%;width:${width}%"></i></span><span class="took">${duration(first - last)}</span></li>`
}

const clock = (ms: number) => new Date(ms).toISOString().slice(11, 19)
