import { type Command, Option } from 'commander'
import { type Advice, evha } from '../../base/advice.ts'
import { checkRunbook, unitFileFor } from '../../operate/check/check.ts'
import { type Fixed, fixHosts, type PlannedFix } from '../../operate/check/fix.ts'
import type { CheckReport } from '../../run/api.ts'
import { failureOfCure } from '../../run/state/cure.ts'
import { withRunbook } from '../../run/with-runbook.ts'
import { loadRunbook } from '../../runbook/load.ts'
import type { ShownFinding } from '../../step-kit/finding.ts'
import { widthOf } from '../../ui/columns.ts'
import { printable } from '../../ui/printable.ts'
import { paletteOf, wantsColour } from '../../ui/style.ts'
import { whyNotAsked } from '../../ui/terminal/approver.ts'
import { askPlainly } from '../../ui/terminal/line.ts'
import { terminalPassphrase } from '../../ui/terminal/passphrase.ts'
import { checkText } from '../../ui/text/check.ts'
import { failureLines } from '../../ui/text/failure.ts'
import { doneFixLines, plannedFixLines } from '../../ui/text/fix.ts'
import { unknownCureSentences } from '../../ui/text/outcome.ts'
import { everyIn } from '../every.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import { isBrief, talk } from '../output.ts'
import type { Act, Result } from '../result.ts'
import type { SharedOptions } from '../shared-options.ts'
import { terminalOf } from '../typed-name.ts'
import { writeOwn } from '../write-own.ts'
import { watchCheck } from './watch-check.ts'

interface Options {
  readonly unitFile?: string
  readonly fix?: boolean
  readonly watch?: number
}

/** `evha check RUNBOOK` */
export function addCheck(program: Command, act: Act): void {
  explain(program.command('check'), 'check every host, and print a fix for each problem', [
    [
      'evha check runbook.yaml',
      'exits with 3 if a finding blocks, and with 6 if a cluster makes no block; docs/findings.md explains each finding',
    ],
    ['evha check runbook.yaml --watch', 'repeat every 30 s, and print the findings that appear or go away'],
    ['evha check runbook.yaml --fix', 'list the safe fixes, ask, then apply them'],
    ['evha check runbook.yaml --json', 'print the findings as JSON'],
    [
      'evha check runbook.yaml --unit-file ev-node.service',
      'write a systemd unit for a sequencer that has none',
    ],
  ])
    .argument('<runbook>', 'the runbook file')
    .option(
      '--fix',
      'apply the fixes that are safe and can be undone; lists them and asks first (--yes: does not ask)',
    )
    .addOption(
      new Option('--watch [every]', 'repeat the check until Ctrl-C, and print only what changes')
        .argParser(everyIn)
        .preset('30s')
        .conflicts(['fix', 'unitFile']),
    )
    .option(
      '--unit-file <file>',
      "write a systemd unit to this file, made from the running sequencer's process",
    )
    .action((runbook: string, { unitFile, fix, watch: everyMs }: Options) =>
      act((shared) => {
        if (unitFile !== undefined) return writeUnit(runbook, shared, unitFile)
        if (everyMs !== undefined) return watch(runbook, shared, everyMs)
        return fix === true ? cure(runbook, shared) : check(runbook, shared)
      }),
    )
}

async function check(runbook: string, shared: SharedOptions): Promise<Result> {
  const report = await checkRunbook(runbook, shared.stateDir, terminalPassphrase(terminalOf(shared)))
  return { ...told(report, shared), last: nextAfter(report, runbook, shared) }
}

/** A cluster's report ends with the cure of its cause. */
function nextAfter(
  { ok, isCluster, isNew, findings }: CheckReport,
  runbook: string,
  { stateDir }: SharedOptions,
): string[] {
  const command = (next: Advice) => `  ${withRunbook(next, runbook, stateDir)}`
  if (findings.some(({ id }) => id === 'evha-outdated'))
    return ['install the newer evha before you fix anything']
  const curable = findings.filter(({ fix }) => fix !== undefined).length
  if (curable > 0) return [`evha can fix ${curable} of these:`, command(evha('check', { fix: true }))]
  if (isCluster) return []
  const next =
    isNew === true ? evha('bootstrap') : loadRunbook(runbook).staging ? evha('migrate') : evha('rehearse')
  return ok
    ? ['continue with:', command(next)]
    : ['after these fixes, continue with:', command(evha('check'))]
}

