// evha must accept every command that a page or a help text names, and commands that need no host are run. commander
// itself parses them, with an action that does the work or skips it.
import { accessSync, constants, cpSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { CommanderError } from 'commander'
import { expect, test } from 'vitest'
import { everyCommand, treeOf } from '../src/cli/command-tree.ts'
import { buildProgram } from '../src/cli/program.ts'
import type { Result } from '../src/cli/result.ts'
import { sharedOf } from '../src/cli/shared-options.ts'
import { readJournal } from '../src/journal/read-journal.ts'
import { runFiles } from '../src/journal/runs.ts'
import { type Documented, documentedEverywhere, filesBelow, recipes, wordsOf } from './documented.ts'
import { scratch } from './journal/scratch.ts'
import { heldToSchema } from './json-held.ts'

const root = resolve(import.meta.dirname, '..')
const fixtures = join(import.meta.dirname, 'fixtures')
const tree = treeOf(buildProgram(() => async () => undefined))
const commands = everyCommand(tree)
const all = documentedEverywhere()
const onPages = all.filter(({ program }) => program === 'evha')
const inHelp: Documented[] = commands.flatMap(({ path, examples }) =>
  examples.map(([line]) => ({
    page: `evha ${path.join(' ')} --help`,
    program: 'evha',
    words: wordsOf(line.replace(/^.*?(?=evha )/, '')),
    whole: true,
  })),
)

/** Runs a command line in this process; null when `work` is false. */
async function typed(words: readonly string[], work: boolean): Promise<Result | null> {
  let result: Result | null = null
  const program = buildProgram((program) => async (act) => {
    if (work) result = await act(sharedOf(program, process.env))
  })
  await program.parseAsync([...words], { from: 'user' })
  return result
}

/** The words of a page's command, with a value for each placeholder. */
function filled(words: readonly string[]): string[] {
  const values: Readonly<Record<string, string>> = {
    MS: '10',
    SHELL: 'bash',
    STATE: 'gate.commit',
    SIZE: '40GiB',
  }
  return words
    .map((word) => word.replace(/^\[(.*)\]$/, '$1'))
    .map((word) => (word.includes('|') ? (word.split('|')[0] ?? '') : word))
    .map((word) => values[word] ?? word)
}

/** commander's codes for words that a sentence may leave out. */
const leftOut = [
  'commander.missingArgument',
  'commander.optionMissingArgument',
  'commander.missingMandatoryOptionValue',
  'commander.help',
]

const named = ({ page, words }: Documented) => `${page}: evha ${words.join(' ')}`

test('evha accepts every command of README, docs and help', async () => {
  expect(onPages.length).toBeGreaterThan(100)
  expect(inHelp.length).toBeGreaterThan(30)
  const wrong: string[] = []
  for (const one of [...onPages, ...inHelp]) {
    try {
      await typed(filled(one.words), false)
    } catch (thrown) {
      if (!(thrown instanceof CommanderError)) throw thrown
      if (!one.whole && leftOut.includes(thrown.code)) continue
      wrong.push(`${named(one)}: ${thrown.message}`)
    }
  }
  expect(wrong).toEqual([])
})

/** Commands that need neither a host nor a terminal. `prove` and commands that read stdin have their own tests. */
const here = ['runs', 'status', 'report', 'peer-id', 'timing', 'explain-log', 'graph', 'completion', 'man']
const doneHere = ({ words }: Documented) =>
  (here.includes(words[0] ?? '') || words.join(' ') === 'lab status') &&
  !words.includes('-') &&
  !words.includes('--watch')

test('every documented command that needs no host runs as it is written', async () => {
  const stateDir = scratch()
  const from = join(fixtures, 'journals', '0.1.0-machine-3', 'migrated')
  const { run } = readJournal(from).header
  cpSync(from, runFiles(stateDir, run).dir, { recursive: true })
  const file: Readonly<Record<string, string>> = {
    'peer-id': join(fixtures, 'evnode', 'homes', 'node-1', 'node_key.json'),
    'explain-log': join(fixtures, 'evnode', 'logs', 'raft-late-joiner-crash-loop.log'),
    report: join(stateDir, 'report.out'),
  }
  const seen = new Set<string>()
  for (const one of [...onPages, ...inHelp].filter(doneHere)) {
    const [command = ''] = one.words
    // A sentence that only names a command or an option does not show how to type it.
    const bare =
      one.words.length === 1 && ['peer-id', 'timing', 'explain-log', 'completion'].includes(command)
    if (bare || one.words.at(-1) === '--state-dir') continue
    const words = filled(one.words).map((word) => {
      if (word === 'RUN') return run
      return word === 'FILE' || /\.(html|log|json|md)$/.test(word) ? (file[command] ?? word) : word
    })
    const result = await typed([...words, '--state-dir', stateDir], true)
    expect(result?.exitCode, named(one)).toBe(0)
    expect(result?.text, named(one)).not.toBe('')
    heldToSchema([...words, '--json'], JSON.stringify(result?.json))
    seen.add(command)
  }
  expect([...seen].sort()).toEqual([...here, 'lab'].sort())
})

/** The functions with which tests type a command; its words are in the call itself. The last two start a lab. */
const typing =
  /\b(?:evha|recipe|start|(?<line>(?:today\.)?(?:expectExit|expectReport|run|type|migrates|goesAlone|guided))|(?<dry>asPlanned)|(?<labUp>onLab|withLab))\(/g

/** Each call of a test that types a command, with its arguments. */
function callsIn(source: string): string[] {
  return [...source.matchAll(typing)].map(({ index, groups }) => {
    let depth = 0
    let end = source.indexOf('(', index)
    do {
      if (source[end] === '(') depth++
      if (source[end] === ')') depth--
      end++
    } while (depth > 0 && end < source.length)
    // A day or a journey writes its command as one line.
    if (groups?.['line'] !== undefined) return source.slice(index, end).replace(/['`{(]/g, ' ')
    if (groups?.['dry'] !== undefined) return `${source.slice(index, end)} --dry-run --json`
    // The work on a lab contains calls of its own.
    if (groups?.['labUp'] === undefined) return source.slice(index, end)
    return `'lab' 'up' ${source.slice(index, end).replace(/=>[\s\S]*\}/, '')}`
  })
}

const testSources = ['journeys', 'site', 'embedded', 'hosts', 'cli', 'openssh', 'crash', 'sim/days']
  .flatMap((room) => filesBelow(join('test', room), '.ts'))
  .map((name) => readFileSync(join(root, name), 'utf8'))

test('a test takes each recipe of the manual word for word', () => {
  const takers = testSources.filter((source) => source.includes('recipe(')).join()
  expect(recipes().length).toBeGreaterThan(30)
  expect(recipes().filter((line) => !takers.includes(`'${line}'`))).toEqual([])
})

test('every other documented command is typed by a test on a lab, on hosts or in a day, with all its options in one call', () => {
  const calls = testSources.flatMap(callsIn)
  expect(calls.length).toBeGreaterThan(100)
  const wrong = [...onPages, ...inHelp]
    .filter((one) => !doneHere(one))
    .flatMap((one) => {
      const parts = one.words.filter((word) => /^(--?[a-z-]+|[a-z][a-z-]*)$/.test(word))
      const command = commands.find(
        ({ path }) => path.length > 0 && path.every((word, k) => parts[k] === word),
      )
      const quoted = [...(command?.path ?? []), ...parts.filter((word) => word.startsWith('--'))]
      const run = calls.some((call) =>
        quoted.every((word) => call.includes(`'${word}'`) || call.includes(` ${word}`)),
      )
      return run ? [] : [named(one)]
    })
  expect([...new Set(wrong)]).toEqual([])
})

test('every script that a page names exists, can be run, and accepts the word after it', () => {
  const scripts = all.filter(({ program }) => program.startsWith('script/'))
  expect(scripts.length).toBeGreaterThan(20)
  for (const { page, program, words } of scripts) {
    accessSync(join(root, program), constants.X_OK)
    const [word] = filled(words)
    if (word === undefined || !/^(--)?[a-z-]+$/.test(word)) continue
    const own = program === 'script/sim' ? 'test/sim/main.ts' : program
    expect(readFileSync(join(root, own), 'utf8'), `${page}: ${program} ${word}`).toContain(
      word.replace(/^--/, ''),
    )
  }
})
