// @module-tag safety
// The life of a cluster on five machines: restarted node by node, then drilled in each way.
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { strikes } from '../../src/steps/drill/facts.ts'
import { summaryText } from '../../src/ui/summary.ts'
import { recipe } from '../documented.ts'
import { isExhaustive } from '../rotation.ts'
import { oneChain } from './blocks.ts'
import { confirm, type Hosts, migrate, signedTwice, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

const minuteMs = 60_000
const count = isExhaustive ? 20 : 1

/** Runs a command and keeps its report for a reader of the figures. */
async function reported(hosts: Hosts, line: string, values = {}): Promise<Report> {
  const args = recipe(line, { 'runbook.yaml': hosts.runbook, ...values })
  const ended = await hosts.evha(...args, '--json', ...confirm(hosts, args[0] ?? ''))
  expect(ended.code, ended.stderr).toBe(0)
  const report = JSON.parse(ended.stdout) as Report
  process.stdout.write(summaryText(report))
  expect(report).toMatchObject({ ok: true, forks: [] })
  return report
}

async function whole(hosts: Hosts): Promise<void> {
  await oneChain(hosts, hosts.names)
  expect(signedTwice(hosts)).toEqual([])
}

async function migrated(hosts: Hosts): Promise<void> {
  const { code, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
  expect(code, stderr).toBe(0)
}

hostsTest(
  `five machines are restarted, and their leader fails in each way, ${count} times: all vote again, nothing is signed twice`,
  { tags: 'shard-11', timeout: count * 12 * minuteMs },
  () =>
    withHosts(
      5,
      async (hosts) => {
        await migrated(hosts)
        expect((await reported(hosts, 'evha restart runbook.yaml')).nodes).toHaveLength(5)
        for (const by of strikes) {
          const { rounds } = await reported(
            hosts,
            'evha drill runbook.yaml --rounds 20 --every 5m --by cut',
            { 20: `${count}`, '5m': '1s', cut: by },
          )
          expect(rounds?.filter(({ ok, led }) => ok && led)).toHaveLength(count)
          await whole(hosts)
        }
      },
      { evhaMs: count * 3 * minuteMs },
    ),
)
