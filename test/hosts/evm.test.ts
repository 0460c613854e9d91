// @module-tag safety
import { expect } from 'vitest'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { oneChain } from './blocks.ts'
import { confirm, did, ethUrlOf, type Hosts, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { transfersTo } from './transfers.ts'

hostsTest(
  'a chain with execution clients goes to five machines, with transfers flowing all the time',
  { tags: 'shard-5' },
  () =>
    withHosts(
      5,
      async (hosts) => {
        const allIncluded = transfersTo(hosts.names.map(ethUrlOf))
        const { code, report, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
        expect(code, stderr).toBe(0)
        expect(report).toMatchObject({ outcome: 'migrated', nodesVoting: 5, hashContinuity: true, forks: [] })
        expect(report.firstClusterHeight).toBe((report.lastOldHeight ?? 0) + 1)
        const { clients = [], firstClusterHeight: first } = report
        expect(clients.map(({ node, why }) => [node, why]).sort()).toEqual(
          hosts.names.map((name) => [name, null]),
        )
        expect(new Set(clients.map(({ hash }) => hash)).size).toBe(1)
        for (const { height } of clients) expect(height).toBeGreaterThan(first ?? Number.NaN)
        await allIncluded()
        await oneChain(hosts, hosts.names)
        expect(signedTwice(hosts)).toEqual([])
      },
      { evm: true, evhaMs: 270_000 },
    ),
)

const withoutClient = `systemctl disable -q --now ev-reth.service
rm -rf /etc/systemd/system/ev-reth.service /etc/ev-reth /var/lib/ev-reth /etc/ev-node/jwt.hex /var/lib/ev-node-client
systemctl daemon-reload`

const withoutNode = `systemctl disable -q --now ev-node.service
rm -rf /var/lib/ev-node /var/lib/evha /etc/systemd/system/ev-node.service*`

/** The client as a program that only node-1 has, under a user of its own; the node's unit requires it by name. */
const ownProgram = `set -e
useradd --system -G ev-node reth
install -D /opt/evha/node /srv/reth/ev-reth
systemctl stop ev-node.service ev-reth.service
chown -R reth /var/lib/ev-reth
cd /etc/systemd/system
sed -i 's|^ExecStart=[^ ]*|User=reth\\nEnvironment=RUST_LOG=debug\\nExecStart=/srv/reth/ev-reth /opt/evha/dist/lab/execution/main.js|; s|/run/reth.ipc|/tmp/reth.ipc|' ev-reth.service
sed -i 's/^\\[Unit\\]/&\\nRequires=ev-reth.service/' ev-node.service
systemctl daemon-reload
systemctl start ev-node.service`

async function typed<T = Report>(hosts: Hosts, code: number, ...args: string[]): Promise<T> {
  const ended = await hosts.evha(...args, '--json')
  expect(ended.code, ended.stderr + ended.stdout).toBe(code)
  return JSON.parse(ended.stdout) as T
}

hostsTest(
  'hosts without an execution client get one as a unit: in a migration, a repair and a replace; an abort removes it',
  { tags: 'shard-7', timeout: 720_000 },
  () =>
    withHosts(
      5,
      async (hosts) => {
        await did(hosts, 'node-1', ownProgram)
        await Promise.all(['node-2', 'node-5'].map((host) => did(hosts, host, withoutClient)))
        const runbook = withSomeNodes(hosts.runbook, 'node-1', 'node-2', 'node-3')
        const ofClients = async () =>
          (JSON.parse((await hosts.evha('check', runbook, '--json')).stdout) as CheckReport).findings
            .filter(({ level, what }) => level === 'blocks' || what.includes('no execution client'))
            .map(({ level, host }) => `${level} ${host}`)
        await until('the sequencer', async () =>
          (await ofClients()).join() === 'notes node-2' ? true : undefined,
        )
        // A client that is only stopped stays the operator's.
        await did(hosts, 'node-3', 'systemctl stop ev-reth.service')
        expect(new Set(await ofClients())).toEqual(new Set(['blocks node-3', 'notes node-2']))
        await did(hosts, 'node-3', 'systemctl start ev-reth.service')

        const traces =
          'ls -d /var/lib/ev-node-client /etc/ev-node/jwt.hex /etc/systemd/system/ev-reth.service'
        const plan = await hosts.evha('migrate', runbook, '--dry-run')
        expect(plan.code, plan.stderr).toBe(0)
        expect((await hosts.on('node-2', traces)).stdout).toBe('')
        await typed(hosts, 4, 'migrate', runbook)
        const { stdout } = await did(
          hosts,
          'node-2',
          'ps -o user=,args= -C ev-reth; systemctl show -p Environment ev-reth',
        )
        expect(stdout).toMatch(
          /^reth +\/var\/lib\/ev-node-client\/ev-reth .* --addr 10\.78\.0\.12 .*RUST_LOG=debug/s,
        )
        await typed(hosts, 5, 'abort')
        expect((await hosts.on('node-2', `${traces}; pgrep ev-reth`)).stdout).toBe('')
        await did(hosts, 'node-3', 'systemctl is-active ev-reth.service && test -s /etc/ev-node/jwt.hex')

        await typed(hosts, 0, 'migrate', runbook, ...confirm(hosts, 'cutover', 'commit', 'finish'))
        const secrets = await Promise.all(
          ['node-1', 'node-2'].map((host) => did(hosts, host, 'cat /etc/ev-node/jwt.hex')),
        )
        expect(new Set(secrets.map(({ stdout }) => stdout)).size).toBe(2)

        // The runbook names neither unit nor directory of the installed client.
        await did(hosts, 'node-2', 'systemctl stop ev-reth.service')
        await typed(hosts, 0, 'repair', runbook, 'node-2', ...confirm(hosts, 'repair'))
        await did(hosts, 'node-3', `${withoutNode}\n${withoutClient}`)
        await typed(hosts, 0, 'repair', runbook, 'node-3', ...confirm(hosts, 'repair'))

        expect(await typed(hosts, 0, 'replace', hosts.runbook, ...confirm(hosts, 'replace'))).toMatchObject({
          nodesVoting: 5,
        })
        const allIncluded = transfersTo(['node-5', 'node-3', 'node-2'].map(ethUrlOf))
        const { findings } = await typed<CheckReport>(hosts, 0, 'check', hosts.runbook)
        expect(findings.filter(({ what }) => /no peer|reth\.toml/.test(what))).toEqual([])
        await oneChain(hosts, hosts.names)
        await allIncluded()
        expect(signedTwice(hosts)).toEqual([])
      },
      { evm: true, evhaMs: 270_000 },
    ),
)
