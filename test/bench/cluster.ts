// Measures the life of a cluster: `script/bench cluster`. A new chain on five hosts, then one that grows, loses disks
// and shrinks.

import type { Report } from '../../src/run/api.ts'
import { type Hosts, withHosts } from '../hosts/hosts.ts'
import { confirm, realNode, runOnHost } from '../site/site.ts'
import { withSomeNodes } from '../some-nodes.ts'

const evhaMs = 400_000
const home = '/var/lib/ev-node'

async function took(hosts: Hosts, verb: string, ...args: readonly string[]): Promise<Report> {
  const ended = await hosts.evha(verb, ...args, '--json')
  if (ended.code !== 0) throw new Error(ended.stderr)
  return JSON.parse(ended.stdout) as Report
}

const seconds = (ms: number) => (ms / 1_000).toFixed(1)
const totalMs = ({ startedAt, endedAt }: Report) => Date.parse(endedAt ?? '') - Date.parse(startedAt)

function row(
  what: string,
  report: Report,
  gap = report.gapMs === null ? 'none' : seconds(report.gapMs),
): void {
  const { nodesVoting, nodesTotal, forks } = report
  process.stdout.write(
    `| ${what} | ${seconds(totalMs(report))} | ${gap} | ${nodesVoting} of ${nodesTotal} | ${forks.length} |\n`,
  )
}

process.stdout.write(
  `${realNode ? 'real node' : 'stand-in'}, blocks of 1 s, ${new Date().toISOString().slice(0, 10)}\n\n` +
    '| what | whole command, s | without a block, s | voting | forks |\n|---|---|---|---|---|\n',
)
await withHosts(
  5,
  async (hosts) => {
    const report = await took(hosts, 'bootstrap', hosts.runbook, ...confirm(hosts, 'bootstrap'))
    const first = await hosts.on(
      'node-1',
      "journalctl -u ev-node.service -o short-unix | grep -m 1 -E 'produced block|syncing block'",
    )
    const begun = report.steps.find(({ state }) => state === 'chain.start')
    const firstMs = Number.parseFloat(first.stdout) * 1_000 - Date.parse(begun?.startedAt ?? '')
    row(`a new chain on 5 hosts; first block ${seconds(firstMs)} s after the approval`, report, '–')
  },
  { bare: true, evhaMs },
)
await withHosts(
  5,
  async (hosts) => {
    const gates = confirm(hosts, 'cutover', 'commit', 'finish')
    await took(hosts, 'migrate', withSomeNodes(hosts.runbook, 'node-1', 'node-2', 'node-3'), ...gates)
    const replace = confirm(hosts, 'replace')
    row('3 members become 5', await took(hosts, 'replace', hosts.runbook, ...replace))
    const repair = confirm(hosts, 'repair')
    await runOnHost(hosts, 'node-3', `systemctl stop ev-node.service; rm -rf ${home}/*`)
    row('a member that has lost its disk', await took(hosts, 'repair', hosts.runbook, 'node-3', ...repair))
    for (const host of ['node-2', 'node-5'])
      await runOnHost(hosts, host, 'systemctl disable --now ev-node.service')
    const fewer = withSomeNodes(hosts.runbook, 'node-1', 'node-3', 'node-4')
    row('5 members become 3', await took(hosts, 'replace', fewer, ...replace))
  },
  { evhaMs },
)
