import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../free-ports.ts'
import { built, evha } from './built.ts'
import { runbookOn } from './runbook.ts'

// The real binary, as an operator types it, in all cases that end before a host is reached.
const dir = mkdtempSync(join(tmpdir(), 'evha-cli-'))
const stateDir = join(dir, 'state')
const runbook = join(dir, 'runbook.yaml')
const nodeKey = join(import.meta.dirname, '../fixtures/evnode/homes/node-1/node_key.json')

beforeAll(async () => {
  await built()
  writeFileSync(runbook, runbookOn(await freePort(), dir))
  // A known_hosts file without hosts. The port is closed, so no key is ever checked.
  writeFileSync(join(dir, 'known_hosts'), '')
  writeFileSync(join(dir, 'operator_key'), '', { mode: 0o600 })
}, 120_000)
afterAll(() => rmSync(dir, { recursive: true, force: true }))

test.each([
  ['a mistyped command', ['migrat', 'x'], "unknown command 'migrat'", 'did you mean migrate?'],
  ['upgrade', ['upgrade', 'x'], "unknown command 'upgrade'", 'evha restart RUNBOOK --binary FILE'],
  ['finish', ['finish'], "unknown command 'finish'", 'evha resume'],
  ['version', ['version'], "unknown command 'version'", 'evha --version'],
  [
    'the runbook of a chain without runs',
    ['status', runbook],
    'there is no run of lab-chain',
    'evha check RUNBOOK',
  ],
  ['a mistyped option', ['status', '--jsn'], "unknown option '--jsn'", 'did you mean --json?'],
  [
    'no runbook',
    ['migrate'],
    "missing required argument 'runbook'",
    'evha migrate runbook.yaml --rehearsal DIGEST; `evha migrate --help`',
  ],
  ['two runbooks', ['migrate', 'a', 'b'], 'too many arguments', '`evha migrate --help`'],
  [
    'a runbook that is not there',
    ['migrate', 'nope.yaml'],
    'nope.yaml cannot be read',
    'give the path of a runbook',
  ],
  ['a confirm without =', ['resume', '--confirm', 'cutover'], 'has no =', '--confirm GATE=CHAIN_ID'],
  [
    'an unknown gate',
    ['resume', '--confirm', 'cutovr=x'],
    'did you mean cutover?',
    '--confirm GATE=CHAIN_ID',
  ],
  ['a confirm of no chain', ['resume', '--confirm', 'commit='], 'names no chain', '--confirm GATE=CHAIN_ID'],
  [
    'four nodes',
    ['lab', 'up', '--nodes', '4'],
    'Allowed choices are 3, 5, 7',
    'evha lab up --nodes 3; `evha lab up --help`',
  ],
  ['no run', ['status'], 'there is no run in', 'evha migrate RUNBOOK'],
  ['no run to go on with', ['resume'], 'there is no run in', 'evha migrate RUNBOOK'],
  ['what is no run id', ['report', '../../etc'], 'is not the id of a run', 'a run id looks like'],
  ['what is no key file', ['peer-id', '/etc/hostname'], '/etc/hostname: not JSON', 'look at /etc/hostname'],
  ['no key file', ['peer-id', 'nope/node_key.json'], 'there is no such file', 'config/node_key.json'],
])('%s is a usage error', async (_name, args, message, cure) => {
  const ended = await evha([...args, '--state-dir', stateDir])
  expect(ended).toMatchObject({ exitCode: 2, stdout: '' })
  const [first, second, third] = ended.stderr.split('\n')
  expect(first).toContain(message)
  expect(second).toBe('  changed: nothing')
  expect(third).toContain(cure)
  expect(ended.stderr).not.toMatch(/^\s+at /m)
})

test.each([
  ['an unknown option', ['status', '--jsn', '--json']],
  ['a runbook that is not there', ['check', 'nope.yaml', '--json']],
  ['no command', ['--json']],
  ['an unknown gate', ['--json', 'migrate', 'nope.yaml', '--confirm', 'x=y']],
])('with --json, %s is one object on stdout', async (_name, args) => {
  const ended = await evha(args)
  expect(ended.exitCode).toBe(2)
  expect(JSON.parse(ended.stdout)).toMatchObject({
    error: { kind: 'usage', changedAnything: 'no', retryable: false },
  })
})

