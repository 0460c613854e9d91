import type { DoneFix, PlannedFix } from '../../run/check/fix.ts'
import { counted } from '../figures.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

/** The changes that `check --fix` plans, by host, for the question. */
export function plannedFixLines(planned: readonly PlannedFix[], palette: Palette = plain): string[] {
  return [
    `evha can fix ${counted(planned.length, 'problem')}; each change can be undone, and none touches a running node:`,
    ...planned.flatMap(({ host, what, commands, undo }) => [
      `  ${palette.strong(printable(host))}  ${printable(what)}`,
      ...commands.map((command) => `  ${' '.repeat(host.length)}  ${printable(briefly(command))}`),
      `  ${' '.repeat(host.length)}  ${palette.dim(`undo with: ${printable(undo)}`)}`,
    ]),
  ]
}

/** A shell program would push the other changes off the screen. */
function briefly(command: string): string {
  const lines = command.split('\n').length
  return lines === 1
    ? command
    : `a shell program of ${lines} lines; \`--fix --json\` without \`--yes\` prints it`
}

/** The results of these changes. */
export function doneFixLines(done: readonly DoneFix[], palette: Palette = plain): string[] {
  return done.map(({ host, what, failed }) =>
    failed === null
      ? `${palette.good('fixed')}  ${printable(host)}: ${printable(what)}`
      : `${palette.bad('not fixed')}  ${printable(host)}: ${printable(what)}: ${printable(failed)}`,
  )
}
