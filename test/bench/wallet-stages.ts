// The life of an EVM chain under wallets: `script/bench wallets`. Each stage returns what it has measured, in words.

import { spawn } from 'node:child_process'
import { appendFileSync, copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { labGenesis } from '../../lab/genesis.ts'
import { cutOffAtBlock } from '../hosts/cut-off-at-block.ts'
import { unit } from '../hosts/found-chain.ts'
import { ethUrlOf, type Hosts, script } from '../hosts/hosts.ts'
import { withRoute } from '../hosts/users.ts'
import { outputOf } from '../output-of.ts'
import { followerOf, headOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { migrates, runs } from '../site/operator.ts'
import { did, onAll, until } from '../site/site.ts'
import type { WalletCount } from './wallet-main.ts'

const proxy = ethUrlOf('da')
const program = '/usr/local/bin/client'

/** Clients with a program that can be replaced, and the proxy. */
export async function prepare(hosts: Hosts, blockTime = '250ms'): Promise<void> {
  const flags =
    '--ws --engine.always-process-payload-attributes-on-canonical-head --debug.startup-sync-state-idle --engine.persistence-threshold 0 --engine.memory-block-buffer-target 0 --engine.cross-block-cache-size 16 --engine.disable-prewarming --log.file.max-files 0'
  await did(
    hosts,
    'node-1',
    `sed -i 's/block_time 1s/block_time ${blockTime} --evnode.node.scrape_interval 200ms/' ${unit}; systemctl stop ev-node`,
  )
  await onAll(
    hosts,
    `cp /usr/local/bin/ev-reth ${program}; sed -i 's|/usr/local/bin/ev-reth node|${program} node ${flags}|; /^Restart=/i Environment=RUST_LOG=warn' /etc/systemd/system/ev-reth.service
    systemctl daemon-reload; systemctl restart ev-reth; until ss -Hltn | grep -q :8545; do sleep 1; done; sync -f /`,
  )
  await did(hosts, 'node-1', 'systemctl start ev-node')
  await makesBlocks(hosts, 'node-1')
  appendFileSync(hosts.runbook, 'raft: { waiveSlowerBlocks: bench }\n')
  await withRoute(hosts)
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
  const { nodes = [] } = await runs(hosts, 0, `restart RUNBOOK ${options}`, 'restart')
  return `gap ${Math.max(...nodes.map(({ gapMs }) => gapMs))} ms`
}

/** Osaka brings the opcode CLZ. */
async function hasOsaka(hosts: Hosts): Promise<boolean> {
  const call = '{"jsonrpc":"2.0","id":1,"method":"eth_call","params":[{"data":"0x5f1e00"},"latest"]}'
  return (await did(hosts, 'da', `curl -s --json @- ${proxy}`, call)).stdout.includes('"result"')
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

export const stages: Readonly<Record<string, (hosts: Hosts) => Promise<string>>> = {
  migration: async (hosts) => `gap ${(await migrates(hosts)).gapMs} ms`,
  'upgrade of the clients': async (hosts) => {
    const build = join(hosts.stateDir, 'client')
    copyFileSync(process.env['EVHA_EL_BIN'] ?? '', build)
    appendFileSync(build, 'newer')
    const said = await restarts(hosts, `--client-binary ${build} --client-flag txpool.max-account-slots=2000`)
    await onAll(
      hosts,
      'cd /proc/$(pidof client) && tail -c 5 exe | grep -q newer && grep -q slots=2000 cmdline',
    )
    return said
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
  'leader cut off at a block': faults(10, cutOffAtBlock),
  "leader's node killed": faults(6, (hosts, leader) => did(hosts, leader, signal('KILL', 'ev-node'))),
  "leader's client killed": faults(5, (hosts, leader) => did(hosts, leader, signal('KILL', 'ev-reth'))),
  "leader's client frozen for 8 s": faults(4, (hosts, leader) =>
    did(hosts, leader, `${signal('STOP', 'ev-reth')}; sleep 8; ${signal('CONT', 'ev-reth')}`),
  ),
  "leader's power cut": faults(5, (hosts, leader) =>
    hosts.fault('kill', leader).then(() => hosts.fault('boot', leader)),
  ),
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
    await did(
      hosts,
      node,
      'systemctl stop ev-node ev-reth; rm -rf /var/lib/ev-reth/* /var/lib/ev-node/data /var/lib/ev-node/raft',
    )
    const beganMs = Date.now()
    const { said } = await runs(hosts, 0, `repair RUNBOOK ${node}`, 'repair')
    await makesBlocks(hosts)
    return `${Math.round((Date.now() - beganMs) / 1_000)} s; the donor ${/was paused for \S+ \w+/.exec(said)?.[0] ?? expect.fail(said)}`
  },
}
