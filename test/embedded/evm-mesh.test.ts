// @module-tag safety
// @module-tag shard-7
// Users talk to a full node, as in ev-node's guides. With EVHA_NODE_BIN and EVHA_EL_BIN the real programs run.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parseDocument } from 'yaml'
import { labControl } from '../../lab/control.ts'
import { hostFiles, type LabHost } from '../../lab/layout.ts'
import { peerIdOf } from '../../src/evnode/peer-id.ts'
import { enodeOf, idOfSecret } from '../../src/evnode/reth-network.ts'
import { isGeth } from '../go-ethereum/as-ev-reth.ts'
import { ask, whileFlowing } from '../go-ethereum/traffic.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { shownOf } from './chain.ts'
import { confirm, does, evha, type Lab, withLab } from './lab.ts'
import { expectMesh } from './mesh.ts'

const [node, client] = ['ev-node.service', 'ev-reth.service']
const isReal = process.env['EVHA_EL_BIN'] !== undefined
/** Four nodes with their clients must keep up on a busy machine. */
const blockTime = isReal ? '1s' : '300ms'
/** A real client's first block may take a minute. */
const patience = { timeout: isReal ? 300_000 : 60_000, interval: 250 }

const addressOf = ({ address, p2pPort, dir }: LabHost) =>
  `/ip4/${address}/tcp/${p2pPort}/p2p/${peerIdOf(readFileSync(join(hostFiles(dir).home, 'config/node_key.json'), 'utf8'))}`

/** Starts a full node whose client knows only the sequencer's. Returns the runbook of three members that names it. */
async function withFullNode(lab: Lab, source: LabHost, full: LabHost): Promise<string> {
  const { bin, home, units } = hostFiles(full.dir)
  const { ethUrl, engineUrl, jwtSecretFile } = full.execution ?? {}
  const id = idOfSecret(readFileSync(join(hostFiles(source.dir).clientData, 'discovery-secret'), 'utf8'))
  const enode = enodeOf(id ?? '', source.address, Number(new URL(engineUrl ?? '').port) + 1)
  const clientUnit = readFileSync(join(units, client), 'utf8')
  writeFileSync(join(units, client), clientUnit.replace(' --http ', ` --trusted-peers ${enode} --http `))
  await does(lab, full.name, `systemctl daemon-reload; systemctl restart ${client}; evm init --home ${home}`)
  copyFileSync(join(hostFiles(source.dir).home, 'config/genesis.json'), join(home, 'config/genesis.json'))
  const flags = [
    `--home ${home} --evnode.node.block_time ${blockTime} --evnode.rpc.address ${full.rpc}`,
    `--evnode.da.address ${lab.da.address} --evnode.da.namespace ${lab.da.namespace}`,
    `--evnode.p2p.listen_address /ip4/${full.address}/tcp/${full.p2pPort} --evnode.p2p.peers ${addressOf(source)}`,
    `--evm.eth-url ${ethUrl} --evm.engine-url ${engineUrl} --evm.jwt-secret-file ${jwtSecretFile}`,
    `--evm.genesis-hash ${lab.evm?.genesisHash} --evm.fee-recipient ${lab.evm?.feeRecipient}`,
  ]
  const unit = `[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=${bin}/evm start ${flags.join(' ')}\nRestart=always\nRestartSec=1s\n`
  writeFileSync(join(units, node), unit)
  await does(lab, full.name, `systemctl daemon-reload; systemctl start ${node}`)
  const path = withSomeNodes(lab.runbook, 'node-1', 'node-2', 'node-3')
  const runbook = parseDocument(readFileSync(path, 'utf8'))
  const { ssh, address } = full
  runbook.set('traffic', { fullNodes: [{ name: 'full-1', ssh, address, execution: { ethUrl, engineUrl } }] })
  runbook.setIn(['p2p', 'fullNodes'], [addressOf(full)])
  writeFileSync(path, String(runbook))
  return path
}

