// @module-tag safety
import { expect } from 'vitest'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { fullNode, jwtSecret, post } from './compose-evm-stack.ts'
import { stack, startTimes, writeRunbook } from './compose-stack.ts'
import { confirm, did, ethUrlOf, type Hosts, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { composeTest } from './hosts-test.ts'
import { transfersTo } from './transfers.ts'

const inFolder = (hosts: Hosts, command: string) => did(hosts, 'node-1', `cd ${stack.folder} && ${command}`)

async function fullNodeFollows(hosts: Hosts): Promise<void> {
  const height = async () => {
    const ask = post('http://127.0.0.1:7331/evnode.v1.StoreService/GetState')
    const { stdout } = await hosts.on('node-1', `docker exec ${fullNode} ${ask}`)
    return Number(/"lastBlockHeight": *"(\d+)"/.exec(stdout)?.[1] ?? 0)
  }
  const from = await until('the full node', async () => (await height()) || undefined)
  await until('new blocks of the full node', async () => (await height()) > from + 1 || undefined)
}

async function check(hosts: Hosts): Promise<CheckReport> {
  const { code, stdout } = await hosts.evha('check', hosts.runbook, '--json')
  expect(code, stdout).toBe(0)
  return JSON.parse(stdout) as CheckReport
}

const asNewMachine = `systemctl disable -q --now ev-node.service ev-node-client.service
docker ps -aq | xargs -r docker rm -f
docker images -q | xargs docker rmi -f
rm -rf /var/lib/ev-node* /var/lib/evha /opt/ev-node /etc/ev-node/jwt.hex /etc/systemd/system/ev-node*
systemctl daemon-reload`

composeTest(
  'an EVM stack moves to hosts that have only Docker; its full node follows after a restart, and its users keep their address',
  { tags: 'shard-8', timeout: 720_000 },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await fullNodeFollows(hosts)
        const before = await startTimes(hosts)
        const allIncluded = transfersTo([ethUrlOf('node-1')])

        await writeRunbook(hosts, '--yes')
        const { findings } = await check(hosts)
        expect(findings.filter(({ what }) => what.includes('evha installs example/evm:main'))).toHaveLength(2)
        const waiting = await migrate(hosts)
        expect(waiting.code, waiting.stderr).toBe(4)
        expect(await startTimes(hosts)).toBe(before)
        const made = await hosts.evha('resume', '--json', ...confirm(hosts, 'cutover', 'commit', 'finish'))
        const report = JSON.parse(made.stdout) as Report
        expect(report, made.stderr).toMatchObject({
          outcome: 'migrated',
          nodesVoting: 3,
          hashContinuity: true,
        })
        expect(report.clients?.map(({ why }) => why)).toEqual([null, null, null])
        const left = report.leftBehind.join('\n')
        expect(left).toMatch(/^node-1: .*; also .*ev-node-reach-7980\.socket.*ev-node-names\.service$/m)
        expect(left).toMatch(/^node-2: .*; also ev-node-client\.service$/m)

        const { stdout } = await did(
          hosts,
          'node-2',
          `docker inspect --format '{{.Config.Env}} {{json .HostConfig.Ulimits}}' ev-node-client; cat /etc/ev-node/jwt.hex
           ss -Hltn | awk '{ print $4 }' | grep -E ':1?(8545|8551|30303)$' | sort | xargs`,
        )
        expect(stdout).toMatch(
          /RUST_LOG=info.*"Hard":4002.*\n[0-9a-f]{64}\n10.78.0.12:30303 127.0.0.1:18545 127.0.0.1:8551\n$/,
        )
        expect(stdout).not.toContain(jwtSecret)

        await inFolder(hosts, 'docker compose restart -t 1 fullnode')
        await fullNodeFollows(hosts)
        const leader = async () => (await check(hosts)).nodes?.find(({ leads }) => leads)?.node
        if ((await leader()) === 'node-1')
          await hosts.evha('drill', hosts.runbook, '--rounds', '1', ...confirm(hosts, 'drill'))
        expect(await leader()).toMatch(/^node-[23]$/)
        await fullNodeFollows(hosts)
        await allIncluded()
        expect(signedTwice(hosts)).toEqual([])
      },
      { compose: true, evm: true, evhaMs: 400_000 },
    ),
)

composeTest(
  'a client that evha has installed comes back after a power cut, and repair installs it on a new machine',
  { tags: 'shard-6' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await writeRunbook(hosts, '--yes')
        const made = await migrate(hosts, 'cutover', 'commit', 'finish')
        expect(made.code, made.stderr).toBe(0)

        await hosts.fault('kill', 'node-3')
        await hosts.fault('boot', 'node-3')
        await until('node-3', async () => (await hosts.evha('check', hosts.runbook)).code === 0 || undefined)

        await did(hosts, 'node-3', asNewMachine)
        const repaired = await hosts.evha('repair', hosts.runbook, 'node-3', ...confirm(hosts, 'repair'))
        expect(repaired.code, repaired.stderr).toBe(0)
        expect((await check(hosts)).state).toBe('healthy')
        expect(signedTwice(hosts)).toEqual([])
      },
      { compose: true, evm: true, evhaMs: 400_000 },
    ),
)
