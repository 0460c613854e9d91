import type { PlannedCommand } from '../../operate/plan/command-recorder.ts'
import type { PlannedState } from '../../operate/plan/dry-run.ts'
import type { Plan } from '../../operate/plan/plan.ts'
import type { DryRun } from '../../operate/plan/plan-procedure.ts'
import { twoColumns, wrap } from '../columns.ts'
import { counted } from '../figures.ts'
import { printable } from '../printable.ts'
import { withScriptNamed } from '../report/command-groups.ts'
import { type Palette, plain } from '../style.ts'

/** The plan on one screen: the steps between the gates, what each gate decides, and the settings that change. */
export function planText(plan: Plan, width: number, palette: Palette = plain): string {
  const rows: [label: string, text: string][] = []
  for (const [k, { gate, irreversible, says }] of plan.states.entries()) {
    const [last, name] = [rows.at(-1), says.replace(/[;:] .*/, '')]
    if (gate !== null) rows.push([`${gate}?`, `if you approve: ${irreversible ?? says}`])
    else if (last !== undefined && plan.states[k - 1]?.gate === null) last[1] += `; ${name}`
    else rows.push(['', name])
  }
  const lines = [
    palette.strong(
      `Plan: ${printable(plan.chain)}, from ${plan.source} alone to a Raft cluster of ${plan.nodes.length}`,
    ),
    ...rows.flatMap((row) => twoColumns([row], width, '', palette.warn)),
    palette.strong(`new in evnode.yaml of ${plan.source}; each peer gets its own addresses and paths`),
    ...diffLines(plan, width),
  ]
  return `${lines.join('\n')}\n`
}

/** The details have the old values, and each peer's own. */
function diffLines({ diff, source }: Plan, width: number): string[] {
  const shown = diff[source] ?? []
  // A list of peers is one word, and breaks after its commas.
  const values = shown.map((line) =>
    printable(line)
      .replace(/: .*?-> /, '=')
      .replaceAll(',', ', '),
  )
  return wrap(values.join('  '), width - 2).map((line) => `  ${line.trim().replaceAll(', ', ',')}`)
}

/** Each step in words, and every changed line in the configs. */
export function planDetails(plan: Plan, width: number, palette: Palette = plain): string {
  const lines = [
    palette.strong('What each step does'),
    ...plan.states.flatMap((state) => wordLines(state, width, palette)),
    '',
    palette.strong('Not known yet'),
    ...plan.unknown.flatMap((sentence) => listed(printable(sentence), width)),
    '',
    palette.strong('Changes in evnode.yaml, line by line'),
    `  Raft timing: ${printable(plan.timing)}`,
    ...Object.entries(plan.diff).flatMap(([node, changed]) => [
      `  ${node}`,
      ...changed.map((line) => `    ${printable(line)}`),
    ]),
  ]
  return `${lines.join('\n')}\n`
}

/** Each step of a plan with its exact commands, which may be thousands of lines. */
export function commandsText({ states }: Pick<Plan, 'states'>, palette: Palette = plain): string {
  const scripts: string[] = []
  const steps = states.flatMap((state) => stepLines(state, scripts, palette))
  const lines = [
    palette.strong('Step by step, with the commands'),
    ...steps,
    ...scriptLines(scripts, palette),
  ]
  return `${lines.join('\n')}\n`
}

/** The plan of a procedure on a running cluster, in words only. */
export function dryRunText(
  { chain, procedure, states }: DryRun,
  width: number,
  palette: Palette = plain,
): string {
  const lines = [
    palette.strong(`Plan: ${procedure} of ${printable(chain)}`),
    '',
    palette.strong('What each step does'),
    ...states.flatMap((state) => wordLines(state, width, palette)),
  ]
  return `${lines.join('\n')}\n`
}

const nameWidth = 18

function wordLines(
  { state, says, words, gate, irreversible }: PlannedState,
  width: number,
  palette: Palette,
) {
  const indent = ' '.repeat(nameWidth + 2)
  const folded = (text: string) => wrap(printable(text), width - indent.length)
  const asks = gate === null ? says : `asks you: ${says}`
  const label = gate === null ? 'no way back' : 'if you approve'
  const warned = irreversible === null ? [] : folded(`${label}: ${irreversible}`)
  const [first = '', ...rest] = folded(asks)
  return [
    `  ${state.padEnd(nameWidth)}${first}`,
    ...[...rest, ...words.flatMap(folded)].map((line) => indent + line),
    ...warned.map((line) => indent + palette.warn(line)),
  ]
}

function stepLines({ state, commands }: PlannedState, scripts: string[], palette: Palette): string[] {
  if (commands.length === 0) return []
  return ['', `  ${palette.strong(state)}`, ...commandLines(commands, scripts, palette)]
}

/** By their purpose; the same text for several hosts is listed once. */
function commandLines(commands: readonly PlannedCommand[], scripts: string[], palette: Palette): string[] {
  const purposes = new Map<string, Map<string, string[]>>()
  for (const { host, says, text, mutates } of commands) {
    const purpose = mutates ? says : `${says} (changes nothing)`
    const short = withScriptNamed(text, scripts)
    const texts = purposes.get(purpose) ?? new Map<string, string[]>()
    purposes.set(purpose, texts)
    texts.set(short, [...(texts.get(short) ?? []), host])
  }
  return [...purposes].flatMap(([purpose, texts]) => [
    `    ${palette.dim(`# ${printable(purpose)}`)}`,
    ...[...texts].flatMap(([text, hosts]) => [
      `    ${hosts.join(', ')}:`,
      ...text.split('\n').map((line) => `      ${printable(line)}`),
    ]),
  ])
}

function scriptLines(scripts: readonly string[], palette: Palette): string[] {
  if (scripts.length === 0) return []
  return [
    '',
    palette.strong(`The ${counted(scripts.length, 'script')} that these commands run`),
    ...scripts.flatMap((script, i) => [
      '',
      `  SCRIPT_${i + 1}`,
      ...script.split('\n').map((line) => `    ${printable(line)}`),
    ]),
  ]
}

function listed(sentence: string, width: number): string[] {
  return wrap(sentence, width - 4).map((line, i) => `${i === 0 ? '  - ' : '    '}${line}`)
}
