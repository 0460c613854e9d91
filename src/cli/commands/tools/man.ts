import type { Command } from 'commander'
import { evhaVersion } from '../../../run/version.ts'
import { type CommandShape, everyCommand, type OptionShape, treeOf } from '../../command-tree.ts'
import { exitCodes } from '../../exit-codes.ts'
import { explain, terms } from '../../help.ts'
import { jsonOf } from '../../json/schema.ts'
import type { Act } from '../../result.ts'

/** `evha man` */
export function addMan(program: Command, act: Act): void {
  explain(program.command('man'), 'print the man page', [
    ['evha man | man -l -', 'read it'],
    ['evha man > /usr/local/share/man/man1/evha.1', 'install it'],
  ]).action(() =>
    act(() => {
      const page = manPage(treeOf(program))
      return { exitCode: 0, json: jsonOf('man', { page }), text: page }
    }),
  )
}

/** The manual page of the whole command tree. */
export function manPage(tree: CommandShape): string {
  const [, ...commands] = everyCommand(tree)
  return [
    // Without a date, because each version makes the page again and names itself in it.
    `.TH EVHA 1 "" "evha ${roff(evhaVersion)}" "evha manual"`,
    '.SH NAME',
    `evha \\- ${roff(tree.summary)}`,
    '.SH SYNOPSIS',
    '.B evha',
    '.I command',
    '[options]',
    '.SH DESCRIPTION',
    'evha turns the single sequencer of an ev\\-node chain into a Raft cluster, in which another node takes over when the leader fails.',
    'It then monitors, upgrades and repairs that cluster. It runs on your workstation, and works on the hosts over SSH.',
    '.PP',
    roff(terms),
    '.PP',
    'At a terminal evha asks for your approval at each gate. Without a terminal it stops there, and prints the command that continues the run.',
    'Results go to standard output. Progress and questions go to standard error.',
    ...examples(tree),
    '.SH COMMANDS',
    ...commands.filter((command) => command.commands.length === 0).flatMap(section),
    '.SH OPTIONS',
    'Every command accepts these options.',
    ...tree.options.flatMap(optionLines),
    '.SH EXIT STATUS',
    ...Object.entries(exitCodes).flatMap(([code, meaning]) => ['.TP', `.B ${code}`, roff(meaning)]),
    '.SH ENVIRONMENT',
    ...Object.entries(environment).flatMap(([name, meaning]) => ['.TP', `.B ${name}`, roff(meaning)]),
    '.SH FILES',
    '.TP',
    `.I ${roff('~/.local/state/evha')}`,
    'The state directory. It holds the journal, log and runbook of each run, and the lab.',
    '.TP',
    '.I docs',
    'The full manual, to which messages refer. It lies beside the README that the last line of evha \\-\\-help names. docs/findings.md explains every finding of evha check.',
    '',
  ].join('\n')
}

const environment = {
  XDG_STATE_HOME:
    'if set, the state directory is evha below this directory, unless --state-dir names another',
  NO_COLOR: 'if set and not empty, evha prints without colour',
  FORCE_COLOR: 'if set, evha prints in colour even when the output is not a terminal',
  CI: 'if set and not empty, evha asks no questions',
} as const

function section(command: CommandShape): string[] {
  const words = command.arguments.map(({ name, required }) => {
    const word = name.toUpperCase()
    return ` \\fI${roff(required ? word : `[${word}]`)}\\fR`
  })
  return [
    `.SS "evha ${roff(command.path.join(' '))}${words.join('')}"`,
    roff(`${command.summary}.`),
    ...command.arguments.flatMap(({ name, summary }) => [
      '.TP',
      `.I ${roff(name.toUpperCase())}`,
      roff(summary),
    ]),
    ...command.options.filter(({ long }) => long !== '--help').flatMap(optionLines),
    ...examples(command),
  ]
}

function optionLines({ short, long, summary, value }: OptionShape): string[] {
  const names = [...(short === null ? [] : [short]), long].map((name) => `\\fB${roff(name)}\\fR`).join(', ')
  return ['.TP', value === null ? names : `${names} \\fI${roff(value.name)}\\fR`, roff(summary)]
}

function examples({ examples: all }: CommandShape): string[] {
  if (all.length === 0) return []
  const lines = all.map(([line, what]) => roff(what === '' ? line : `${line}    # ${what}`))
  return ['.PP', 'Examples:', '.PP', '.nf', '.RS', ...lines, '.RE', '.fi']
}

/** Text that roff prints literally, without escapes and requests. */
function roff(text: string): string {
  const plain = text.replaceAll('\\', '\\e').replaceAll('-', '\\-').replaceAll("'", '\\(aq')
  return /^[.']/.test(plain) ? `\\&${plain}` : plain
}
