import type { Command } from 'commander'
import { expect, onTestFinished, test } from 'vitest'
import { examplesOf } from '../../src/cli/help.ts'
import { buildProgram } from '../../src/cli/program.ts'

const below = (command: Command): Command[] => [command, ...command.commands.flatMap(below)]
const commands = below(buildProgram(() => async () => undefined))

function helpOf(command: Command): string {
  let text = ''
  command
    .configureOutput({
      writeOut: (part) => {
        text += part
      },
    })
    .outputHelp()
  return text
}

const helpNamed = (name: string) =>
  commands
    .filter((one) => one.name() === name)
    .map(helpOf)
    .join()

function terminalOf(columns: number): void {
  const before = { isTTY: process.stdout.isTTY, columns: process.stdout.columns }
  Object.assign(process.stdout, { isTTY: true, columns })
  onTestFinished(() => void Object.assign(process.stdout, before))
}

test.each([60, 80, 120])('every help fits %d columns, but for what is there to be copied', (columns) => {
  terminalOf(columns)
  const tooLong = commands.flatMap((command) =>
    helpOf(command)
      .split('\n')
      .filter((line) => line.length > columns && !line.startsWith('The manual: '))
      .filter((line) => !examplesOf(command).some(([typed]) => line === `  ${typed}`)),
  )
  expect(tooLong).toEqual([])
})

test('help uses a wide terminal', () => {
  terminalOf(140)
  expect(helpNamed('migrate')).toMatch(/--waive-rehearsal <name> .* the report keeps your name\n/)
})

test('a default is shown as one would type it', () => {
  terminalOf(140)
  expect(helpNamed('drill')).toContain('(default: 60s)')
})

test('no example approves the cutover without the commit', () => {
  const typed = commands.flatMap(examplesOf).map(([line]) => line)
  expect(typed.filter((line) => line.includes('cutover=') && !line.includes('commit='))).toEqual([])
})