test('without a lab in this state directory `lab down` says so', async () => {
  const ended = await evha(['lab', 'down', '--state-dir', stateDir])
  expect(ended).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(`no lab runs in ${stateDir}`) })
})

test('peer-id prints only the id', async () => {
  const id = '12D3KooWNopb21uSZmz5vwL3Dw1XScL1cCwdqHrycvDixYgABoLs'
  expect(await evha(['peer-id', nodeKey])).toEqual({ exitCode: 0, stdout: `${id}\n`, stderr: '' })
  expect(JSON.parse((await evha(['peer-id', nodeKey, '--json'])).stdout)).toEqual({ version: 1, peerId: id })
})

test('--version, the journal of a run and its report have the version of package.json, and the commit of a build', async () => {
  const released = JSON.parse(readFileSync(join(import.meta.dirname, '../../package.json'), 'utf8')).version
  const version = (await evha(['--version'])).stdout.trimEnd()
  expect(version.replace(/\+[0-9a-f]{7,}$/, '')).toBe(released)
  const own = join(dir, 'versions')
  const { run, evhaVersion } = JSON.parse(
    (await evha(['migrate', runbook, '--state-dir', own, '--json'])).stdout,
  )
  expect(evhaVersion).toBe(version)
  const [header = ''] = readFileSync(join(own, 'runs', run, 'journal.jsonl'), 'utf8').split('\n')
  expect(JSON.parse(header)).toMatchObject({ evhaVersion: version, by: expect.stringMatching(/.@./) })
  expect((await evha(['report', '--state-dir', own])).stdout).toContain(`\n- evha: ${version}\n`)
})

test('all mistakes of a runbook are reported at once, also as JSON', async () => {
  const wrong = join(dir, 'wrong.yaml')
  writeFileSync(wrong, `${readFileSync(runbook, 'utf8').replace('chain:', 'Chain:')}\nstagign: true\n`)
  const { exitCode, stderr } = await evha(['check', wrong])
  expect(exitCode).toBe(2)
  expect(stderr).toMatch(
    /^evha: .*: unknown key `Chain` .*\n {2}changed: nothing\n {2}next: write `chain`.*\n {2}also wrong:\n {4}.*`stagign`.*write `staging`/,
  )
  const { error } = JSON.parse((await evha(['check', wrong, '--json'])).stdout)
  expect(error).toMatchObject({ kind: 'usage', also: [expect.stringContaining('`stagign`')] })
})

test('help shows examples first and the exit codes last', async () => {
  const { exitCode, stdout, stderr } = await evha(['migrate', '--help'])
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' })
  expect(stdout).toMatch(/^evha migrate: .*\n\nExamples:\n {2}evha migrate runbook\.yaml/)
  for (const option of ['--json', '--no-color', '--state-dir', '--no-input', '--yes', '--confirm', '-v'])
    expect(stdout).toContain(option)
  expect(stdout.trimEnd()).toMatch(/143 {2}terminated.*$/)
})

test('without a command evha prints its help, and does nothing', async () => {
  const { exitCode, stdout, stderr } = await evha([])
  expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' })
  expect(stderr).toBe((await evha(['--help'])).stdout)
})

test('the overview is in groups, and fits 80 columns', async () => {
  const lines = (await evha(['--help'])).stdout.trimEnd().split('\n')
  expect(lines.filter((line) => line.endsWith(':'))).toEqual([
    'Migrate:',
    'Operate a cluster:',
    'Runs:',
    'Tools:',
  ])
  expect(lines.filter((line) => line.length > 80 && !line.startsWith('The manual: '))).toEqual([])
})

