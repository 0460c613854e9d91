import { preflight } from '../../operate/check/check.ts'
import { repeat, withKeptHosts } from '../../operate/watch/session.ts'
import type { CheckReport, ShownFinding } from '../../run/api.ts'
import { counted } from '../../ui/figures.ts'
import { printable } from '../../ui/printable.ts'
import { terminalPassphrase } from '../../ui/terminal/passphrase.ts'
import { untilSignal } from '../interrupts.ts'
import { jsonOf } from '../json/schema.ts'
import { talk, writeData } from '../output.ts'
import type { SharedOptions } from '../shared-options.ts'
import { terminalOf } from '../typed-name.ts'

/**
 * Checks repeatedly until Ctrl-C and prints new and resolved findings; with `--json` the whole report as one line after
 * each change. Returns the last report.
 */
export async function watchCheck(
  runbookPath: string,
  shared: SharedOptions,
  everyMs: number,
  textOf: (first: CheckReport) => string,
): Promise<CheckReport | null> {
  let last: CheckReport | null = null
  const print = (now: CheckReport) => {
    const time = new Date().toISOString().slice(11, 19)
    const text =
      last === null
        ? textOf(now)
        : changesBetween(last, now)
            .map((line) => `${time} ${line}\n`)
            .join('')
    last = now
    if (text !== '') writeData(shared.json ? `${JSON.stringify(jsonOf('check', now))}\n` : text)
  }
  const ask = terminalPassphrase(terminalOf(shared))
  const tell = (text: string) => talk([printable(text)])
  await untilSignal(['SIGINT'], (signal) =>
    withKeptHosts({ runbookPath, ask, signal, tell, needsSudo: true }, ({ context }) =>
      repeat(context, everyMs, async () => {
        const { report } = await preflight(context, shared.stateDir)
        if (!context.signal.aborted) print(report)
      }),
    ),
  )
  return last
}

/** A finding stays the same when only its figures change. */
const keyOf = ({ id, level, host, what }: ShownFinding) =>
  `${id} ${level} ${host} ${what.replaceAll(/\d+(\.\d+)?/g, 'N')}`

/** New findings, the worst first, then the resolved ones, one a line. */
export function changesBetween(before: CheckReport, now: CheckReport): string[] {
  const [known, standing] = [before, now].map(({ findings }) => new Set(findings.map(keyOf)))
  const isNew = now.findings.filter((one) => known?.has(keyOf(one)) !== true)
  const gone = before.findings.filter((one) => standing?.has(keyOf(one)) !== true)
  const lines = [
    ...isNew.map(({ level, host, what, cure }) => `${level.padEnd(6)}  ${host}: ${what}; fix: ${cure}`),
    ...gone.map(({ host, what }) => `gone    ${host}: ${what}`),
  ]
  const left = now.findings.filter(({ level }) => level === 'blocks').length
  if (before.ok !== now.ok)
    lines.push(now.ok ? 'no blockers any more' : `${counted(left, 'problem')} to fix now`)
  return lines.map(printable)
}
