import type { StepReport } from '../../run/api.ts'
import type { RanCommand } from '../../run/report/commands-of.ts'

/** The end of one command on one host; `times` when it was repeated. */
export interface CommandEnd {
  readonly host: string
  readonly exit: number | string
  readonly durationMs: number
  readonly times: number
}

/** One command of a step, with all its hosts. */
export interface ShownCommand {
  readonly says: string
  readonly text: string
  readonly mutates: boolean
  readonly ends: readonly CommandEnd[]
}

export interface CommandGroup {
  /** null for commands between two steps. */
  readonly step: StepReport | null
  readonly commands: readonly ShownCommand[]
}

export interface Commands {
  readonly groups: readonly CommandGroup[]
  /** Scripts that several commands share, printed once; a command refers to its script by number, from 1. */
  readonly scripts: readonly string[]
}

/** Every command by its step; the same command on several hosts is listed once, with each host's end. */
export function groupCommands(steps: readonly StepReport[], ran: readonly RanCommand[]): Commands {
  const scripts: string[] = []
  const between = { step: null, ran: [] as RanCommand[] }
  const groups = steps.map((step) => ({ step, ran: [] as RanCommand[] }))
  for (const command of ran) (groups.find(({ step }) => ranIn(step, command)) ?? between).ran.push(command)
  return {
    groups: [...groups, between]
      .filter((group) => group.ran.length > 0)
      .map((group) => ({ step: group.step, commands: merged(group.ran, scripts) })),
    scripts,
  }
}

function ranIn(step: StepReport, command: RanCommand): boolean {
  const startedMs = Date.parse(step.startedAt)
  // The start is computed from end and duration, and the two clocks round differently.
  return command.startedAtMs >= startedMs - 2 && command.startedAtMs <= startedMs + step.durationMs
}

function merged(ran: readonly RanCommand[], scripts: string[]): ShownCommand[] {
  const shown = new Map<string, { says: string; text: string; mutates: boolean; ends: CommandEnd[] }>()
  for (const { host, says, text, mutates, exit, durationMs } of ran) {
    const short = withScriptNamed(text, scripts)
    const key = `${says}\n${short}`
    const one = shown.get(key) ?? { says, text: short, mutates, ends: [] }
    shown.set(key, one)
    const same = one.ends.findIndex((end) => end.host === host && end.exit === exit)
    const before = one.ends[same]
    if (before === undefined) one.ends.push({ host, exit, durationMs, times: 1 })
    else
      one.ends[same] = {
        ...before,
        durationMs: Math.max(before.durationMs, durationMs),
        times: before.times + 1,
      }
  }
  return [...shown.values()]
}

/** Longer scripts are printed once and get a name. */
const scriptLengthMin = 120

/** Turns `sh -c 'long text' evha a b` into `sh -c "$SCRIPT_7" evha a b` and adds the text to `scripts`. */
export function withScriptNamed(text: string, scripts: string[]): string {
  const found = /^(.*?sh -c )('(?:[^']|'\\'')*')(.*)$/s.exec(text)
  const quoted = found?.[2] ?? ''
  if (found === null || quoted.length < scriptLengthMin) return text
  const script = quoted.slice(1, -1).replaceAll("'\\''", "'").trim()
  const known = scripts.indexOf(script)
  const number = known < 0 ? scripts.push(script) : known + 1
  return `${found[1]}"$SCRIPT_${number}"${found[3]}`
}
