// The runner of CI, on a small project whose tests fail at their first run only.
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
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
    "export default { test: { globals: true, tags: [{ name: 'shard-1' }, { name: 'shard-12' }] } }"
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
    'test/sim/a.test.js': failsOnce('simulated'),
    'test/b.test.js': `${failsOnce('judged')}\nconst signedTwice = []`,
    'test/d.test.js': `${failsOnce('counted')}\nconst unnoticed = true`,
    'test/c.test.js': failsOnce('plain'),
  })
  expect(['simulated', 'judged', 'counted', 'plain'].map(runsOf)).toEqual([1, 1, 1, 2])
  expect(lines.slice(-6, -2).sort()).toEqual([
    'failed: test/b.test.js: judged',
    'failed: test/d.test.js: counted',
    'failed: test/sim/a.test.js: simulated',
    'flaky: test/c.test.js: plain',
  ])
  expect([status, ...lines.slice(-2)]).toEqual([1, 'Repeat it', '1 passed, 3 failed'])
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
