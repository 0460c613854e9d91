// @module-tag safety
// The fixes of `check` for a running cluster and its proxy.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { type Act, type Fault, inTurn, on, pastes, tries, types, writes } from '../../fixes.ts'
import { oneChain } from '../blocks.ts'
import { passphrase } from '../found-chain.ts'
import { addressOf, did, type Hosts, migrate, signedTwice, withHosts } from '../hosts.ts'
import { hostsTest } from '../hosts-test.ts'
import {
  addsLine,
  binary,
  config,
  configures,
  copies,
  covers,
  dropsLine,
  editsUnit,
  firewall,
  signer,
} from './acts.ts'

const members = ['node-1', 'node-2', 'node-3']
const onAll = (act: (host: string) => Act) => inTurn(...members.map(act))
const peers = (...names: string[]) => names.map((name) => `${name}@${addressOf(name)}:5001`).join()

const upkeep: readonly Fault[] = [
  {
    breaks: dropsLine('Restart=', 'node-2'),
    says: /does not always restart/,
    fix: ['write Restart=always below [Service]', addsLine('Service', 'Restart=always', 'node-2')],
  },
  {
    breaks: dropsLine('StartLimitIntervalSec=', 'node-2'),
    says: /systemd leaves ev-node\.service down/,
    fix: [
      'write StartLimitIntervalSec=0 below [Unit]',
      addsLine('Unit', 'StartLimitIntervalSec=0', 'node-2'),
    ],
  },
  {
    breaks: on('node-3', 'systemctl disable -q ev-node'),
    says: /a reboot does not start/,
    fix: ['systemctl enable', pastes('node-3')],
  },
  {
    breaks: configures('node-3', { 'raft.peers': peers('node-1') }),
    says: /its evnode\.yaml names other members/,
    fix: [
      'write the same members into raft.peers',
      configures('node-3', { 'raft.peers': peers('node-1', 'node-2') }),
    ],
  },
  {
    // The machine's clock is never changed; the test replaces the program that reads it.
    breaks: on(
      'node-2',
      'install /dev/stdin /usr/local/bin/date',
      '#!/bin/sh\nexec /bin/date -d "+90 seconds" "$@"\n',
    ),
    says: /its clock is .* ahead of that of node-1/,
    fix: ['let NTP set the clock', on('node-2', 'rm /usr/local/bin/date')],
  },
]

/** By node-1's settings the chain is days old. */
const fillingDisk: Fault = {
  breaks: inTurn(
    configures('node-1', { 'node.block_time': '1h' }),
    editsUnit('node-1', 's/block_time\\(.\\)1s/block_time\\11h/'),
    covers('node-2', '/usr/bin/df', 'echo header; echo "disk 2000 1000 1000 50% /"'),
  ),
  says: /its disk will be full about/,
  fix: ['give the disk more room', on('node-2', 'umount /usr/bin/df')],
  restores: inTurn(
    configures('node-1', { 'node.block_time': '1s' }),
    editsUnit('node-1', 's/block_time\\(.\\)1h/block_time\\11s/'),
  ),
}

const crashes: Fault = {
  breaks: on(
    'node-3',
    'until [ "$(systemctl show -p NRestarts --value ev-node)" -ge 3 ]; do systemctl kill -s KILL ev-node || true; sleep 0.5; done',
  ),
  says: /^node-3: systemd has restarted/,
  fix: ['systemctl reset-failed', pastes('node-3', /systemctl reset-failed \S+/)],
}

const byRepair: readonly Fault[] = [
  {
    breaks: dropsLine('AssertPathExists', 'node-2'),
    says: /no longer asks for the permit/,
    fix: ['evha repair', types],
  },
  { breaks: on('node-2', `rm ${config}`), says: /its settings cannot be read/, fix: ['evha repair', types] },
  {
    breaks: on(
      'node-3',
      `${binary} init --home /srv/other --evnode.node.aggregator=true --evnode.signer.passphrase_file ${passphrase}; cat /srv/other/config/signer.json > ${signer}`,
    ),
    says: /its key is not the one that signs/,
    fix: ['copy signer.json and its passphrase', inTurn(copies(signer, 'node-1', 'node-3'), types)],
  },
]

