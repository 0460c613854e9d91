// @module-tag safety
// A single sequencer gets a new version. All tests share one lab, one after the other.
import {
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { type Build, buildText } from '../builds.ts'
import { confirm, type Lab, labForAll } from './lab.ts'

let lab: Lab
let down: () => Promise<void>
const nodes = ['node-1', 'node-2', 'node-3']
const binaryOf = (node: string) => join(lab.root, node, 'bin/testapp')
const textOf = (build: Build) => buildText(build, '"${0%/*}/usual"')
const binaries = () => nodes.map((node) => readFileSync(binaryOf(node), 'utf8'))
const all = (build: Build) => nodes.map(() => textOf(build))
const invocation = async () =>
  (await lab.on('node-1', 'systemctl show ev-node.service --property=InvocationID')).stdout
const leftovers = () =>
  readdirSync(lab.root, { recursive: true, encoding: 'utf8' }).filter((path) =>
    /(evha-(new|trial|snapshot)$|\/etc\/.*evha-upgrade)/.test(path),
  )

function upgrade(build: Build, ...more: string[]) {
  const file = join(lab.stateDir, build)
  writeFileSync(file, textOf(build))
  return lab.evha('restart', lab.runbook, '--binary', file, ...more)
}

beforeAll(async () => {
  ;[lab, down] = await labForAll(3)
  for (const node of nodes) {
    renameSync(binaryOf(node), join(lab.root, node, 'bin/usual'))
    writeFileSync(binaryOf(node), textOf('old'), { mode: 0o755 })
  }
}, 300_000)
afterAll(() => down())

test('check prints the command; a dry run and wrong options change nothing', async () => {
  const { findings } = JSON.parse((await lab.evha('check', lab.runbook, '--json')).stdout) as CheckReport
  expect(findings.filter(({ level }) => level === 'blocks').map(({ cure }) => cure)).toEqual([
    `get ev-node v1.2.3 or later; evha restart ${lab.runbook} --binary FILE --state-dir ${lab.stateDir}`,
  ])
  const dry = await upgrade('good', '--dry-run')
  expect(dry.stdout, dry.stderr).toContain('restart node-1 with the new version')
  expect((await upgrade('good', '--reboot')).stderr).toContain('takes only --binary')
  expect((await upgrade('old')).stderr).toMatch(/has the content of \S+ already/)
  expect([binaries(), leftovers()]).toEqual([all('old'), []])
})

test.each([
  ['lacksFlag', /refuses the flags of ev-node.service: .*unknown flag/],
  ['blind', /the new version cannot read a copy of the store: it finds block 0/],
  ['converts', /the old version, after the new one, cannot read/],
] as const)('the trial refuses a build that %s, while the sequencer runs', async (build, says) => {
  const before = await invocation()
  const ended = await upgrade(build, '--json', ...confirm(lab, 'restart'))
  expect((await lab.evha('abort')).code).toBe(5)
  expect(ended.code, ended.stderr).toBe(3)
  expect((JSON.parse(ended.stdout) as Report).failure?.message).toMatch(says)
  expect([await invocation(), binaries(), leftovers()]).toEqual([before, all('old'), []])
})

test('the gate names another unit with the same binary, and a build that changed after the trial does not start', async () => {
  const other = `[Service]\nExecStart=${binaryOf('node-2')} start --home /srv/testnet\n`
  const unit = join(lab.root, 'node-2/etc/systemd/system/testnet.service')
  writeFileSync(unit, other)
  const before = await invocation()
  const waiting = await upgrade('good')
  rmSync(unit)
  expect(waiting.code, waiting.stderr).toBe(4)
  expect(waiting.stderr).toContain('testnet.service runs the same file')
  copyFileSync(join(lab.stateDir, 'blind'), `${binaryOf('node-1')}.evha-new`)
  expect((await lab.evha('resume', ...confirm(lab, 'restart'))).stderr).toContain(
    'has changed since the trial',
  )
  expect((await lab.evha('abort')).code).toBe(5)
  expect([await invocation(), binaries(), leftovers()]).toEqual([before, all('old'), []])
})

test('a build that does not start is replaced by the old one, exit 5', async () => {
  const ended = await upgrade('crashes', '--json', ...confirm(lab, 'restart'))
  expect(ended.code, ended.stderr).toBe(5)
  const report = JSON.parse(ended.stdout) as Report
  expect(report).toMatchObject({
    outcome: 'putBack',
    ok: false,
    hashContinuity: true,
    producing: { by: 'single' },
  })
  expect(report.failure?.message).toContain('this build does not start')
  expect([binaries(), leftovers()]).toEqual([all('old'), []])
})

test('a good build reaches the sequencer and its future members, and check passes', async () => {
  const before = await invocation()
  const ended = await upgrade('good', '--json', ...confirm(lab, 'restart'))
  expect(ended.code, ended.stderr).toBe(0)
  expect(JSON.parse(ended.stdout)).toMatchObject({
    procedure: 'upgrade',
    notes: [expect.stringContaining('full nodes')],
    outcome: 'restarted',
    hashContinuity: true,
  })
  expect(await invocation()).not.toBe(before)
  expect([binaries(), leftovers(), lab.signedTwice()]).toEqual([all('good'), [], []])
  expect(existsSync(`${binaryOf('node-1')}.evha-old`)).toBe(true)
  const checked = await lab.evha('check', lab.runbook)
  expect(checked.code, checked.stdout).toBe(0)
})
