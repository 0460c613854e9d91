// @module-tag safety
// A stack of the shape of ev-toolbox's: DA, sequencer and full node know each other only by their names in Compose.

import { expect } from 'vitest'
import type { CheckReport } from '../../src/run/api.ts'
import { da, stack, startTimes, writeRunbook } from './compose-stack.ts'
import { confirm, did, type Hosts, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { composeTest } from './hosts-test.ts'

const fullNode = 'evolve-fullnode-1'

const post = (host: string, method: string) =>
  `busybox timeout 5 busybox wget -q -O - --header 'Content-Type: application/json' --post-data '{}' http://${host}:7331/evnode.v1.${method}`

/** As that stack's: it asks the sequencer for its address at each start, and ends unless there is exactly one. */
const fullNodeStart = `set -e
peer=$(${post(stack.service, 'P2PService/GetNetInfo')} | busybox grep -o '"listenAddresses": *\\[[^]]*' | busybox grep -o '/ip4/[^"]*' | busybox grep -v 127.0.0.1)
[ "$(echo "$peer" | busybox wc -l)" = 1 ]
[ -e /root/.testapp/config ] || testapp init --home=/root/.testapp --chain_id hosts-chain
cat /genesis.json > /root/.testapp/config/genesis.json
exec testapp start --home=/root/.testapp --evnode.p2p.peers "$peer" --evnode.rpc.address=0.0.0.0:7331 \\
  --evnode.da.address http://local-da:7980 --evnode.da.namespace hosts-namespace`

const composeText = () => `services:
  local-da:
    image: example/ev-node:main
    entrypoint: ${JSON.stringify(da())}
    environment: { NODE_OPTIONS: "" }
  ${stack.service}:
    image: example/ev-node:main
    restart: always
    command: [start, "--evnode.rpc.address=0.0.0.0:7331", "--evnode.p2p.listen_address=/ip4/0.0.0.0/tcp/7676",
      "--evnode.instrumentation.prometheus"]
    environment:
      { CHAIN_ID: hosts-chain, BLOCK_TIME: 1s, SIGNER_PASSPHRASE: mine, DA_ADDRESS: "http://local-da:7980", DA_AUTH_TOKEN: a, GOMEMLIMIT: 9GiB,
        EVHA_STANDIN_ADDRESS: 0.0.0.0 }
    ulimits: { nofile: { soft: 4000, hard: 4001 } }
    logging: { options: { max-size: 7m } }
    volumes: ["node-data:/root/.testapp"]
  fullnode:
    image: example/ev-node:main
    restart: always
    depends_on: [${stack.service}]
    entrypoint: ["/bin/sh", "-c", ${JSON.stringify(fullNodeStart).replaceAll('$', () => '$$')}]
    environment: { EVHA_STANDIN_ADDRESS: 0.0.0.0 }
    ports: ["7331:7331"]
    volumes: ["./genesis.json:/genesis.json:ro"]
  explorer:
    image: example/ev-node:main
    profiles: [later]
    ports: ["7676:80"]
volumes: { node-data: {} }
`

const inFolder = (hosts: Hosts, command: string, stdin = '') =>
  did(hosts, 'node-1', `cd ${stack.folder} && ${command}`, stdin)

/** Waits until a node, asked from the full node's container, has two more blocks. */
async function rises(hosts: Hosts, name: string): Promise<void> {
  const height = async () => {
    const { stdout } = await hosts.on(
      'node-1',
      `docker exec ${fullNode} ${post(name, 'StoreService/GetState')}`,
    )
    return Number(/"lastBlockHeight": *"(\d+)"/.exec(stdout)?.[1] ?? 0)
  }
  const from = await until(`${name} to answer`, async () => (await height()) || undefined, 60_000)
  await until(`new blocks of ${name}`, async () => (await height()) > from + 1 || undefined)
}

/** The sequencer's height, as a Prometheus in the project's network reads it. */
async function scrapedHeight(hosts: Hosts): Promise<number> {
  const scrape = `busybox timeout 5 busybox wget -q -O - http://${stack.service}:26660/metrics`
  const { stdout } = await hosts.on('node-1', `docker exec ${fullNode} ${scrape}`)
  return Number(/^evnode_sequencer_height\S* (\d+)/m.exec(stdout)?.[1] ?? 0)
}

/** The full node is restarted, finds the sequencer by its name, and follows. The metrics under that name are new ones. */
async function fullNodeWorks(hosts: Hosts): Promise<void> {
  await inFolder(hosts, 'docker compose restart -t 1 fullnode')
  try {
    await rises(hosts, stack.service)
    await rises(hosts, '127.0.0.1')
    const scraped = await until('metrics', async () => (await scrapedHeight(hosts)) || undefined)
    await until('new metrics', async () => (await scrapedHeight(hosts)) > scraped || undefined)
  } catch (thrown) {
    const { stdout } = await inFolder(
      hosts,
      `docker logs --tail 10 ${fullNode} 2>&1; docker ps; journalctl -n 10 -u ev-node-names`,
    )
    throw new Error(`${String(thrown)}\n${stdout}`)
  }
}

composeTest(
  'a stack that publishes no port moves by init, check and migrate; no container restarts before, and its names answer after',
  { tags: 'shard-6' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await inFolder(
          hosts,
          `docker compose down -v -t 1 && cat > docker-compose.yml && docker compose up -d local-da ${stack.service}`,
          composeText(),
        )
        await until('the genesis', async () => {
          const { code } = await hosts.on(
            'node-1',
            `docker logs ${stack.container} 2>&1 | grep -q 'produced block'`,
          )
          return code === 0 || undefined
        })
        await inFolder(
          hosts,
          `docker cp ${stack.container}:/root/.testapp/config/genesis.json . && docker compose up -d fullnode`,
        )
        await fullNodeWorks(hosts)
        const before = await startTimes(hosts)
        // Nothing upgrades unasked: the tag moves to another image.
        await did(
          hosts,
          'node-1',
          `docker commit --change 'ENV MOVED=yes' "$(docker create --name moved example/ev-node:main x)" moved:1 && docker rm moved`,
        )
        await did(hosts, 'node-1', 'docker tag moved:1 example/ev-node:main')

        await writeRunbook(hosts, '--yes')
        const checked = await hosts.evha('check', hosts.runbook, '--json')
        expect(
          (JSON.parse(checked.stdout) as CheckReport).findings.filter(({ level }) => level === 'blocks'),
        ).toEqual([])
        const waiting = await migrate(hosts)
        expect(waiting.code, waiting.stderr).toBe(4)
        const told =
          JSON.stringify(waiting.report) + waiting.stderr + (await hosts.evha('report', '--commands')).stdout
        expect(told).toContain(`they reach this host's member as ${stack.service}, on port 7331, 7676, 26660`)
        expect(told).toContain(`${fullNode} depends on ${stack.service}`)
        expect(waiting.report.notes?.join(), "the node's own ports take no transactions").not.toMatch(
          /7331|7676|26660/,
        )
        expect(await startTimes(hosts)).toBe(before)
        const open = await did(
          hosts,
          'node-1',
          "ss -Hltn | awk '{ print $4 }' | grep -E ':1?(7980|7676)$' | sort",
        )
        expect(open.stdout).toBe('10.78.0.11:17676\n10.78.0.11:7980\n')

        const gone = await hosts.evha('resume', '--json', ...confirm(hosts, 'cutover', 'commit'))
        expect(JSON.parse(gone.stdout), gone.stderr).toMatchObject({
          outcome: 'migrated',
          nodesVoting: 3,
          hashContinuity: true,
        })
        await fullNodeWorks(hosts)
        for (const host of hosts.names) {
          const format = '{{.Config.Env}} {{json .HostConfig.Ulimits}} {{.HostConfig.LogConfig.Config}}'
          const { stdout } = await did(hosts, host, `docker inspect --format '${format}' ev-node-member`)
          expect(stdout, host).toMatch(/GOMEMLIMIT=9GiB.*"Hard":4001.*max-size:7m/)
          expect(stdout, host).not.toMatch(/PASSPHRASE|MOVED/)
        }

        // The host's port follows DA to another address.
        await did(
          hosts,
          'node-1',
          `docker stop -t 1 evolve-local-da-1 && docker run -d -i --name evolve-squatter --network evolve_default --entrypoint sh moved:1 && docker start evolve-local-da-1`,
        )
        await until('DA through the host', async () => {
          const asked = `curl -s -m 3 -d '{"jsonrpc":"2.0","id":1,"method":"header.LocalHead","params":[]}' http://10.78.0.11:7980`
          return (await hosts.on('node-2', asked)).stdout.includes('result') || undefined
        })

        const back = await hosts.evha('rollback', '--json', ...confirm(hosts, 'rollback', 'unseen'))
        expect(back.code, back.stderr).toBe(5)
        await fullNodeWorks(hosts)
        expect(signedTwice(hosts)).toEqual([])
      },
      { compose: true },
    ),
)
