import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { executionRpc } from '../src/evnode/rpc/execution-rpc.ts'
import { urlTarget } from '../src/evnode/rpc/json-rpc.ts'
import { peerFlags } from './execution/command-line.ts'
import { labGenesis } from './genesis.ts'
import type { Host } from './host.ts'
import { hostFiles, type LabExecution, type LabHost, type LabInfo } from './layout.ts'
import type { LabPlan } from './plan.ts'
import { readJournalLines } from './systemd/journal-files.ts'
import { systemctl } from './systemd/systemctl.ts'

const feeRecipient = '0x00000000000000000000000000000000000000fe'
/** Real clients first make their databases, all at the same time. */
const upTimeoutMs = 90_000
const askTimeoutMs = 1_000
/** After this many ends a client does not come up. */
const endsMax = 2
/** Enough for a refused flag and the first lines of the usage. */
const wordLinesMax = 8

/**
 * Starts an execution client on every host. Returns the settings that the chain's nodes need, from the clients' own
 * answers.
 */
export async function startClients(
  plan: LabPlan,
  hosts: ReadonlyMap<string, Host>,
): Promise<NonNullable<LabInfo['evm']>> {
  for (const one of plan.hosts) {
    const host = hosts.get(one.name)
    if (host === undefined || one.execution === undefined) continue
    installClient(one)
    await systemctl(host, ['enable', one.execution.unit])
    await systemctl(host, ['start', one.execution.unit])
  }
  const hashes = await Promise.all(plan.hosts.map((one) => genesisHashOf(one, hosts.get(one.name))))
  return { chainId: labGenesis.config.chainId, genesisHash: hashes[0] ?? '', feeRecipient }
}

function installClient(host: LabHost): void {
  const { genesisFile, jwtSecretFile, dataDir, unit } = clientOf(host)
  const { units } = hostFiles(host.dir)
  for (const dir of [dirname(genesisFile), dirname(jwtSecretFile), dataDir, units])
    mkdirSync(dir, { recursive: true })
  writeFileSync(genesisFile, JSON.stringify(labGenesis, undefined, 2))
  writeFileSync(jwtSecretFile, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 })
  writeFileSync(join(units, unit), unitText(host))
}

/** Resolves when the client answers; fails when it ends repeatedly. */
async function genesisHashOf(one: LabHost, host: Host | undefined): Promise<string> {
  const { name } = one
  const { ethUrl, unit } = clientOf(one)
  const target = urlTarget(ethUrl)
  if (target === undefined) throw new Error(`${name} has no execution client`)
  const open = async () => connect({ host: target.host, port: target.port })
  const deadlineMs = Date.now() + upTimeoutMs
  for (;;) {
    const first = await executionRpc(open, target, { timeoutMs: askTimeoutMs }).block(0)
    if (first.kind === 'ok') return first.value.hash
    if ((host?.service(unit)?.restarts ?? 0) >= endsMax)
      throw new Error(`the execution client of ${name} ends at each start: ${lastWordsOf(host, unit)}`)
    if (Date.now() > deadlineMs)
      throw new Error(`the execution client of ${name} did not answer within ${upTimeoutMs / 1_000} s`)
    await sleep(50)
  }
}

/** The program's own last lines, in one line. */
function lastWordsOf(host: Host | undefined, unit: string): string {
  const lines = host === undefined ? [] : readJournalLines(host.files.journal, unit)
  const said = lines
    .map(({ message }) => message.trim())
    .filter((text) => text !== '' && !text.startsWith(unit))
  return said.slice(-wordLinesMax).join(' | ') || 'it said nothing'
}

function clientOf({ execution, name }: LabHost): LabExecution {
  if (execution === undefined) throw new Error(`${name} has no execution client`)
  return execution
}

/** The clients take admin and debug calls on their socket, as in ev-node's own compose file; one takes them over HTTP instead. */
const adminFlags = ({ name, dir }: LabHost) =>
  name === 'node-3'
    ? '--ipcdisable --http.api eth,net,web3,txpool,admin,debug'
    : `--ipcpath ${join(hostFiles(dir).run, 'reth.ipc')} --http.api eth,net,web3,txpool`

function unitText(host: LabHost): string {
  const { dir } = host
  const execution = clientOf(host)
  const eth = new URL(execution.ethUrl)
  const engine = new URL(execution.engineUrl)
  return `[Unit]
Description=execution client
After=network-online.target

[Service]
ExecStart=${join(hostFiles(dir).bin, 'ev-reth')} node --chain ${execution.genesisFile} --datadir ${execution.dataDir} \\
  --http --http.addr ${eth.hostname} --http.port ${eth.port} \\
  --authrpc.addr ${engine.hostname} --authrpc.port ${engine.port} --authrpc.jwtsecret ${execution.jwtSecretFile} \\
  ${peerFlags(host.address, Number(engine.port) + 1)} ${adminFlags(host)} \\
  --debug.startup-sync-state-idle --engine.always-process-payload-attributes-on-canonical-head \\
  --engine.persistence-threshold 0 --engine.memory-block-buffer-target 0
Restart=on-failure
RestartSec=1s

[Install]
WantedBy=multi-user.target
`
}
