// An EVM chain moves to hosts that have no execution client. In Compose it has the shape of ev-toolbox's stack.

import { writeFileSync } from 'node:fs'
import { expect } from 'vitest'
import { labGenesis } from '../../lab/genesis.ts'
import { nodeRpc } from '../../src/evnode/rpc/rpc.ts'
import { recipe } from '../documented.ts'
import { writes } from '../fixes.ts'
import { fullNode } from '../hosts/compose-evm-stack.ts'
import { inProject, startTimes, writeRunbook } from '../hosts/compose-stack.ts'
import { connectOn } from '../hosts/connect.ts'
import { cutOffAtBlock } from '../hosts/cut-off-at-block.ts'
import { ethUrlOf, type Hosts } from '../hosts/hosts.ts'
import { registry } from '../hosts/registry.ts'
import { transfersTo } from '../hosts/transfers.ts'
import { withRoute } from '../hosts/users.ts'
import { home } from '../hosts/worlds.ts'
import { leaderOf, makesBlocks } from '../site/blocks.ts'
import { journey } from '../site/journey.ts'
import { check, expectExit, migrates, wordsFor } from '../site/operator.ts'
import { onHosts } from '../site/set-ups.ts'
import { onAll, runOnHost } from '../site/site.ts'

const withoutClient = `systemctl disable -q --now ev-reth.service; systemctl disable -q --now ev-node-client.service
rm -rf /etc/systemd/system/ev-reth.service /etc/ev-reth /var/lib/ev-reth /etc/ev-node/jwt.hex /var/lib/ev-node-client
systemctl daemon-reload`

const asNewMachine = `systemctl disable -q --now ev-node.service
${withoutClient}
docker ps -aq | xargs -r docker rm -f; docker images -q | xargs -r docker rmi -f
rm -rf /var/lib/ev-node* /var/lib/evha /opt/ev-node /etc/systemd/system/ev-node*
systemctl daemon-reload`

/** The client as a program that only node-1 has, under a user of its own; the node's unit requires it by name. */
const ownProgram = `set -e
useradd --system -G ev-node reth
install -D /opt/evha/node /srv/reth/ev-reth
systemctl stop ev-node.service ev-reth.service
chown -R reth /var/lib/ev-reth
cd /etc/systemd/system
sed -i 's|^ExecStart=[^ ]*|User=reth\\nExecStart=/srv/reth/ev-reth /opt/evha/dist/lab/execution/main.js|; s|/run/reth.ipc|/tmp/reth.ipc|' ev-reth.service
sed -i 's/^\\[Unit\\]/&\\nRequires=ev-reth.service/' ev-node.service
systemctl daemon-reload
systemctl start ev-node.service`

/** The project publishes its full node's RPC. */
const fullNodeFollows = (hosts: Hosts) =>
  makesBlocks(
    {
      ...hosts,
      rpcOf: () => nodeRpc(connectOn(hosts.dir, 'node-1', '127.0.0.1', 7331), { timeoutMs: 10_000 }),
    },
    fullNode,
  )

const setUps = {
  compose: onHosts(3, { compose: true, evm: true }),
  units: onHosts(3, { evm: true }),
  wallets: onHosts(3, { compose: true, evm: true }),
}

