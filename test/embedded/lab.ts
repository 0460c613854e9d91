import { spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import type { Readable } from 'node:stream'
import { labDown } from '../../lab/down.ts'
import type { LabInfo } from '../../lab/layout.ts'
import { hostFiles } from '../../lab/layout.ts'
import type { Open } from '../../src/evnode/rpc/exchange.ts'
import { nodeRpc } from '../../src/evnode/rpc/rpc.ts'
import { withKeys } from '../fixes.ts'
import { labEnvironment } from '../go-ethereum/as-ev-reth.ts'
import { heldToSchema } from '../json-held.ts'
import { type Ended, outputOf } from '../output-of.ts'
import { withLogs } from '../site/keep-logs.ts'
import type { Site } from '../site/site.ts'
import { SecretWatch } from './secret-watch.ts'

const main = join(import.meta.dirname, '..', '..', 'dist', 'cli', 'main.js')
/** Far more than any command needs, and less than a test has. */
export const evhaTimeoutMs = 400_000
const onHostTimeoutMs = 60_000

/** Runs the built evha without a terminal. `onStart` gets the process, for signals, and its output. */
export function evha(
  args: readonly string[],
  onStart: (kill: (signal: NodeJS.Signals) => void, stdout: Readable, stderr: Readable) => void = () =>
    undefined,
  env: Readonly<Record<string, string>> = {},
  timeoutMs = evhaTimeoutMs,
): Promise<Ended> {
  const child = spawn(process.execPath, [main, ...args], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  onStart((signal) => child.kill(signal), child.stdout, child.stderr)
  return outputOf(child, { says: `evha ${args.join(' ')}`, timeoutMs }).then((ended) => {
    // An evha that was killed in the middle of a line promises no valid output.
    if (ended.code !== null) heldToSchema(args, ended.stdout)
    return ended
  })
}

export interface Lab extends LabInfo, Site {}

/** A fast lab for one test, which is always taken down and removed. */
export async function withLab(
  nodes: 3 | 5 | 7,
  work: (lab: Lab) => Promise<void>,
  ...options: string[]
): Promise<void> {
  const [lab, down] = await startLab(nodes, ...options)
  let worked = false
  try {
    await work(lab)
    worked = true
  } catch (thrown) {
    throw await withLogs(thrown, lab)
  } finally {
    // The test's own failure is reported first.
    await down().catch((leak: unknown) => {
      if (worked) throw leak
    })
  }
}

/** The option for a lab with its proxy. Other labs have none, because each process costs the tests time. */
export const withProxy = 'with its proxy'

/**
 * A fast lab, and the function that takes it down. That function throws when a secret was left
 * anywhere.
 */
export async function startLab(
  nodes: 3 | 5 | 7,
  ...options: string[]
): Promise<[lab: Lab, down: () => Promise<void>]> {
  const stateDir = mkdtempSync(join(tmpdir(), 'evha-embedded-'))
  const gone = async () => {
    await labDown({ stateDir })
    rmSync(stateDir, { recursive: true, force: true })
  }
  const flags = options.includes(withProxy)
    ? options.filter((one) => one !== withProxy)
    : [...options, '--no-proxy']
  const up = await evha(
    ['lab', 'up', '--fast', '--nodes', String(nodes), '--state-dir', stateDir, '--json', ...flags],
    undefined,
    labEnvironment(stateDir),
  )
  if (up.code !== 0) {
    await gone()
    throw new Error(`lab up: ${up.stderr}`)
  }
  const info = JSON.parse(up.stdout) as LabInfo
  // A busy machine is slow: it would overrun the lab's budget, and leaders would miss its short lease.
  const patient = { 'window.budgetSeconds': 120, 'raft.timing': 'auto' }
  writeFileSync(info.runbook, withKeys(readFileSync(info.runbook, 'utf8'), patient))
  const watch = new SecretWatch(info)
  const down = async () => {
    let leaked: string[]
    try {
      leaked = watch.end()
    } finally {
      await gone()
    }
    if (leaked.length > 0) throw new Error(`secrets were left behind:\n${leaked.join('\n')}`)
  }
  const lab: Lab = {
    ...info,
    evha: async (...args) => {
      const ended = await evha([...args, '--state-dir', stateDir])
      watch.heard(`what evha ${args[0]} printed`, `${ended.stdout}${ended.stderr}`)
      return ended
    },
    killedAt: (place, ...args) =>
      evha([...args, '--state-dir', stateDir], undefined, { EVHA_CRASH_AT: place }),
    on: (host, command, stdin = '') => onHost(join(info.root, host), command, stdin),
    names: info.hosts.map(({ name }) => name),
    rpcOf: (host) =>
      nodeRpc(openOf(`http://${info.hosts.find(({ name }) => name === host)?.rpc}`), { timeoutMs: 10_000 }),
    raftLogOf: (host) => join(hostFiles(join(info.root, host)).home, 'raft', 'raft-log.db'),
    openDa: openOf(info.da.address),
  }
  return [lab, down]
}

/**
 * Configs, units and the like by content. Data, Raft directories and logs are left out, because they change while the
 * chain runs.
 */
export function filesOf(lab: LabInfo): Map<string, string> {
  return new Map(
    [...allFilesOf(lab)].filter(([path]) => !/\/(data|raft)\//.test(path) && !path.endsWith('.log')),
  )
}

/** Null for a file that a running node renamed or removed after it was listed. */
function readUnlessGone(path: string): string | null {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

/** Every file below the lab's root by its content, and preallocated ones by size and time. */
function allFilesOf(lab: LabInfo): Map<string, string> {
  const found = new Map<string, string>()
  for (const entry of readdirSync(lab.root, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    const seen = statSync(path, { throwIfNoEntry: false })
    if (seen?.isFile() !== true) continue
    const content = seen.size > 1_000_000 ? `${seen.size} ${seen.mtimeMs}` : readUnlessGone(path)
    if (content !== null) found.set(relative(lab.root, path), content)
  }
  return found
}

function openOf(url: string): Open {
  const { hostname, port } = new URL(url)
  return async () => connect(Number(port), hostname)
}

function onHost(dir: string, command: string, stdin: string): Promise<Ended> {
  const child = spawn('sh', ['-c', `. ./bin/host-env\n${command}`], { cwd: dir })
  child.stdin.on('error', () => undefined).end(stdin)
  return outputOf(child, { timeoutMs: onHostTimeoutMs })
}
