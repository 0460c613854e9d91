import { procedureNamed } from '../../run/procedures/procedure-in.ts'
import type { FullReport } from '../../run/report/full-report.ts'
import { bytes, duration, time } from '../figures.ts'
import { putAwaySentences, seenAtEnd } from '../text/outcome.ts'
import { unfinishedSentence } from '../unfinished.ts'
import { groupCommands } from './command-groups.ts'
import { commandsSection } from './command-section.ts'
import { heightChart } from './height-chart.ts'
import { hookRow } from './hook-row.ts'
import { Html, html, nothing } from './html.ts'
import { resultSentence, runRows } from './html-head.ts'
import { reportStyle } from './html-style.ts'
import { downtimeRows, harmedRows, isOfCluster, resultRows, standInNote } from './result-rows.ts'
import { stepTimeline } from './step-timeline.ts'

/** The first line of every page from evha; only a file that begins with it is overwritten. */
export const pageMark = '<!doctype html><!-- evha report -->'

/** The report as one self-contained page, without scripts, fonts and addresses. */
export function reportPage(full: FullReport): string {
  const { report } = full
  const title = `${report.chain}, ${report.startedAt.slice(0, 10)}: ${procedureNamed(report.procedure).noun}`
  const page = html`<html lang="en">
<head>
<meta charset="utf-8"/>
<meta name="viewport" content="width=device-width, initial-scale=1"/>
<meta name="referrer" content="no-referrer"/>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'"/>
<title>evha report: ${title}</title>
<style>${style}</style>
</head>
<body>
${head(full)}
${report.standstills.length === 0 ? nothing : html`<h2>When the chain was down</h2>${rows(downtimeRows(report))}`}
<h2>Block height by time</h2>
${heightChart(full)}
<h2>Steps</h2>
${stepTimeline(full)}
<h2>Approvals</h2>
${approvals(full)}
<h2>Evidence</h2>
${evidence(full)}
${full.hooks.length === 0 ? nothing : html`<h2>Hooks</h2>${rows(full.hooks.map(hookRow))}`}
<h2>Left behind on the hosts</h2>
${leftBehind(full)}
${commandsSection(groupCommands(report.steps, full.ran.commands), full.ran)}
<h2>This run</h2>
${thisRun(full)}
</body>
</html>
`
  return `${pageMark}\n${page.text}`
}

/** Not escaped, because a style sheet has no entities. */
const style = new Html(reportStyle.trim())

function head(full: FullReport): Html {
  const { report } = full
  const seen = [...seenAtEnd(report), ...putAwaySentences(report.putAway)]
  return html`<h1>${resultSentence(full)}</h1>
${rows(runRows(full))}
${seen.length === 0 ? nothing : html`<p>${seen.join(' ')}</p>`}
${report.standIn ? html`<p class="banner">${standInNote}</p>` : nothing}
${unfinished(full)}
${failure(full)}
<dl class="tiles">${resultRows(report).map(([label, value]) => tile(label || 'note', value, harmedRows(report).includes(label)))}</dl>`
}

function tile(label: string, value: string, isBad: boolean): Html {
  return html`<div><dt>${label}</dt><dd class="${isBad ? 'bad' : 'plain'}">${value}</dd></div>`
}

function unfinished(full: FullReport): Html {
  if (full.finished) return nothing
  const { next } = full.report
  const command = next === null ? nothing : html` What to type next:<pre>${next}</pre>`
  return html`<div class="banner"><strong>This run is not finished.</strong> ${unfinishedSentence(full)}${command}</div>`
}

const changedWords = { no: 'nothing', yes: 'yes', unknown: 'unknown' } as const

function failure({ report }: FullReport): Html {
  if (report.failure === null) return nothing
  const { message, changedAnything, hint } = report.failure
  return html`<div class="banner bad"><dl class="rows"><dt>what failed</dt><dd>${message}</dd>
<dt>changed</dt><dd>${changedWords[changedAnything]}</dd><dt>fix</dt><dd>${hint}</dd></dl></div>`
}

function approvals({ approvals: given }: FullReport): Html {
  if (given.length === 0) return html`<p>None was given.</p>`
  return html`${given.map(
    (one) => html`<h3>${one.gate}: ${one.by}</h3>
<p class="note">${time(one.at)}${one.waitedMs === 0 ? '' : `, after ${duration(one.waitedMs)}`}; evidence digest <code>${one.digest.slice(0, 16)}</code></p>
${rows(one.rows)}`,
  )}`
}

function evidence({ evidence: parts }: FullReport): Html {
  if (parts.length === 0) return html`<p>No evidence has been collected yet.</p>`
  return html`${parts.map((part) => html`<h3>${part.title}</h3>${rows(part.rows)}`)}`
}

function leftBehind({ report }: FullReport): Html {
  if (report.leftBehind.length === 0)
    return html`<p>Not known yet: evha lists these files when the run ends.</p>`
  return html`<ul>${report.leftBehind.map((one) => html`<li>${one}</li>`)}</ul>`
}

function thisRun(full: FullReport): Html {
  const { report } = full
  return rows([
    ['state', `${report.state}: ${report.says}`],
    ['attempt', String(report.attempt)],
    ...(isOfCluster(report)
      ? []
      : [
          ['single sequencer before', full.source] as const,
          ['copied while the chain ran', bytes(report.bytesSeeded)] as const,
          ['copied during the downtime', bytes(report.bytesFinal)] as const,
        ]),
    ['runbook, sha256', full.runbookDigest],
    ['command', `evha ${full.command.join(' ')}`],
    ...full.resumed.map(({ at, who }) => ['continued', `${time(at)} by ${who}`] as const),
    ['next', report.next ?? 'nothing: the run is finished'],
  ])
}

function rows(all: readonly (readonly [label: string, value: string])[]): Html {
  return html`<dl class="rows">${all.map(([label, value]) => html`<dt>${label}</dt><dd>${value}</dd>`)}</dl>`
}
