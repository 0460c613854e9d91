import { setTimeout as sleep } from 'node:timers/promises'
import type { CheckReport, Finding } from '../../run/api.ts'
import { counted } from '../../ui/figures.ts'
import { printable } from '../../ui/printable.ts'
import { jsonOf } from '../json/schema.ts'
import { writeData } from '../output.ts'

/**
 * Checks repeatedly until Ctrl-C and prints new and resolved findings; with `--json` the whole report as one line after
 * each change. Returns the last report.
 */
export async function watchCheck(
  first: CheckReport,
  look: () => Promise<CheckReport>,
  { everyMs, json }: { everyMs: number; json: boolean },
): Promise<CheckReport> {
  const stopped = new AbortController()
  const onInt = () => stopped.abort()
  process.on('SIGINT', onInt)
  let last = first
  if (json) writeData(`${JSON.stringify(jsonOf('check', last))}\n`)
  try {
    for (;;) {
      await sleep(everyMs, undefined, { signal: stopped.signal }).catch(() => undefined)
      if (stopped.signal.aborted) return last
      const now = await look()
      const lines = changesBetween(last, now)
      if (lines.length > 0 && json) writeData(`${JSON.stringify(jsonOf('check', now))}\n`)
      const time = new Date().toISOString().slice(11, 19)
      if (!json) for (const line of lines) writeData(`${time} ${line}\n`)
      last = now
    }
  } finally {
    process.off('SIGINT', onInt)
  }
}

/** A finding stays the same when only its figures change. */
const keyOf = ({ id, level, host, what }: Finding) =>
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