journey('installed clients', { setUps }, (stage, setUp) => {
  if (setUp !== 'units')
    stage('init takes the stack without a restart of any container', async (hosts) => {
      await fullNodeFollows(hosts)
      const before = await startTimes(hosts)
      await writeRunbook(hosts, '--yes')
      expect(await startTimes(hosts)).toBe(before)
    })
  else
    stage('only the sequencer has a client', async (hosts) => {
      await runOnHost(hosts, 'node-1', ownProgram)
      for (const host of hosts.names.slice(1)) await runOnHost(hosts, host, withoutClient)
      await makesBlocks(hosts, 'node-1')
    })

  if (setUp === 'compose')
    stage(
      'a client that a shell has started without exec ends cleanly for a new flag, and the full node goes on',
      async (hosts) => {
        const old = (await inProject(hosts, 'docker compose ps -q ev-reth')).trim()
        await expectExit(hosts, 0, 'restart RUNBOOK --client-flag txpool.max-account-slots=999', 'restart')
        const exits = `docker events --since 10m --until 0s -f container=${old} -f event=die --format '{{.Actor.Attributes.exitCode}}'`
        expect(await inProject(hosts, exits), 'Docker kills with 137').toBe('0\n')
        await fullNodeFollows(hosts)
      },
    )

  stage(
    'each new member gets a client with its own secret, and no transfer to the old address is lost',
    async (hosts) => {
      await writes({ 'window.budgetSeconds': 120 })(hosts, '')
      if (setUp === 'wallets') await withRoute(hosts)
      const allIncluded = transfersTo([ethUrlOf('node-1')])
      const { clients } = await migrates(hosts)
      expect(clients?.map(({ why }) => why)).toEqual([null, null, null])
      expect(new Set(await onAll(hosts, 'cat /etc/ev-node/jwt.hex')).size).toBe(3)
      await allIncluded()
    },
  )

  if (setUp === 'compose')
    stage(
      "the clients have the stack's settings, and its full node finds the sequencer's name after a restart",
      async (hosts) => {
        const { stdout } = await runOnHost(
          hosts,
          'node-2',
          `docker inspect --format '{{.Config.Env}} {{json .HostConfig.Ulimits}}' ev-node-client
        ss -Hltn | awk '{ print $4 }' | grep -E ':1?(8545|8551|30303)$' | sort | xargs`,
        )
        expect(stdout).toMatch(
          /RUST_LOG=info.*"Hard":4002.*\n10.78.0.12:30303 127.0.0.1:18545 127.0.0.1:8551\n$/,
        )
        await inProject(hosts, 'docker compose restart -t 1 fullnode')
        await fullNodeFollows(hosts)
        expect(await inProject(hosts, '! docker compose up -d 2>&1')).toContain('replaced-by-evha')
      },
    )

  if (setUp === 'wallets')
    stage(
      "clients in the project and in evha's units get an image, a flag and a fork, behind the proxy",
      async (hosts) => {
        // No registry runs there.
        const image = `${registry}/ev-reth:v2`
        const running = (format: string) =>
          `docker inspect --format '${format}' $(docker ps -q -f 'name=ev-node-client|ev-reth.1')`
        await runOnHost(hosts, 'node-2', `docker tag $(${running('{{.Image}}')}) ${image}`)
        const spec = `${hosts.stateDir}/spec.json`
        writeFileSync(
          spec,
          JSON.stringify({ ...labGenesis, config: { ...labGenesis.config, osakaTime: 4e9 } }),
        )
        const allIncluded = transfersTo([ethUrlOf('da')])
        await expectExit(
          hosts,
          0,
          `${recipe('evha restart RUNBOOK --client-image example/ev-reth:v2', { 'example/ev-reth:v2': image }).join(' ')} --client-flag txpool.max-account-slots=999 --client-spec ${spec}`,
          'restart',
        )
        for (const one of await onAll(hosts, running('{{.Config.Image}} {{.Args}}')))
          expect(one).toMatch(/^\S+ev-reth:v2-evha-\w{12} .*slots=999/s)
        await allIncluded()
        expect((await check(hosts)).blockers).toEqual([])
      },
    )

  if (setUp === 'wallets')
    stage('an emptied client gets the data of one in a container', async (hosts) => {
      await writes({ 'execution.warmUp': 'copy' })(hosts, '')
      await runOnHost(
        hosts,
        'node-3',
        'systemctl stop ev-node ev-node-client; rm -r /var/lib/ev-node-client/datadir/*',
      )
      expect((await expectExit(hosts, 0, 'repair RUNBOOK node-3', 'repair')).said).toContain('was paused for')
    })

  stage(
    'a leader that is cut off within a block gets its client rewound, and follows again',
    async (hosts) => {
      const leader = await leaderOf(hosts)
      await cutOffAtBlock(hosts, leader, 4)
      await makesBlocks(hosts)
      const { stdout } = await runOnHost(hosts, leader, 'journalctl -t evha-guard -o cat')
      expect(stdout).toContain('The client went one block back')
    },
  )

  stage('a member and its client come back after a power cut', async (hosts) => {
    await hosts.fault('kill', 'node-3')
    await hosts.fault('boot', 'node-3')
    await makesBlocks(hosts)
  })

  if (setUp === 'compose')
    stage("repair follows no link that a container has made to the host's files", async (hosts) => {
      await runOnHost(
        hosts,
        'node-3',
        `install -D /dev/null /srv/own/file && systemctl stop ev-node && cd ${home} && ln -s /srv/own data/own && rm config/genesis.json`,
      )
      const { stderr } = await hosts.evha(...wordsFor(hosts, 'repair RUNBOOK node-3', 'repair'))
      expect(stderr).toContain('may have been made in a container')
      expect((await runOnHost(hosts, 'node-3', 'ls /srv/own')).stdout).toBe('file\n')
      await hosts.evha('abort', '--yes')
    })

  if (setUp === 'units')
    stage('repair installs both on a new machine', async (hosts) => {
      await runOnHost(hosts, 'node-3', asNewMachine)
      await expectExit(hosts, 0, recipe('evha repair runbook.yaml node-3'), 'repair')
      await makesBlocks(hosts)
      expect((await check(hosts)).state).toBe('healthy')
    })
})
