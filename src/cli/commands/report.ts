import type { Command } from 'commander'
import { commandOn } from '../../run/command-on.ts'
import { type FullReport, fullReportOf } from '../../run/report/full-report.ts'
import { widthOf } from '../../ui/columns.ts'
import { fitted } from '../../ui/report/fitted.ts'
import { pageMark, reportPage } from '../../ui/report/html-page.ts'
import { reportSummary, reportText } from '../../ui/report/text.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import type { Act, Result } from '../result.ts'
import { writeOwn } from '../write-own.ts'

interface Options {
  readonly html?: string
  readonly markdown?: string
  readonly commands?: boolean
}

/** `evha report [RUN]` */
export function addReport(program: Command, act: Act): void {
  explain(program.command('report'), 'show what happened in a run; contacts no host', [
    ['evha report', 'summarize the newest run; prints Markdown into a pipe'],
    ['evha report --commands', 'add heights, steps, approvals, evidence and every command'],
    ['evha report --html report.html', 'write one HTML file that you can send to others'],
    ['evha report --json', 'print the figures as JSON'],
  ])
    .argument('[run]', 'the id of a run (default: the newest)')
    .option('--html <file>', 'write the report as one self-contained HTML page')
    .option('--markdown <file>', 'write the whole report as Markdown into a file')
    .option('--commands', 'print the whole report, with every command on the hosts')
    .action((run: string | undefined, options: Options) =>
      act(({ stateDir }) => {
        const full = fullReportOf(stateDir, run)
        return told(full, options, commandOn('report', full.report.run, stateDir))
      }),
    )
}

/** `again`: the command for the same report. */
function told(full: FullReport, { html, markdown, commands }: Options, again: string): Result {
  const json = jsonOf('report', full.report)
  const written = [
    ...(html === undefined ? [] : [writeOwn(html, reportPage(full), pageMark)]),
    ...(markdown === undefined ? [] : [writeOwn(markdown, reportText(full), '# ')]),
  ]
  if (written.length > 0) return { exitCode: 0, json, text: written.map((path) => `${path}\n`).join('') }
  const width = widthOf(process.stdout)
  if (commands === true) return { exitCode: 0, json, text: fitted(reportText(full), width) }
  const last = [`steps, approvals, evidence and every command: ${again} --commands`]
  return { exitCode: 0, json, text: fitted(reportSummary(full), width), last }
}
