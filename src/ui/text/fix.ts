import type { DoneFix, PlannedFix } from '../../operate/check/fix.ts'
import type { Row } from '../columns.ts'
import { twoColumns, wrap } from '../columns.ts'
import { counted } from '../figures.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

/** Equal changes once, with all their hosts. */
function merged<T extends PlannedFix>(all: readonly T[], words: (one: T) => string[]): Row[] {
  const hosts = new Map<string, string[]>()
  for (const one of all) {
    const key = words(one).map(printable).join('\n')
    hosts.set(key, [...(hosts.get(key) ?? []), printable(one.host)])
  }
  return [...hosts].map(([key, names]) => [names.join(', '), key])
}

/** The changes that `check --fix` plans, for the question. `--json` has the commands that are too long for a screen. */
export function plannedFixLines(
  planned: readonly PlannedFix[],
  palette: Palette = plain,
  width = Number.POSITIVE_INFINITY,
): string[] {
  const rows = merged(planned, ({ what, commands, undo }) => [
    what,
    ...commands.filter((command) => !command.includes('\n')),
    `undo with: ${undo}`,
  ])
  return [
    ...wrap(
      `evha can fix ${counted(planned.length, 'problem')}; each change can be undone, and none touches a running node:`,
      width,
    ),
    ...rows.flatMap(([hosts, text], k) => [
      ...(rows[k - 1]?.[0] === hosts ? [] : [palette.strong(hosts)]),
      ...text.split('\n').flatMap((line) => wrap(line, width - 2).map((part) => `  ${part}`)),
    ]),
  ]
}

/** The results of these changes. */
export function doneFixLines(
  done: readonly DoneFix[],
  palette: Palette = plain,
  width = Number.POSITIVE_INFINITY,
): string[] {
  const failures = done.filter(({ failed }) => failed !== null)
  return [
    palette.good(`fixed ${done.length - failures.length} of ${done.length}`),
    ...merged(failures, ({ what, failed }) => [`${what}: ${failed}`]).flatMap(([hosts, text]) =>
      twoColumns([['not fixed', `${hosts}: ${text}`]], width, '', palette.bad),
    ),
  ]
}
