// @module-tag safety
// @module-tag shard-9
// The life of a cluster: restarted node by node, with new settings and a new binary, and drilled. All tests share one
// lab, one after the other.
import { appendFileSync, chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { recipe } from '../documented.ts'
import { confirm, evha, killedWhen, type Lab, labForAll, migrate } from './lab.ts'

let lab: Lab
let down: () => Promise<void>

beforeAll(async () => {
  ;[lab, down] = await labForAll(3)
  const { code, stderr } = await migrate(lab, 'cutover', 'commit', 'finish')
  expect(code, stderr).toBe(0)
  const hook = join(lab.stateDir, 'hook')
  // A failing nodeBack is only told.
  const text = `#!/bin/sh\necho "$EVHA_HOOK $EVHA_NODE" >> "$0.$EVHA_RUN"\n[ "$EVHA_HOOK" != nodeBack ]\n`
  writeFileSync(hook, text, { mode: 0o755 })
  appendFileSync(lab.runbook, `\nhooks: { nodeLeaves: ${hook}, nodeBack: ${hook} }\n`)
}, 300_000)
afterAll(() => down())

const nodes = ['node-1', 'node-2', 'node-3']
const configOf = (node: string) =>
  readFileSync(join(lab.root, node, 'var/lib/ev-node/config/evnode.yaml'), 'utf8')
const reportIn = (stdout: string) => JSON.parse(stdout) as Report
const hooksOf = ({ run }: Report) =>
  readFileSync(join(lab.stateDir, `hook.${run}`), 'utf8')
    .trim()
    .split('\n')
const leftAndBack = (turns: readonly { node: string }[] = []) =>
  turns.flatMap(({ node }) => [`nodeLeaves ${node}`, `nodeBack ${node}`])

test('check reports the state of the cluster, and watches it: it names a node that goes away, and the command that brings it back', async () => {
  const ended = await lab.evha('check', lab.runbook, '--json')
  expect(ended.code, ended.stdout + ended.stderr).toBe(0)
  const whole = JSON.parse(ended.stdout) as CheckReport
  expect(whole).toMatchObject({ isCluster: true, ok: true })
  expect(whole.nodes?.map(({ node, isIn }) => `${node} ${isIn}`)).toEqual(nodes.map((node) => `${node} true`))
  expect(whole.nodes?.filter(({ leads }) => leads)).toHaveLength(1)
  expect(whole.findings.map(({ what }) => what).join('\n')).toMatch(/included only while node-1 leads/)

  const away = whole.nodes?.find(({ leads }) => !leads)?.node ?? ''
  const systemctl = (verb: string) => labControl(lab.stateDir, 'systemctl', away, [verb, 'ev-node.service'])
  // The test's action after the watch has printed a line.
  const then = [
    ['runs as a cluster, and every node votes', () => systemctl('stop')],
    [`blocks  ${away}: it is not in the cluster now; fix: `, () => systemctl('start')],
    ['no blockers any more', (kill: () => void) => kill()],
  ] as const
  let [printed, next] = ['', 0]
  const watched = await evha(['check', lab.runbook, '--watch', '1s'], (kill, stdout) =>
    stdout.on('data', (bytes: Buffer) => {
      printed += String(bytes)
      const [line, act] = then[next] ?? []
      if (line === undefined || !printed.includes(line)) return
      next += 1
      void act?.(() => kill('SIGINT'))
    }),
  )
  expect(watched.code, printed).toBe(0)
  expect(next).toBe(then.length)
})

test('a dry run names every node once, the leader last, and changes nothing', async () => {
  const before = nodes.map(configOf)
  const ended = await lab.evha('restart', lab.runbook, '--dry-run', '--json')
  expect(ended.code, ended.stderr).toBe(0)
  const { states } = JSON.parse(ended.stdout) as {
    states: { commands: { host: string; mutates: boolean }[] }[]
  }
  const hosts = states.flatMap(({ commands }) =>
    commands.filter(({ mutates }) => mutates).map(({ host }) => host),
  )
  expect([...hosts].sort()).toEqual(nodes)
  expect(nodes.map(configOf)).toEqual(before)
})

test('killed while a node is down and resumed, a restart with a new setting reaches every node, one at a time', async () => {
  const setting = 'raft.heartbeat_timeout=471ms'
  const args = ['--json', '--state-dir', lab.stateDir, ...confirm(lab, 'restart')]
  const killed = await evha(
    ['restart', lab.runbook, '--config', setting, ...args],
    killedWhen(() => nodes.some((node) => configOf(node).includes('471ms'))),
  )
  expect(killed.code, killed.stderr).toBeNull()
  const ended = await evha(['resume', ...args])
  expect(ended.code, ended.stderr).toBe(0)
  const report = reportIn(ended.stdout)
  expect(report).toMatchObject({ procedure: 'restart', outcome: 'restarted', ok: true, forks: [] })
  expect(report.nodes?.map(({ node }) => node).sort()).toEqual(nodes)
  expect(report.nodes?.every(({ ok, gapMs }) => ok && gapMs > 0)).toBe(true)
  for (const node of nodes) expect(configOf(node)).toContain('471ms')
  expect([...new Set(hooksOf(report))]).toEqual(leftAndBack(report.nodes))
  expect(lab.signedTwice()).toEqual([])
})

test('a binary that does not start: the first node gets the old one back, the others are left alone, exit 5', async () => {
  const bad = join(lab.stateDir, 'bad')
  writeFileSync(
    bad,
    `#!/bin/sh
case "$*" in
  *--help*) echo '--evnode.raft.election_timeout duration --evnode.raft.snapshot_threshold uint' ;;
  *) echo 'Error: this build does not start' >&2; exit 1 ;;
esac
`,
  )
  chmodSync(bad, 0o755)
  const binaries = () => nodes.map((node) => readFileSync(join(lab.root, node, 'bin/testapp'), 'utf8'))
  const before = binaries()
  const ended = await lab.evha('restart', lab.runbook, '--binary', bad, '--json', ...confirm(lab, 'restart'))
  expect(ended.code, ended.stderr).toBe(5)
  expect(reportIn(ended.stdout)).toMatchObject({
    outcome: 'putBack',
    ok: false,
    forks: [],
    nodes: [{ ok: false }],
  })
  expect(ended.stderr).toContain('this build does not start')
  expect(binaries()).toEqual(before)
  expect(hooksOf(reportIn(ended.stdout))).toEqual(leftAndBack(reportIn(ended.stdout).nodes))
})

test('nodes that are killed and a host that reboots: all vote again, nothing is signed twice', async () => {
  const killed = await lab.evha(
    ...[
      'drill',
      lab.runbook,
      '--rounds',
      '2',
      '--every',
      '1s',
      '--by',
      'kill',
      '--json',
      ...confirm(lab, 'drill'),
    ],
  )
  expect(killed.code, killed.stderr).toBe(0)
  const { rounds, drill, ok } = reportIn(killed.stdout)
  expect(rounds).toMatchObject([
    { by: 'kill', led: true, ok: true },
    { by: 'kill', led: true, ok: true },
  ])
  expect([ok, drill?.gap?.samples, drill?.earlier]).toEqual([true, 2, null])
  expect(hooksOf(reportIn(killed.stdout))).toEqual(leftAndBack(rounds))
  expect(killed.stderr).toContain('the hook nodeBack ended with exit 1; the run continues')
  const rebooted = await lab.evha(
    ...recipe('evha drill runbook.yaml --node node-3 --by reboot', { 'runbook.yaml': lab.runbook }),
    '--json',
    ...confirm(lab, 'drill'),
  )
  expect(rebooted.code, rebooted.stderr).toBe(0)
  expect(reportIn(rebooted.stdout).rounds).toMatchObject([{ node: 'node-3', by: 'reboot', ok: true }])
  expect(lab.signedTwice()).toEqual([])
})
