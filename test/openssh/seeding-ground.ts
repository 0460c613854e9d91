// Hosts that are directories of this machine, each with its own real sshd and login.

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach } from 'vitest'
import type { Command } from '../../src/base/command.ts'
import { closeDirectCopy, directWays } from '../../src/host/copy/direct-ways.ts'
import { copyPass } from '../../src/host/copy/store-pass.ts'
import { openSsh } from '../../src/remote/ssh/ssh.ts'
import { realOps } from '../../src/run/state/remote-ops.ts'
import { type LoadedRunbook, runbookFromText } from '../../src/runbook/load.ts'
import type { Host, StepContext } from '../../src/step-kit/step.ts'
import { toPeers } from '../../src/step-kit/step.ts'
import { makeKey, type Sshd, startSshd } from './openssh.ts'

interface Ground {
  readonly dir: string
  readonly context: StepContext
  readonly told: string[]
  readonly sshds: readonly Sshd[]
  /** The authorized keys of a node's login. */
  keys(node: string): string
  data(node: string): string
}

export let ground: Ground

/** Lays the hosts for a suite, and empties the peers' stores before each test. */
export function useGround(): void {
  beforeAll(async () => {
    ground = await layGround()
  })
  beforeEach(() => {
    ground.told.length = 0
    for (const node of ['node-2', 'node-3']) {
      rmSync(ground.data(node), { recursive: true })
      mkdirSync(join(ground.data(node), 'testapp'), { recursive: true })
    }
  })
  afterAll(async () => {
    await Promise.all(ground.context.nodes.map(({ remote }) => remote.close()))
    await Promise.all(ground.sshds.map((one) => one.stop()))
    rmSync(ground.dir, { recursive: true, force: true })
  })
}

/** One pass beside a running chain; returns the bytes that it moved. */
export async function seed(nodes?: readonly Host[], more: Partial<StepContext> = {}): Promise<number> {
  const all = nodes ?? ground.context.nodes
  const context: StepContext = {
    ...ground.context,
    nodes: all,
    source: all[0] as Host,
    peers: all.slice(1),
    ...more,
  }
  const ways = directWays(toPeers(context), 60)
  const { bytes } = await copyPass(toPeers(context), { source: 'hot', ways })
  await closeDirectCopy(toPeers(context))
  return bytes
}

export function expectEqualStores(...nodes: string[]): void {
  for (const node of nodes)
    execFileSync('diff', ['-r', '--exclude=LOCK', ground.data('node-1'), ground.data(node)], {
      stdio: 'pipe',
    })
}

async function layGround(): Promise<Ground> {
  const dir = mkdtempSync(join(tmpdir(), 'evha-seeding-'))
  const operator = makeKey(join(dir, 'operator_key'))
  const runbook = layRunbook(dir)
  const sshds: Sshd[] = []
  const nodes: Host[] = []
  for (const spec of runbook.nodes) {
    const own = join(dir, spec.name)
    for (const one of ['.ssh', 'run', 'home/data/testapp']) mkdirSync(join(own, one), { recursive: true })
    const authorizedKeysFile = join(own, '.ssh', 'authorized_keys')
    writeFileSync(authorizedKeysFile, readFileSync(`${operator}.pub`), { mode: 0o600 })
    // The operator's login does not depend on that file.
    const sshd = await startSshd({
      dir: own,
      address: spec.address,
      authorizedKeysFile: `${authorizedKeysFile} ${operator}.pub`,
      extra: [`SetEnv HOME=${own}`, 'MaxStartups 100'],
    })
    sshds.push(sshd)
    writeFileSync(join(own, 'known_hosts'), sshd.knownHostsLine)
    const remote = openSsh({
      name: spec.name,
      host: spec.address,
      port: sshd.port,
      user: userInfo().username,
      identityFiles: [operator],
      knownHostsFiles: [join(own, 'known_hosts')],
      sudo: false,
    })
    nodes.push({ spec, remote })
  }
  const told: string[] = []
  const data = (node: string) => join(dir, node, 'home', 'data')
  writeFileSync(join(data('node-1'), 'testapp', '000001.sst'), randomBytes(1024 * 1024))
  writeFileSync(join(data('node-1'), 'testapp', '000001.vlog'), randomBytes(4096))
  truncateSync(join(data('node-1'), 'testapp', '000001.vlog'), 64 * 1024 * 1024)
  const [source] = nodes
  if (source === undefined) throw new Error('no source')
  const signal = new AbortController().signal
  const context = {
    run: 'demo-20260101T000000-abcd',
    runbook,
    nodes,
    source,
    peers: nodes.slice(1),
    facts: { check: { dataBytes: 1, user: '' } },
    dryRun: false,
    signal,
    ops: realOps(signal),
    // No node runs on these stores.
    rpc: () => ({ counter: async () => ({ kind: 'missing' }) }),
    tell: (text: string) => void told.push(text),
    passing: () => undefined,
    now: () => Date.now(),
    sleep: (ms: number) => new Promise((wake) => setTimeout(wake, ms)),
  } as unknown as StepContext
  return {
    dir,
    context,
    told,
    sshds,
    data,
    keys: (node) => readFileSync(join(dir, node, '.ssh', 'authorized_keys'), 'utf8'),
  }
}

function layRunbook(dir: string): LoadedRunbook {
  const node = (k: number) =>
    `  - { name: node-${k}, ssh: root@127.0.0.1${k}, address: 127.0.0.1${k}, home: ${dir}/node-${k}/home, paths: { units: ${dir}/node-${k}/units, evha: ${dir}/node-${k}/evha, run: ${dir}/node-${k}/run } }`
  return runbookFromText(
    `version: 1
chain: demo
node:
  binary: /bin/node
  db: testapp
nodes:
${[1, 2, 3].map(node).join('\n')}
source: node-1
copy: { via: direct }
`,
    'test',
  )
}

/** These hosts have no systemd to name the node's user, who is root. */
export const withoutSystemd = (command: Command): Command =>
  command.says.startsWith('read the state of') ? { ...command, argv: ['echo', 'User='] } : command
