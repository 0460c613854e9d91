import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join, resolve } from 'node:path'
import { EvhaError, usage } from '../src/base/errors.ts'
import { exchange } from '../src/evnode/rpc/exchange.ts'
import { nodeRpc } from '../src/evnode/rpc/rpc.ts'
import { labControl } from './control.ts'
import { clearRemains } from './down.ts'
import { hostFiles, type LabInfo, labFiles } from './layout.ts'
import { type LabPlan, planLab } from './plan.ts'

export type { LabHost, LabInfo } from './layout.ts'

export interface LabOptions {
  readonly stateDir: string
  readonly nodes: 3 | 5 | 7
  /** Blocks every 100 ms; for tests. */
  readonly fast: boolean
  /** The distance of the hosts: the round trip of every SSH connection; 0 by default. */
  readonly rttMs?: number
  readonly chain?: string
  /** Hosts with SSH, DA and the node's binary but no chain, for a bootstrap. */
  readonly bare?: boolean
  /** A chain whose nodes drive execution clients, one on each host: stand-ins, or EVHA_EL_BIN. */
  readonly evm?: boolean
  /** Users reach the chain through a proxy, which the runbook names. */
  readonly proxy?: boolean
}

/** How many blocks the lab must have before it counts as up. */
const firstBlocks = 3
const upTimeoutMs = 60_000
/** Real execution clients first make their databases, and their blocks take a second. */
const upWithRealClientsTimeoutMs = 150_000

/**
 * Starts a lab, or returns the running one. Resolves when its chain makes blocks, or, without a chain, when its hosts
 * are up.
 */
export async function labUp(wanted: LabOptions): Promise<LabInfo> {
  const { stateDir, nodes, rttMs = 0, chain = 'lab-chain', evm = false, bare = false } = wanted
  refuseElsewhere()
  const clientBinary = evm ? programNamed('EVHA_EL_BIN') : undefined
  // A real client's blocks are at least a second apart.
  const fast = wanted.fast && clientBinary === undefined
  const running = await labInfo(stateDir)
  if (running !== undefined) return sameLab(running, { nodes, fast, evm, rttMs, bare })
  const files = labFiles(stateDir)
  await clearRemains(stateDir)
  for (const dir of [files.dir, files.root]) mkdirSync(dir, { recursive: true, mode: 0o755 })
  const built = resolve(import.meta.dirname, '..')
  const plan = await planLab({
    stateDir,
    nodes,
    fast,
    evm,
    bare,
    proxy: wanted.proxy === true && !bare,
    rttMs,
    chain,
    built,
    nodeBinary: programNamed('EVHA_NODE_BIN'),
    clientBinary,
  })
  writeFileSync(files.plan, JSON.stringify(plan), { mode: 0o600 })
  const log = openSync(files.log, 'a')
  const daemon = spawn(process.execPath, [join(built, 'lab', 'daemon.js'), files.plan], {
    detached: true,
    stdio: ['ignore', log, log],
    env: { ...process.env, EVHA_LAB_SOCKET: files.socket, EVHA_LAB_HOST: '' },
  })
  daemon.unref()
  let ended = false
  daemon.once('exit', () => {
    ended = true
  })
  const timeoutMs = clientBinary === undefined ? upTimeoutMs : upWithRealClientsTimeoutMs
  const deadlineMs = Date.now() + timeoutMs
  const isUp = async () =>
    existsSync(files.info) &&
    (bare || (await hasBlocks(plan.hosts[0]?.rpc ?? ''))) &&
    (await proxyAnswers(plan))
  while (!(await isUp())) {
    if (ended || Date.now() > deadlineMs)
      throw await notUp(
        stateDir,
        ended ? 'its process ended' : `no ${firstBlocks} blocks within ${timeoutMs / 1_000} s`,
      )
    await new Promise((wake) => setTimeout(wake, 100))
  }
  return JSON.parse(readFileSync(files.info, 'utf8')) as LabInfo
}

/** The program that the variable names in place of a stand-in. */
function programNamed(variable: string): string | undefined {
  const path = process.env[variable]
  return path === undefined || path === '' ? undefined : resolve(path)
}

/** The running lab of a state directory; undefined if absent. */
export async function labInfo(stateDir: string): Promise<LabInfo | undefined> {
  try {
    return JSON.parse(await labControl(stateDir, 'status')) as LabInfo
  } catch {
    return undefined
  }
}

function sameLab(
  running: LabInfo,
  { nodes, fast, evm, rttMs, bare }: Required<Pick<LabOptions, 'nodes' | 'fast' | 'evm' | 'rttMs' | 'bare'>>,
): LabInfo {
  const isBare = running.bare === true
  const same =
    running.hosts.length === nodes && running.fast === fast && running.rttMs === rttMs && isBare === bare
  if (same && (running.evm !== undefined) === evm) return running
  throw usage(
    `a lab of ${running.hosts.length} ${isBare ? 'bare ' : ''}hosts${running.evm === undefined ? '' : ' of an EVM chain'}${running.fast ? ', fast,' : ''} ${running.rttMs > 0 ? `, ${running.rttMs} ms away,` : ''} runs here already`,
    '`evha lab down` first, or give another --state-dir',
  )
}

async function hasBlocks(rpc: string): Promise<boolean> {
  const [host = '', port = ''] = rpc.split(':')
  const open = async () => connect({ host, port: Number(port) })
  const state = await nodeRpc(open, { timeoutMs: 1_000 }).state()
  return state.kind === 'ok' && state.value.lastBlockHeight >= firstBlocks
}

async function proxyAnswers({ proxy, txPort }: LabPlan): Promise<boolean> {
  if (proxy === undefined) return true
  const open = async () => connect({ host: proxy.address, port: txPort })
  return (await exchange(open, { method: 'GET', path: '/', timeoutMs: 1_000 })).kind === 'answer'
}

async function notUp(stateDir: string, why: string): Promise<EvhaError> {
  const files = labFiles(stateDir)
  const journal = join(hostFiles(join(files.root, 'node-1')).journal, 'ev-node.service.log')
  const tail = [files.log, journal]
    .flatMap((path) => (existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n').slice(-3) : []))
    .join(' | ')
  await clearRemains(stateDir)
  return new EvhaError({
    kind: 'failed',
    message: `the lab did not come up: ${why}: ${tail.slice(-1_500)}`,
    changedAnything: 'no',
    retryable: true,
    hint: 'try `evha lab up` once more',
  })
}

function refuseElsewhere(): void {
  if (process.platform === 'linux') return
  throw usage(
    'the embedded lab needs Linux: its hosts have addresses 127.0.0.11 and up, and their locks are flocks',
    'rehearse on staging hosts instead',
  )
}