test('the end of its id names a run; its runbook does so only for a command that changes nothing', async () => {
  const own = ['--state-dir', join(dir, 'names'), '--json']
  const said = async (...args: string[]) => JSON.parse((await evha([...args, ...own])).stdout)
  const { run } = await said('migrate', runbook)
  expect(await said('status', run.slice(-4))).toMatchObject({ run })
  expect(await said('status', runbook)).toMatchObject({ run })
  expect(await said('status', run.slice(-3))).toMatchObject({ error: { kind: 'usage' } })
  expect((await said('abort', runbook)).error.hint).toContain(`evha abort ${run} --state-dir`)
  const runs = join(dir, 'names', 'runs')
  cpSync(join(runs, run), join(runs, `other-${run}`), { recursive: true })
  expect((await said('abort', run.slice(-4))).error.message).toBe(`2 runs end with ${run.slice(-4)}`)
  expect(await said('status', run)).toMatchObject({ run })
})

test('unreachable hosts block the check, with nothing changed', async () => {
  const text = await evha(['check', runbook, '--state-dir', stateDir])
  expect(text.exitCode).toBe(3)
  expect(text.stdout).toContain(
    'the state of lab-chain is not known: evha cannot log in to any host; 3 problems to fix',
  )
  const json = await evha(['check', runbook, '--state-dir', stateDir, '--json'])
  expect(json.exitCode).toBe(3)
  expect(JSON.parse(json.stdout)).toMatchObject({ chain: 'lab-chain', ok: false, state: 'unknown' })
  expect(readdirSync(dir)).not.toContain('state')
})

test('a --confirm for another chain is refused before anything is begun', async () => {
  const ended = await evha(['migrate', runbook, '--state-dir', stateDir, '--confirm', 'cutover=other-chain'])
  expect(ended.exitCode).toBe(2)
  expect(ended.stderr).toContain('other-chain')
  expect(readdirSync(dir)).not.toContain('state')
})

test('a migrate without a reachable host ends with 3, a report, and the next command; --yes is not an approval', async () => {
  const own = join(dir, "state of 'mine'")
  const ended = await evha(['migrate', runbook, '--state-dir', own, '--yes', '--json'], { stdin: 'y\n' })
  expect(ended.exitCode).toBe(3)
  const report = JSON.parse(ended.stdout)
  expect(report).toMatchObject({ chain: 'lab-chain', outcome: 'failed', state: 'check', nodesTotal: 3 })
  expect(ended.stderr).toContain('--yes does not approve gates')
  expect(ended.stderr).toContain(`journal and log: ${join(own, 'runs', report.run)}`)
  expect(ended.stderr).toContain(`log: ${join(own, 'runs', report.run, 'evha.log')}`)
  // The state directory has a space and quotes in its name, and a shell must be able to read the printed command.
  expect(ended.stderr).toContain(`--state-dir '${own.replaceAll("'", `'\\''`)}'`)
  expect(ended.stderr.trimEnd().split('\n').at(-1)).toBe(`  ${report.next}`)
  const status = JSON.parse((await evha(['status', '--state-dir', own, '--json'])).stdout)
  expect(status).toMatchObject({ run: report.run, state: 'check', running: false })
  const markdown = await evha(['report', '--state-dir', own])
  expect(markdown.stdout).toMatch(/^# lab-chain: failed\n/)
  const page = join(own, 'report.html')
  // Twice, because an older page is overwritten.
  for (let times = 0; times < 2; times++)
    expect(await evha(['report', '--state-dir', own, '--html', page])).toEqual({
      exitCode: 0,
      stdout: `${page}\n`,
      stderr: '',
    })
  expect(readFileSync(page, 'utf8')).toContain('This run is not finished.')
  expect(statSync(page).mode & 0o777).toBe(0o600)
  const foreign = await evha(['report', '--state-dir', own, '--html', runbook])
  expect(foreign).toMatchObject({ exitCode: 2, stdout: '' })
  expect(foreign.stderr).toContain(`${runbook} exists, but evha did not write it`)
})

test('a closed output does not end a run early', async () => {
  const own = join(dir, 'unread')
  const ended = await evha(['migrate', runbook, '--state-dir', own], { unread: true })
  expect(ended.exitCode).toBe(3)
  const report = JSON.parse((await evha(['report', '--state-dir', own, '--json'])).stdout)
  expect(report.endedAt).not.toBeNull()
})
