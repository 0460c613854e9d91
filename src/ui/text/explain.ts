import type { Explanation } from '../../run/report/explain.ts'
import { type Row, twoColumns, wrap } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'
import { putAwaySentences, stateSentence } from './outcome.ts'

/** The state of a run: what runs, what happens if a machine is lost now, and the possible commands. */
export function explainText(told: Explanation, palette: Palette = plain, width = 80): string {
  const chain = told.chain === null ? '' : `${told.chain}, `
  const rows = (all: readonly Row[]) => twoColumns(all, width, '  ', palette.dim)
  const lines = [
    ...wrap(printable(`${chain}${stateSentence(told.state, told.says)}.`), width).map((line) =>
      palette.strong(line),
    ),
    ...putAwaySentences(told.putAway).flatMap((one) => wrap(printable(one), width)),
    '',
    ...rows([
      ['running now', told.runningNow],
      ['can be undone', canBeUndone(told)],
    ]),
    '',
    'If one of these machines fails right now:',
    ...rows([
      ['workstation', told.ifLost.workstation],
      [told.source, told.ifLost.source],
      ['another host', told.ifLost.anotherHost],
    ]),
  ]
  if (told.choices.length > 0) lines.push('', 'You can type:')
  for (const { command, does, irreversible } of told.choices) {
    lines.push(`  ${palette.strong(command)}`)
    const undone = irreversible === null ? '' : ` Once you approve, ${irreversible}.`
    lines.push(...wrap(`${does}.${undone}`, width - 4).map((line) => `    ${line}`))
  }
  return `${lines.join('\n')}\n`
}

function canBeUndone({ reversible, choices }: Explanation): string {
  if (reversible) return 'yes, all of it'
  const rollback = choices.some(({ command }) => command.startsWith('evha rollback'))
  return rollback ? 'no: you can only go forward, or roll back with `evha rollback`' : 'no'
}
