// The life of an EVM chain under wallets: `script/bench wallets`. Each stage returns what it has measured, in words.

import { execFileSync, spawn } from 'node:child_process'
import { appendFileSync, copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { peerFlags } from '../../lab/execution/command-line.ts'
import { labGenesis } from '../../lab/genesis.ts'
import { WhyNot } from '../../src/base/why-not.ts'
import { mergeConfig, readConfig } from '../../src/evnode/config/config.ts'
import { withoutRaft } from '../../src/evnode/config/raft-changes.ts'
import { readProxyStatus } from '../../src/traffic/proxy-socket.ts'
import { writes } from '../fixes.ts'
import { cutOffAtBlock } from '../hosts/cut-off-at-block.ts'
import { unit } from '../hosts/found-chain.ts'
import { addressOf, ethUrlOf, type Hosts, script } from '../hosts/hosts.ts'
import { withRoute } from '../hosts/users.ts'
import { outputOf } from '../output-of.ts'
import { followerOf, headOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { expectReport, migrates } from '../site/operator.ts'
import { onAll, runOnHost, until } from '../site/site.ts'
import { behindGap, funding, rich } from './behind-gap.ts'
import type { WalletCount } from './wallet-main.ts'

const proxy = ethUrlOf('da')
const askProxy = `perl -MIO::Socket::UNIX -e '$s = IO::Socket::UNIX->new(shift); print $s "show stat -1 6 -1\\n"; print <$s>' /run/evha-proxy-*.sock`
const program = '/usr/local/bin/client'

const flags =
  '--ws --engine.always-process-payload-attributes-on-canonical-head --debug.startup-sync-state-idle --engine.persistence-threshold 0 --engine.memory-block-buffer-target 0 --engine.cross-block-cache-size 16 --engine.disable-prewarming --log.file.max-files 0'

interface Answer {
  readonly result?: unknown
  readonly error?: { readonly message: string }
}

const call = (method: string, ...params: unknown[]) => ({ jsonrpc: '2.0', id: 1, method, params })

async function ask<T = Answer>(hosts: Hosts, body: unknown, url = proxy): Promise<T> {
  return JSON.parse(
    (await runOnHost(hosts, 'da', `curl -s --json @- ${url}`, JSON.stringify(body))).stdout,
  ) as T
}

/** Clients with a program that can be replaced, and the proxy. */
export async function prepare(hosts: Hosts, blockTime = '250ms'): Promise<void> {
  await runOnHost(
    hosts,
    'node-1',
    `sed -i 's/block_time 1s/block_time ${blockTime} --evnode.node.scrape_interval 200ms/' ${unit}; systemctl stop ev-node`,
  )
  await onAll(
    hosts,
    `cp /usr/local/bin/ev-reth ${program}; sed -i 's|/usr/local/bin/ev-reth node|${program} node ${flags}|; /^Restart=/i Environment=RUST_LOG=warn' /etc/systemd/system/ev-reth.service
    systemctl daemon-reload; systemctl restart ev-reth; until ss -Hltn | grep -q :8545; do sleep 1; done; sync -f /`,
  )
  await runOnHost(hosts, 'node-1', 'systemctl start ev-node')
  await makesBlocks(hosts, 'node-1')
  appendFileSync(hosts.runbook, 'raft: { waiveSlowerBlocks: bench }\n')
  await withRoute(hosts)
  await writes({ 'traffic.webSockets': true })(hosts, '')
  const nonce = await ask(hosts, call('eth_getTransactionCount', rich.address, 'pending'))
  const funded = await ask(hosts, call('eth_sendRawTransactionSync', await funding(Number(nonce.result))))
  expect(funded).toMatchObject({ result: { status: '0x1' } })
}

export async function underWallets(
  hosts: Hosts,
  work: (hosts: Hosts) => Promise<string>,
): Promise<[string, WalletCount]> {
  const main = ['--import', 'tsx', 'test/bench/wallet-main.ts', proxy, ...hosts.names.map(ethUrlOf)]
  const wallets = spawn(script, ['within', process.execPath, ...main])
  const ended = outputOf(wallets, { says: 'the wallets', timeoutMs: 3_600_000 })
  const said = await sleep(5_000)
    .then(() => work(hosts))
    .finally(() => wallets.stdin.end())
  const { stdout, stderr } = await ended
  return [said, JSON.parse(stdout || expect.fail(stderr)) as WalletCount]
}

async function restarts(hosts: Hosts, options: string): Promise<string> {
  const { nodes = [] } = await expectReport(hosts, 0, `restart RUNBOOK ${options}`, 'restart')
  return `gap ${Math.max(...nodes.map(({ gapMs }) => gapMs))} ms`
}

/** Osaka brings the opcode CLZ. */
async function hasOsaka(hosts: Hosts): Promise<boolean> {
  return 'result' in (await ask(hosts, call('eth_call', { data: '0x5f1e00' }, 'latest')))
}

/** `count` times: strikes the leader, and waits until every member follows again. */
const faults =
  (count: number, strike: (hosts: Hosts, leader: string) => Promise<unknown>) => async (hosts: Hosts) => {
    for (let k = 0; k < count; k++) {
      await strike(hosts, await leaderOf(hosts))
      await makesBlocks(hosts)
      await sleep(3_000)
    }
    return `${count} faults`
  }

const signal = (name: string, service: string) => `systemctl kill --kill-who=main -s ${name} ${service}`

const emptyMember =
  'systemctl stop ev-node ev-reth; rm -rf /var/lib/ev-reth/* /var/lib/ev-node/data /var/lib/ev-node/raft'

/**
 * Starts an archive full node on the host of DA, and names it `full-1` in the runbook. It begins with the data of a member,
 * which stays stopped: the others may have pruned the first blocks. The proxy has the usual ports there.
 */
async function startArchiveNode(hosts: Hosts, member: string): Promise<void> {
  const [home, ethUrl, address] = ['/root/full', 'http://127.0.0.1:18545', addressOf('da')]
  const read = async (path: string) => (await runOnHost(hosts, member, `cat ${path}`)).stdout
  const live = await read('/var/lib/ev-node/config/evnode.yaml')
  const evmFlags = (await read(unit)).match(/--evm\.(genesis-hash|fee-recipient)[ =]\w+/g) ?? expect.fail()
  await runOnHost(hosts, member, 'systemctl stop ev-node; systemctl stop ev-reth')
  await runOnHost(
    hosts,
    'da',
    `echo passphrase > /root/passphrase && evm init --home ${home} --chain_id ${hosts.chain} --evnode.node.aggregator=true --evnode.signer.passphrase_file /root/passphrase && rm -rf ${home}/data`,
  )
  for (const [from, to] of [
    ['/var/lib/ev-reth', 'client'],
    ['/var/lib/ev-node/data', 'data'],
    ['/var/lib/ev-node/config/genesis.json', 'config/genesis.json'],
    ['/etc/ev-reth/genesis.json', 'chain.json'],
    ['/etc/ev-node/jwt.hex', 'jwt.hex'],
  ])
    execFileSync('cp', ['-aT', `${hosts.dir}/m/${member}/root${from}`, `${hosts.dir}/m/da/root${home}/${to}`])
  const { text } = mergeConfig(live, {
    ...withoutRaft,
    'node.aggregator': false,
    'node.block_time': '250ms',
    'pruning.pruning_mode': 'disabled',
    'signer.signer_path': `${home}/config`,
    'rpc.address': '127.0.0.1:17331',
    'p2p.listen_address': `/ip4/${address}/tcp/7676`,
    'p2p.peers': readConfig(live).p2pPeers.join(','),
  })
  await runOnHost(hosts, 'da', `cat > ${home}/config/evnode.yaml`, text)
  await runOnHost(
    hosts,
    'da',
    `set -e; cd ${home}; rm -f client/discovery-secret client/known-peers.json client/reth.toml
    systemd-run --unit=full-client -E RUST_LOG=warn -E HOME=/root /usr/local/bin/ev-reth node ${flags.replace('--ws ', '')} --chain ${home}/chain.json --datadir ${home}/client \\
      --http --http.port 18545 --authrpc.port 8551 --authrpc.jwtsecret ${home}/jwt.hex --ipcpath /run/reth.ipc ${peerFlags(address, 30303)}
    until ss -Hltn | grep -q :18545; do sleep 1; done
    systemd-run --unit=full-node -p Restart=always -p RestartSec=2 -E HOME=/root evm start --home ${home} --evm.eth-url ${ethUrl} --evm.jwt-secret-file ${home}/jwt.hex ${evmFlags.join(' ')}`,
  )
  const others = hosts.names.filter((name) => name !== member)
  const head = await headOf(hosts, others)
  await until('the full node to follow', async () => {
    const { result } = await ask(hosts, call('eth_blockNumber'), ethUrl)
    return Number(result) >= head || undefined
  })
  const ssh = {
    host: address,
    user: 'root',
    identityFile: `${hosts.dir}/operator_key`,
    knownHostsFile: `${hosts.dir}/known_hosts`,
  }
  await writes({
    'traffic.fullNodes': [{ name: 'full-1', ssh, address, execution: { ethUrl } }],
    // Following so short a chain would be quicker.
    'execution.warmUp': 'copy',
  })(hosts, '')
}

/** Empties a member and repairs it. Returns the donor's name, and the figures. */
async function repairsEmptied(hosts: Hosts, node: string): Promise<[donor: string, said: string]> {
  await runOnHost(hosts, node, emptyMember)
  const beganMs = Date.now()
  const { said } = await expectReport(hosts, 0, `repair RUNBOOK ${node}`, 'repair')
  await makesBlocks(hosts)
  const [, donor = '', paused] = /client of (\S+) was paused for (\S+ \w+)/.exec(said) ?? expect.fail(said)
  const predicted = /pausing the execution client of \S+ for about (\S+ \w+)/.exec(said)?.[1]
  const seconds = Math.round((Date.now() - beganMs) / 1_000)
  return [donor, `${seconds} s; the donor ${donor} was paused for ${paused}, predicted ${predicted}`]
}

/** No node may meet a full client, however many calls wait. */
async function underCrowd(hosts: Hosts): Promise<string> {
  const since = Math.floor(Date.now() / 1_000)
  const crowd = spawn(script, [
    'within',
    process.execPath,
    '--import',
    'tsx',
    'test/bench/wallet-crowd.ts',
    proxy,
  ])
  const ended = outputOf(crowd, { says: 'the crowd', timeoutMs: 600_000 })
  let most = 0
  while (crowd.exitCode === null) {
    const { stdout } = await runOnHost(hosts, 'da', askProxy)
    const status = readProxyStatus(stdout)
    const { receipts } = status instanceof WhyNot ? expect.fail(status.why) : status.lanes
    most = Math.max(most, receipts?.running ?? 0)
    await sleep(2_000)
  }
  const { stdout, stderr } = await ended
  const logs = await onAll(hosts, `journalctl -u ev-node -o cat --since @${since}`)
  const refusals = logs.join('').match(/Too many (connections|requests)/gi)?.length ?? 0
  const said = `${most} calls waited at once; the nodes met ${refusals} refusals; answers ${stdout || stderr}`
  expect([refusals, most >= 2_000], said).toEqual([0, true])
  return said
}

/** Sends transactions of one sender, behind a gap in their nonces. Returns how many the pool took, and its last error. */
async function fillsPool(hosts: Hosts, count: number): Promise<[taken: number, error: string]> {
  const calls = (await behindGap(2_000_000, count)).map((raw) => call('eth_sendRawTransaction', raw))
  const errors = (await ask<Answer[]>(hosts, calls)).flatMap(({ error }) => error ?? [])
  return [count - errors.length, errors.at(-1)?.message ?? '']
}

export const beforeMigration: typeof stages = {
  "a flag for the single sequencer's client": async (hosts) => {
    const line = 'restart RUNBOOK --client-flag txpool.max-account-slots=1500'
    const { gapMs } = await expectReport(hosts, 0, line, 'restart')
    await onAll(hosts, 'grep -q slots=1500 /proc/$(pidof client)/cmdline')
    return `gap ${gapMs} ms`
  },
}

export const stages: Readonly<Record<string, (hosts: Hosts) => Promise<string>>> = {
  migration: async (hosts) => `gap ${(await migrates(hosts)).gapMs} ms`,
  'leader cut off at a block': faults(10, cutOffAtBlock),
  "leader's node killed": faults(6, (hosts, leader) => runOnHost(hosts, leader, signal('KILL', 'ev-node'))),
  "leader's client killed": faults(5, (hosts, leader) => runOnHost(hosts, leader, signal('KILL', 'ev-reth'))),
  "leader's client frozen for 8 s": faults(4, (hosts, leader) =>
    runOnHost(hosts, leader, `${signal('STOP', 'ev-reth')}; sleep 8; ${signal('CONT', 'ev-reth')}`),
  ),
  "leader's power cut": faults(5, (hosts, leader) =>
    hosts.fault('kill', leader).then(() => hosts.fault('boot', leader)),
  ),
  'a crowd of waiting calls': underCrowd,
  'upgrade of the clients': async (hosts) => {
    const build = join(hosts.stateDir, 'client')
    copyFileSync(process.env['EVHA_EL_BIN'] ?? '', build)
    appendFileSync(build, 'newer')
    const more = '--client-flag txpool.max-account-slots=300 --client-flag txpool.nolocals'
    const said = await restarts(hosts, `--client-binary ${build} ${more}`)
    await onAll(
      hosts,
      'cd /proc/$(pidof client) && tail -c 5 exe | grep -q newer && grep -q slots=300 cmdline',
    )
    const [taken, error] = await fillsPool(hosts, 400)
    expect(taken, error).toBeLessThanOrEqual(300)
    return `${said}; with txpool.nolocals the pool took ${taken} of 400 from one sender: ${error}`
  },
  'hard fork': async (hosts) => {
    const [spec, osakaTime] = [join(hosts.stateDir, 'spec.json'), Math.floor(Date.now() / 1_000) + 660]
    writeFileSync(spec, JSON.stringify({ ...labGenesis, config: { ...labGenesis.config, osakaTime } }))
    expect(await hasOsaka(hosts)).toBe(false)
    const said = await restarts(hosts, `--client-spec ${spec}`)
    await sleep(1_000 * (osakaTime + 2) - Date.now())
    await makesBlocks(hosts)
    expect(await hasOsaka(hosts)).toBe(true)
    return said
  },
  'all members at once': (hosts) =>
    restarts(
      hosts,
      ['--together', 'mode=all', 'keep_recent=600', 'interval=1s'].join(' --config pruning.pruning_'),
    ),
  'repair of an emptied member': async (hosts) => {
    const [node, old] = [await followerOf(hosts), Math.min(100, await headOf(hosts))]
    for (const host of hosts.names)
      await until(
        'pruned blocks',
        async () => (await hosts.rpcOf(host).block(old)).kind === 'missing' || undefined,
      )
    return (await repairsEmptied(hosts, node))[1]
  },
  'an archive full node as donor': async (hosts) => {
    const node = await followerOf(hosts)
    await startArchiveNode(hosts, node)
    const [donor, said] = await repairsEmptied(hosts, node)
    expect(donor, said).toBe('full-1')
    return said
  },
}
