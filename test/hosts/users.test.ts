// @module-tag safety
// Users send through the real HAProxy while evha works.
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { makesBlocks } from './blocks.ts'
import { addressOf, confirm, did, type Hosts, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { txUrl, usersThrough, withRoute } from './users.ts'

const perSecond = 20

async function unnoticed(hosts: Hosts, work: () => Promise<void>): Promise<void> {
  const count = await usersThrough(hosts, perSecond, work)
  expect(count).toMatchObject({ refused: 0, lost: 0, twice: 0 })
  expect(count.sent).toBeGreaterThan(10 * perSecond)
  expect(signedTwice(hosts)).toEqual([])
}

/** Types a command, and returns how many requests its run has held. */
async function heldIn(hosts: Hosts, code: number, ...words: string[]): Promise<number> {
  const ended = await hosts.evha(...words, '--json')
  expect(ended.code, ended.stderr).toBe(code)
  const { users } = JSON.parse(ended.stdout) as Report
  expect(users).toMatchObject({ refused: 0 })
  return users?.held ?? 0
}

const answerOf = async (hosts: Hosts, url: string) =>
  (
    await hosts.on(
      'node-3',
      `/opt/evha/node -e 'fetch("${url}", { method: "POST", body: "a=b" }).then((one) => console.log(one.status))'`,
    )
  ).stdout.trim()

/** The operator's own HAProxy, on the host that gets evha's. */
async function ownProxy(hosts: Hosts): Promise<() => Promise<string>> {
  const config = 'defaults\n  mode http\nfrontend own\n  bind :8080\n  http-request return status 418\n'
  await did(hosts, 'da', 'cat > /etc/haproxy/haproxy.cfg && systemctl start haproxy', config)
  return async () =>
    (
      await did(
        hosts,
        'da',
        'systemctl show haproxy -p InvocationID; pgrep -P "$(cat /run/haproxy.pid)"; cat /etc/haproxy/haproxy.cfg',
      )
    ).stdout
}

hostsTest(
  'users notice neither a workstation that is lost in the window, nor the migration, nor its rollback',
  { tags: 'shard-1' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        const own = await ownProxy(hosts)
        const before = await own()
        await withRoute(hosts)
        const gates = confirm(hosts, 'cutover', 'commit')
        await unnoticed(hosts, async () => {
          const killed = await hosts.killedAt('step.stopSource.after', 'migrate', hosts.runbook, ...gates)
          expect(killed.code, killed.stderr).toBeNull()
          // The dead-man starts the sequencer, and the hold ends, without any command.
          expect(await answerOf(hosts, txUrl)).toBe('202')
          const held = await heldIn(hosts, 4, 'resume', ...gates)
          expect(held).toBeGreaterThan(perSecond)
          expect(await heldIn(hosts, 5, 'rollback', ...confirm(hosts, 'rollback'))).toBeGreaterThan(held)
        })
        // Each question for its role makes a single sequencer panic, so the proxy asks only after a start.
        const panics = async () =>
          (await hosts.on('node-1', "journalctl -u ev-node | grep -c 'panic serving'")).stdout
        const logged = await panics()
        await makesBlocks(hosts, 'node-1')
        expect(await panics()).toBe(logged)
        expect(await own()).toBe(before)
        expect(await answerOf(hosts, `http://${addressOf('da')}:8080`)).toBe('418')
      },
      { intake: `${addressOf('node-1')}:9090` },
    ),
)

hostsTest(
  'users of an application on loopback notice neither a restart nor a replacement, and the route outlasts a power cut',
  { tags: 'shard-5' },
  () =>
    withHosts(
      5,
      async (hosts) => {
        const three = withSomeNodes(hosts.runbook, 'node-1', 'node-2', 'node-3')
        await withRoute(hosts, three)
        await unnoticed(hosts, async () => {
          for (const [verb, runbook, ...gates] of [
            ['migrate', three, 'cutover', 'commit', 'finish'],
            ['restart', three, 'restart'],
            ['replace', hosts.runbook, 'replace'],
          ] as const)
            expect(await heldIn(hosts, 0, verb, runbook, ...confirm(hosts, ...gates))).toBeGreaterThan(0)
        })
        await hosts.fault('kill', 'node-1')
        await did(hosts, 'da', 'systemctl kill -s KILL evha-proxy-hosts-chain || true')
        await hosts.fault('boot', 'node-1')
        await until('a request to pass', async () => (await answerOf(hosts, txUrl)) === '202' || undefined)
        await makesBlocks(hosts, 'node-1')
        const checked = await hosts.evha('check', hosts.runbook)
        expect(checked.code, checked.stdout).toBe(0)
      },
      { intake: '127.0.0.1:9090' },
    ),
)