async function leaderOf(members: readonly LabHost[]): Promise<LabHost | undefined> {
  const said = await Promise.all(
    members.map(({ rpc }) =>
      fetch(`http://${rpc}/raft/node`, { signal: AbortSignal.timeout(2_000) }).then(
        (answer) => answer.text(),
        () => '',
      ),
    ),
  )
  return members.find((_, i) => /is_leader":\s*true/.test(said[i] ?? ''))
}

/** Waits until the full node has a further block with a transaction. */
async function transfersArrive(url: string): Promise<void> {
  const head = async () => Number(await ask(url, 'eth_blockNumber', []))
  let seen = await head()
  const hasOne = async () => {
    for (const last = await head(); seen < last; seen++)
      if (
        Number(await ask(url, 'eth_getBlockTransactionCountByNumber', [`0x${(seen + 1).toString(16)}`])) > 0
      )
        return true
    return false
  }
  await expect.poll(hasOne, { ...patience, message: 'no transfer gets into a block' }).toBe(true)
}

test.skipIf(isGeth)(
  'transfers sent only to a full node survive a migration, a killed leader, a restarted client and the loss of node-1',
  { timeout: 6 * patience.timeout },
  () =>
    withLab(
      5,
      async (lab) => {
        const [source, second, third, full, spare] = lab.hosts as [
          LabHost,
          LabHost,
          LabHost,
          LabHost,
          LabHost,
        ]
        const members = [source, second, third]
        await does(lab, spare.name, `systemctl stop ${client}`)
        const unit = join(hostFiles(source.dir).units, node)
        writeFileSync(unit, readFileSync(unit, 'utf8').replace('block_time 100ms', `block_time ${blockTime}`))
        await does(lab, source.name, `systemctl daemon-reload; systemctl restart ${node}`)
        const runbook = await withFullNode(lab, source, full)
        const url = full.execution?.ethUrl ?? ''
        await expect.poll(() => ask(url, 'eth_blockNumber', []).then(Number), patience).toBeGreaterThan(0)
        const started = await shownOf(lab, source.name, 'InvocationID', client)

        const { transfers } = await whileFlowing(
          { urls: [url], chainId: lab.evm?.chainId ?? 0, everyMs: 500 },
          async () => {
            await transfersArrive(url)
            const args = [
              'migrate',
              runbook,
              '--state-dir',
              lab.stateDir,
              ...confirm(lab, 'cutover', 'commit', 'finish'),
            ]
            const made = await evha(args, undefined, {}, 3 * patience.timeout)
            expect(made.code, made.stderr).toBe(0)
            expect(await shownOf(lab, source.name, 'InvocationID', client)).toBe(started)
            await transfersArrive(url)

            await expect.poll(() => leaderOf(members), patience).toBeDefined()
            await does(
              lab,
              ((await leaderOf(members)) ?? source).name,
              `systemctl kill --signal=KILL ${node}`,
            )
            await transfersArrive(url)

            await does(lab, second.name, `systemctl restart ${client}`)
            const head = Number(await ask(url, 'eth_blockNumber', []))
            for (const { execution } of members)
              await expect
                .poll(() => ask(execution?.ethUrl ?? '', 'eth_blockNumber', []).then(Number), patience)
                .toBeGreaterThan(head + 10)
            const checked = await lab.evha('check', runbook, '--json')

            await does(
              lab,
              source.name,
              `for unit in ${client} ${node}; do systemctl kill --signal=KILL $unit; systemctl stop $unit; done`,
            )
            await labControl(lab.stateDir, 'refuse-links', source.name)
            await expect.poll(() => leaderOf([second, third]), patience).toBeDefined()
            await transfersArrive(url)
            await transfersArrive(url)

            expectMesh(checked.stdout)
            expect(made.stdout + made.stderr).toMatch(
              /the pending transaction 0x\w+\S+ was seen in all 4 pools/,
            )
          },
        )
        const end = await transfers
        process.stdout.write(`transfers to the full node: ${JSON.stringify(end)}\n`)
        expect(end).toMatchObject({ missing: [], twice: [] })
        expect(end.taken).toBeGreaterThan(20)
        expect(lab.signedTwice()).toEqual([])
      },
      '--evm',
    ),
)
