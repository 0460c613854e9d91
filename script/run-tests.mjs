// Runs vitest and ends with the one line CI reads: `N passed, N failed, N skipped`.
// `run-tests.mjs ARGS --then ARGS` runs vitest twice, one after the other, and counts both; and so on.
// EVHA_TAGS chooses the tests by their tags, as vitest's --tagsFilter.
// A few tests that failed run once more, alone, and are named as flaky if they pass then. A test with the tag `safety` never does.
// EVHA_WRITE_DURATIONS=1 records how long the tests took.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { record } from './durations.mjs'

const shownEnd = 800
const slowestShown = 10
/** More failures than this have a cause of their own; a second run would only cost time. */
const retriesMax = 5
const retryMsMax = 5 * 60_000

const dir = mkdtempSync(join(tmpdir(), 'evha-test-'))
const vitest = join(import.meta.dirname, '..', 'node_modules', 'vitest', 'vitest.mjs')
const tags = process.env.EVHA_TAGS ?? ''
const groups = [[]]
for (const arg of process.argv.slice(2)) {
  if (arg === '--then') groups.push([])
  else groups.at(-1).push(arg)
}

const say = (text) => process.stdout.write(`${text}\n`)

/** The run's files, and its tests, each with its file. */
function run(group, k, options = {}) {
  const results = join(dir, `results-${k}.json`)
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${results}`]
  const chosen = tags === '' ? [] : [`--tagsFilter=${tags}`]
  const { status } = spawnSync(process.execPath, [vitest, 'run', ...reporters, ...chosen, ...group], {
    stdio: ['ignore', 'inherit', 'inherit'],
    ...options,
  })
  const files = filesIn(results).map((file) => ({ ...file, name: relative('.', file.name) }))
  const tests = files.flatMap(({ name, assertionResults }) =>
    assertionResults.map((one) => ({ ...one, file: name })),
  )
  return { files, tests, status }
}

function filesIn(results) {
  try {
    return JSON.parse(readFileSync(results, 'utf8')).testResults
  } catch {
    say('the test runner wrote no results')
    return []
  }
}

/** Both ends of what a test said, and of the account of its hosts, which begins with `---`. */
function whyOf(messages) {
  const lines = stripVTControlCharacters(messages.join('\n')).split('\n')
  const own = lines.filter((line) => !/^ +at .*(node_modules|node:internal)/.test(line)).join('\n')
  const at = own.indexOf('\n--- ')
  return at === -1 ? endsOf(own) : `${endsOf(own.slice(0, at))}${endsOf(own.slice(at))}`
}

const endsOf = (text) =>
  text.length <= 2 * shownEnd ? text : `${text.slice(0, shownEnd)}\n[…]\n${text.slice(-shownEnd)}`

/** The failed tests of a run; a file that does not load has none in it, and must not pass for that. */
function failedOf({ files, tests, status }) {
  const failed = tests.filter((one) => one.status === 'failed')
  for (const { name, status, message } of files)
    if (status === 'failed' && !failed.some(({ file }) => file === name))
      failed.push({ file: name, failureMessages: [message] })
  return failed.length === 0 && status !== 0
    ? [{ file: 'vitest', failureMessages: ['ended with an error, and no test failed'] }]
    : failed
}

const nameOf = ({ file, fullName }) => [file, fullName].filter(Boolean).join(': ')

/** A law that breaks once in two runs is broken. */
const holdsSafetyLaw = (test) => test.tags?.includes('safety') === true

/** Runs the tests that may run again once more, with nothing beside them. Returns those that pass then. */
function flakyOf(failed, group, k) {
  const again = failed.filter((one) => one.fullName && !holdsSafetyLaw(one))
  if (again.length === 0 || failed.length > retriesMax) return []
  const escaped = again.map(({ fullName }) => fullName.replace(/[^\p{L}\p{N} ]/gu, '\\$&'))
  const only = [...new Set(again.map(({ file }) => file)), '-t', `^(${escaped.join('|')})$`]
  say(`\n${again.length} failed; once more, alone`)
  const { tests } = run([...group, '--no-file-parallelism', ...only], `${k}-again`, { timeout: retryMsMax })
  const passed = tests.filter(({ status }) => status === 'passed').map(nameOf)
  return again.filter((one) => passed.includes(nameOf(one)))
}

/** False for a test that the tags leave to another run. */
function isChosen(test) {
  const shard = test.tags?.find((tag) => tag.startsWith('shard-'))
  return tags === '' || tags.split(' || ').includes(shard ?? '!shard-*')
}

const runs = groups.map((group, k) => {
  const one = run(group, k)
  const failed = failedOf(one)
  return { ...one, failed, flaky: flakyOf(failed, group, k) }
})
rmSync(dir, { recursive: true, force: true })
const [files, tests, failed, flaky] = ['files', 'tests', 'failed', 'flaky'].map((key) =>
  runs.flatMap((one) => one[key]),
)

if (process.env.EVHA_WRITE_DURATIONS === '1') record(files)

say('\nThe slowest files:')
const seconds = ({ startTime, endTime }) => Math.round((endTime - startTime) / 1_000)
for (const file of files.toSorted((a, b) => seconds(b) - seconds(a)).slice(0, slowestShown))
  say(`${String(seconds(file)).padStart(6)} s  ${file.name}`)

const notRun = tests.filter(({ status }) => status !== 'passed' && status !== 'failed')
const skipped = notRun.filter(isChosen)
for (const one of skipped) say(`skipped: ${nameOf(one)}`)
if (notRun.length > skipped.length) say(`${notRun.length - skipped.length} tests belong to other runs`)

// Once more where the eye is when all is over: of a long output, often the end alone is kept.
for (const one of failed) say(`\n${nameOf(one)}\n${whyOf(one.failureMessages)}`)
say('')
for (const one of failed) say(`${flaky.includes(one) ? 'flaky' : 'failed'}: ${nameOf(one)}`)
if (process.env.EVHA_REPEAT) say(process.env.EVHA_REPEAT)
const passed = tests.filter(({ status }) => status === 'passed').length + flaky.length
const broken = failed.length - flaky.length
say(`${passed} passed, ${broken} failed${skipped.length > 0 ? `, ${skipped.length} skipped` : ''}`)
process.exit(broken === 0 && passed > 0 ? 0 : 1)
