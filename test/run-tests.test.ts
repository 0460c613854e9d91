// @module-tag safety
// The runner of CI, on a small project whose tests fail at their first run only.
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { scratch } from './journal/scratch.ts'
import { isExhaustive, sampleOf, someOf } from './rotation.ts'

const top = join(import.meta.dirname, '..')

const failsOnce = (name: string) => `import { appendFileSync, readFileSync } from 'node:fs'
test('${name}', () => {
  appendFileSync('${name}.runs', 'x')
  expect(readFileSync('${name}.runs', 'utf8')).not.toBe('x')
})`

function runOn(files: Readonly<Record<string, string>>, tags = '') {
  const cwd = scratch()
  const config =
    "export default { test: { globals: true, tags: [{ name: 'shard-1' }, { name: 'shard-12' }, { name: 'safety' }] } }"
  for (const [path, text] of Object.entries({ ...files, 'vitest.config.mjs': config })) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true })
    writeFileSync(join(cwd, path), text)
  }
  const env = { PATH: process.env['PATH'], EVHA_TAGS: tags, EVHA_REPEAT: 'Repeat it' }
  const { status, stdout } = spawnSync(process.execPath, [join(top, 'script', 'run-tests.mjs')], {
    cwd,
    env,
    encoding: 'utf8',
  })
  const runsOf = (name: string) => readFileSync(join(cwd, `${name}.runs`), 'utf8').length
  return { status, lines: stdout.trim().split('\n'), runsOf }
}

test('a test of a safety law runs once; another test runs again, and the closing lines name it as flaky', () => {
  const { status, lines, runsOf } = runOn({
    // In two parts, or vitest would take it for the tag of this file.
    'test/b.test.js': `// @module${'-tag'} safety\n${failsOnce('judged')}`,
    'test/c.test.js': failsOnce('plain'),
  })
  expect(['judged', 'plain'].map(runsOf)).toEqual([1, 2])
  expect(lines.slice(-4, -2).sort()).toEqual([
    'failed: test/b.test.js: judged',
    'flaky: test/c.test.js: plain',
  ])
  expect([status, ...lines.slice(-2)]).toEqual([1, 'Repeat it', '1 passed, 1 failed'])
})

test('a run takes the core and its shard, and names what it skipped and its slowest files', () => {
  const file = `test('core', () => {})
test('mine', { tags: 'shard-12' }, () => {})
test.skip('unable', { tags: 'shard-12' }, () => {})
test('other', { tags: 'shard-1' }, () => expect.unreachable())`
  const { status, lines } = runOn({ 'test/a.test.js': file }, '!shard-* || shard-12')
  expect(lines.join('\n')).toMatch(
    /The slowest files:\n +\d+ s {2}test\/a.test.js\nskipped: test\/a.test.js: unable\n1 tests belong to other runs/,
  )
  expect([status, lines.at(-1)]).toEqual([0, '2 passed, 0 failed, 1 skipped'])
})

test('each test that counts signatures or transactions says that it holds a safety law', () => {
  const counts = /signedTwice\(|goesOnAlone\(|unnoticed\(|from '[./]*days\.ts'|simulate\(/
  const files = readdirSync(join(top, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .map((path) => ({ path, text: readFileSync(join(top, 'test', path), 'utf8') }))
    .filter(({ text }) => counts.test(text))
  expect(files.length).toBeGreaterThan(50)
  expect(files.filter(({ text }) => !text.includes('-tag safety\n')).map(({ path }) => path)).toEqual([])
})

test('a run records its durations, and keeps those of the tests that it left to another run', () => {
  const cwd = scratch()
  mkdirSync(join(cwd, 'test'))
  writeFileSync(join(cwd, 'test/a.test.js'), '')
  const before = {
    'test/a.test.js': { elsewhere: 70, renamed: 30, long: 50 },
    'test/gone.test.js': { others: 5 },
  }
  writeFileSync(join(cwd, 'test/durations.json'), JSON.stringify(before))
  const ran = (title: string, duration: number) => ({ title, duration, status: 'passed' })
  const assertionResults = [
    { title: 'elsewhere', status: 'skipped' },
    ran('long', 20_400),
    ran('a', 900),
    ran('b', 900),
  ]
  const script = `(await import(process.argv[1])).record(${JSON.stringify([{ name: 'test/a.test.js', assertionResults }])})`
  spawnSync(process.execPath, ['--input-type=module', '-e', script, join(top, 'script', 'durations.mjs')], {
    cwd,
  })
  expect(JSON.parse(readFileSync(join(cwd, 'test/durations.json'), 'utf8'))).toEqual({
    'test/a.test.js': { elsewhere: 70, long: 20, others: 2 },
  })
})

test('commits choose every shard that a test can name, and no other', () => {
  const named = readFileSync(join(top, 'vitest.config.ts'), 'utf8').match(/const shards = (\d+)/)?.[1]
  expect(readFileSync(join(top, 'script', 'test'), 'utf8')).toContain(`\nshards=${named}\n`)
})

test.skipIf(isExhaustive)('rotations in a row take every item, and none twice', () => {
  const items = Array.from({ length: 10 }, (_, k) => k)
  const byNumber = (a: number, b: number) => a - b
  expect([7, 8, 9].flatMap((turn) => sampleOf(items, 3, turn)).sort(byNumber)).toEqual(items)
  expect(items.flatMap((turn) => someOf(items, 1, turn))).toEqual(items)
})
