import { changes } from '../../base/command.ts'
import { EvhaError } from '../../base/errors.ts'
import { renderRedacted } from '../../remote/render.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { loadRunbook } from '../../runbook/load.ts'
import type { Finding, Fix } from '../../steps/shared/finding.ts'
import type { Host } from '../../steps/shared/step.ts'
import type { CheckReport } from '../api.ts'
import { afterCheck, checkRunbook } from './check.ts'

/** One change by `check --fix`, listed before it is made. */
export interface PlannedFix {
  readonly host: string
  /** The finding that it cures. */
  readonly what: string
  /** The commands for the host, ready to be typed there. */
  readonly commands: readonly string[]
  readonly undo: string
}

/** The same change afterwards; `failed` is the host's error, null when it succeeded. */
export interface DoneFix extends PlannedFix {
  readonly failed: string | null
}

export interface Fixed {
  /** The findings afterwards; unchanged when nothing was done. */
  readonly report: CheckReport
  readonly planned: readonly PlannedFix[]
  /** null when consent was refused and nothing was done. */
  readonly done: readonly DoneFix[] | null
}

/** Checks the hosts, lists the safe cures, applies them after `consent`, and checks again. */
export async function fixHosts(
  runbookPath: string,
  consent: (planned: readonly PlannedFix[]) => Promise<boolean>,
  ask?: PassphraseOf,
): Promise<Fixed> {
  const runbook = loadRunbook(runbookPath)
  const first = await afterCheck(runbook, ask, async ({ report, reached }) => {
    const curable = report.findings.flatMap((finding) =>
      finding.fix === undefined ? [] : [{ finding, fix: finding.fix }],
    )
    const planned = curable.map(({ finding, fix }) => plannedOf(finding, fix))
    if (planned.length === 0 || !(await consent(planned))) return { report, planned, done: null }
    const done: DoneFix[] = []
    for (const { finding, fix } of curable) {
      const host = reached.find(({ spec }) => spec.name === finding.host)
      if (host === undefined) throw new Error(`nobody is connected with ${finding.host}`)
      done.push({ ...plannedOf(finding, fix), failed: await whyNotDone(host, fix) })
    }
    return { report, planned, done }
  })
  return first.done === null ? first : { ...first, report: await checkRunbook(runbookPath, ask) }
}

const plannedOf = ({ host, what }: Finding, { commands, undo }: Fix): PlannedFix => ({
  host,
  what,
  commands: commands.map((argv) => renderRedacted(changes('', argv))),
  undo,
})

/** Runs one fix up to its first failure; null when all of it succeeded. */
async function whyNotDone({ remote }: Host, { commands }: Fix): Promise<string | null> {
  for (const argv of commands) {
    try {
      const ended = await remote.run(changes(`fix: ${argv.join(' ')}`, argv))
      if (ended.kind === 'unknown') return `not known whether this worked: ${ended.message}`
      if (ended.exitCode !== 0) return ended.stderr.trim() || `exit ${ended.exitCode ?? ended.signal}`
    } catch (thrown) {
      if (!(thrown instanceof EvhaError)) throw thrown
      return thrown.message
    }
  }
  return null
}