/** The same command would fail in the same way, so it is no cure. */
function withoutFailedCures({ report, done }: Fixed): CheckReport {
  const renewed = <One extends Pick<ShownFinding, 'host' | 'what' | 'cure'>>(one: One): One => {
    const why = done?.find(({ host, what }) => host === one.host && what === one.what)?.failed ?? null
    return why === null ? one : { ...one, cure: `mend what has made evha's fix fail on ${one.host}: ${why}` }
  }
  return {
    ...report,
    findings: report.findings.map(renewed),
    ...(report.cause ? { cause: renewed(report.cause) } : {}),
  }
}

const afterFailedFix = (runbook: string, { stateDir }: SharedOptions) => [
  'a fix has failed, and repeating it will not help. Remove the cause that its line `not fixed` names; then type:',
  `  ${withRunbook(evha('check'), runbook, stateDir)}`,
]

async function watch(runbook: string, shared: SharedOptions, everyMs: number): Promise<Result> {
  const last = await watchCheck(runbook, shared, everyMs, (report) => told(report, shared).text)
  return { exitCode: last === null ? 130 : exitOf(last), json: null, text: '' }
}

async function cure(runbook: string, shared: SharedOptions): Promise<Result> {
  const settings = terminalOf(shared)
  const palette = paletteOf(wantsColour(process.stderr, process.env, shared.color))
  const consent = async (planned: readonly PlannedFix[]) => {
    talk([...plannedFixLines(planned, palette, widthOf(process.stderr)), ''])
    if (shared.yes) return true
    return (await askPlainly(settings, 'Apply these fixes? Type yes')) === 'yes'
  }
  const tell = (text: string) => talk([printable(text)])
  const mayDowngrade = shared.confirms.get('downgrade') === loadRunbook(runbook).chain
  const fixed = await fixHosts(
    runbook,
    shared.stateDir,
    consent,
    terminalPassphrase(settings),
    tell,
    mayDowngrade,
  )
  const result = told(withoutFailedCures(fixed), shared)
  const { report, ...changes } = fixed
  const json = jsonOf('fixed', { ...report, ...changes })
  if (fixed.done !== null) {
    const width = widthOf(process.stderr)
    const uncured = failureOfCure(fixed.cure)
    if (uncured === null) talk([...doneFixLines(fixed.done, palette, width), ''])
    const failed = uncured !== null || fixed.done.some((one) => one.failed !== null)
    const exitCode = failed && result.exitCode === 0 ? 1 : result.exitCode
    const next = failed ? afterFailedFix(runbook, shared) : nextAfter(report, runbook, shared)
    const last =
      uncured === null
        ? [...unknownCureSentences(fixed.cure).map(printable), ...next]
        : failureLines(uncured, palette, width)
    return { ...result, exitCode, json, last }
  }
  return { ...result, json, ...notDone(fixed, runbook, shared, result) }
}

/** Nothing was cured: there was no safe cure, nobody could be asked, or the operator declined. */
function notDone(
  { planned, report }: Fixed,
  runbook: string,
  shared: SharedOptions,
  result: Result,
): Pick<Result, 'exitCode' | 'last'> {
  if (planned.length === 0)
    return {
      exitCode: result.exitCode,
      last: ['evha can fix none of these; nothing was changed', ...nextAfter(report, runbook, shared)],
    }
  const refusal = whyNotAsked(terminalOf(shared))
  if (refusal === null) return { exitCode: 4, last: ['nothing was changed'] }
  return {
    exitCode: 4,
    last: [
      `nothing was changed: ${refusal}; to apply these fixes:`,
      `  ${withRunbook(evha('check', { fix: true, yes: true }), runbook, shared.stateDir)}`,
    ],
  }
}

/** Monitoring tells a cluster that needs care from one that makes no block. */
function exitOf({ ok, state }: CheckReport): Result['exitCode'] {
  if (state === 'down') return 6
  return ok ? 0 : 3
}

function told(report: CheckReport, shared: SharedOptions): Result {
  const palette = paletteOf(wantsColour(process.stdout, process.env, shared.color))
  return {
    exitCode: exitOf(report),
    json: jsonOf('check', report),
    text: checkText(report, widthOf(process.stdout), palette, isBrief(shared)),
  }
}

async function writeUnit(runbook: string, shared: SharedOptions, file: string): Promise<Result> {
  const { text, next } = await unitFileFor(runbook, terminalPassphrase(terminalOf(shared)))
  const path = writeOwn(file, text, '# Written by evha')
  return { exitCode: 0, json: jsonOf('unitFile', { file: path, text, next }), text: `${path}\n`, last: next }
}