const byRestart = (hosts: Hosts): readonly Fault[] => [
  {
    breaks: onAll((host) => configures(host, { 'raft.trailing_logs': 300 })),
    says: /its Raft log reaches back/,
    fix: ['--config raft.trailing_logs', types],
  },
  {
    breaks: onAll((host) => configures(host, { 'raft.election_timeout': '700ms' })),
    says: /its Raft timeouts are too short/,
    fix: ['--config raft.heartbeat_timeout', types],
  },
  {
    breaks: on('node-3', `sed -i '1a [ "$1" != version ] || exec echo evolve version: v1.1.3' ${binary}`),
    says: /it has another binary than node-1|the binary is v1\.1\.3/,
    fix: [
      '--binary FILE',
      async (stage, fix) => {
        const file = join(hosts.stateDir, 'testapp')
        writeFileSync(file, (await did(hosts, 'node-1', `cat ${binary}`)).stdout, { mode: 0o755 })
        await types(stage, fix.replace('FILE', file))
      },
    ],
  },
]

async function triesEach(hosts: Hosts, faults: readonly Fault[]): Promise<void> {
  for (const fault of faults) await tries(hosts, [fault], { waitMs: 30_000 })
}

const onCluster = (work: (hosts: Hosts) => Promise<void>) =>
  withHosts(3, async (hosts) => {
    const { code, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
    expect(code, stderr).toBe(0)
    await work(hosts)
    await oneChain(hosts, hosts.names)
    expect(signedTwice(hosts)).toEqual([])
  })

hostsTest('each fix for a cluster by hand removes its finding', { tags: 'shard-13' }, () =>
  onCluster(async (hosts) => {
    await tries(hosts, upkeep)
    await triesEach(hosts, [fillingDisk, crashes])
  }),
)

hostsTest('each fix for a cluster by a repair removes its finding', { tags: 'shard-13' }, () =>
  onCluster((hosts) => triesEach(hosts, byRepair)),
)

hostsTest('each fix for a cluster by a restart removes its finding', { tags: 'shard-13' }, () =>
  onCluster((hosts) => triesEach(hosts, byRestart(hosts))),
)

const client = (to: string) =>
  on(
    'node-3',
    `systemctl stop client || true; systemd-run -q --collect --unit=client /opt/evha/node -e 'require("net").connect(9090, "${addressOf(to)}")'`,
  )

hostsTest("each fix for the users' route removes its finding", { tags: 'shard-13' }, () =>
  withHosts(
    3,
    async (hosts) => {
      const ssh = {
        host: addressOf('da'),
        user: 'root',
        identityFile: `${hosts.dir}/operator_key`,
        knownHostsFile: `${hosts.dir}/known_hosts`,
      }
      const route = writes({ traffic: { port: 9090, proxies: [{ name: 'proxy-1', ssh }] } })
      await tries(hosts, [
        { says: /included only while node-1 leads/, fix: ['traffic: { port: 9090, proxies:', route] },
      ])
      await route(hosts, '')
      const faults: readonly Fault[] = [
        {
          breaks: writes({ 'traffic.port': 9099 }),
          says: /does not listen on port 9099/,
          fix: ['traffic.port', writes({ 'traffic.port': 9090 })],
        },
        {
          breaks: on('da', 'mv /usr/sbin/haproxy /root/'),
          says: /HAProxy is not installed/,
          fix: ['install the package haproxy', on('da', 'mv /root/haproxy /usr/sbin/')],
        },
        {
          breaks: firewall('add', 'da', 'node-2', 9090),
          says: /^proxy-1: it cannot reach node-2/,
          fix: ['open TCP 9090 from proxy-1', firewall('del', 'da', 'node-2', 9090)],
        },
        { says: /^proxy-1: /, fix: ['--fix', types] },
        {
          breaks: client('node-1'),
          says: /bypass the proxies/,
          fix: ['point these clients at port 9090 of proxy-1', client('da')],
        },
        {
          // This firewall lets root's connections pass, but not those of the proxy's user.
          breaks: on('da', 'ip rule add pref 9 uidrange 1-65535 ipproto tcp dport 8331 prohibit'),
          says: /its proxy finds no node that makes blocks/,
          fix: ['open TCP from proxy-1', on('da', 'ip rule del pref 9')],
        },
      ]
      for (const fault of faults) await tries(hosts, [fault])
    },
    { intake: `${addressOf('node-1')}:9090` },
  ),
)
