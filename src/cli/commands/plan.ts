import type { Command } from 'commander'
import { quote } from '../../base/quote.ts'
import { planRunbook } from '../../operate/plan/plan.ts'
import { planFileText, planMark } from '../../operate/plan/plan-file.ts'
import { stateDirOption } from '../../run/command-on.ts'
import { loadRunbook } from '../../runbook/load.ts'
import { widthOf } from '../../ui/columns.ts'
import { paletteOf, wantsColour } from '../../ui/style.ts'
import { terminalPassphrase } from '../../ui/terminal/passphrase.ts'
import { checkText } from '../../ui/text/check.ts'
import { commandsText, planDetails, planText } from '../../ui/text/plan.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import { isBrief } from '../output.ts'
import type { Act, Result } from '../result.ts'
import type { SharedOptions } from '../shared-options.ts'
import { writeOwn } from '../write-own.ts'

/** `evha plan RUNBOOK` */
export function addPlan(program: Command, act: Act): void {
  explain(program.command('plan'), 'dry run: show what a migration would do, and change nothing', [
    ['evha plan runbook.yaml', 'check every host, and describe the migration'],
    ['evha plan runbook.yaml --commands', 'the same with all details and every command'],
    ['evha plan runbook.yaml --out plan.json', 'save the plan; `evha migrate plan.json` follows it exactly'],
  ])
    .argument('<runbook>', 'the runbook file')
    .option('--out <file>', 'save the plan to this file, with a checksum')
    .option('--commands', 'also print what each step does, every changed setting and every command')
    .action((runbook: string, options: PlanOptions) => act((shared) => dryRun(runbook, shared, options)))
}

export interface PlanOptions {
  readonly out?: string
  readonly commands?: boolean
}

/** The whole migration in a dry run, for `plan` and for `migrate --dry-run`; exit 3 when the preflight blocks. */
export async function dryRun(
  runbook: string,
  shared: SharedOptions,
  { out, commands = false }: PlanOptions = {},
): Promise<Result> {
  const { stdin, stderr, stdout, env } = process
  const closing = new AbortController().signal
  const { check, plan } = await planRunbook(
    runbook,
    terminalPassphrase({ ...shared, stdin, stderr, env, closing }),
  )
  const palette = paletteOf(wantsColour(stdout, env, shared.color))
  const width = widthOf(stdout)
  const { chain, ok, findings } = check
  if (plan === null)
    return {
      exitCode: 3,
      json: jsonOf('plan', { chain, ok, findings, plan, file: null }),
      text: checkText(check, width, palette, isBrief(shared)),
      last: ['no plan was made: fix the blockers first'],
    }
  const file = out === undefined ? null : writeOwn(out, planFileText(plan), planMark)
  const found =
    findings.length === 0 ? [] : [checkText({ ...check, facts: [] }, width, palette, isBrief(shared))]
  return {
    exitCode: 0,
    json: jsonOf('plan', { chain, ok, findings, plan, file }),
    text: [
      planText(plan, width, palette),
      ...(commands ? [planDetails(plan, width, palette), commandsText(plan, palette)] : []),
      ...found,
    ].join(commands ? '\n' : ''),
    last: [
      'nothing was changed',
      ...(commands ? [] : [`with all details: evha plan ${quote(runbook)} --commands`]),
      ...(file === null ? [] : [`saved in ${file}`]),
      ...nextLines(runbook, file ?? runbook, stateDirOption(shared.stateDir)),
    ],
  }
}

/** On hosts of value `evha migrate` alone would be refused, so its line has the flag that it still needs. */
function nextLines(runbook: string, planned: string, option: string): string[] {
  const { staging, rehearsal } = loadRunbook(runbook)
  const migrate = `evha migrate ${quote(planned)}${option}`
  if (staging || rehearsal !== undefined) return [`continue with: ${migrate}`]
  return [
    `rehearse it next: evha rehearse ${quote(runbook)} --on USER@HOST${option}`,
    `then continue with: ${migrate} --rehearsal DIGEST`,
  ]
}
