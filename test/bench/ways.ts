// Four ways from one sequencer to a cluster. Each prepares as much as it can before the window, then cuts over.

import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeTiming, type Timing } from '../../src/evnode/config/timing.ts'
import type { Report } from '../../src/run/api.ts'
import { addressOf, type Hosts, hostsDir, run, script } from '../hosts/hosts.ts'
import { peakMbIn, tellsPeak } from '../peak-memory.ts'
import { confirm } from '../site/site.ts'
import { prepareMembers } from './arena.ts'

export interface Way {
  /** The name for `--rounds`. */
  readonly key: string
  readonly name: string
  /** Runs while the chain does, and is not counted. */
  prepare(hosts: Hosts, fullNodes?: readonly string[]): Promise<void>
  cutover(hosts: Hosts): Promise<EvhaFigures | undefined>
  /** Ends everything that would outlive the round. */
  after?(hosts: Hosts): Promise<unknown>
}

/** Figures of evha's own runs, in addition to the blocks. */
export interface EvhaFigures {
  readonly checkMs: number
  readonly memoryMb: number
  readonly seededBytes: number
  readonly seedMs: number
  readonly report: Report
}

const baselines = join(import.meta.dirname, 'baselines')
/** The public guide's example, which is in each of its configs. */
const guideTiming: Timing = { heartbeatMs: 92, electionMs: 368, leaseMs: 46, sendMs: 50 }

const evha: Way = {
  key: 'evha',
  name: 'evha',
  prepare: () => Promise.resolve(),
  async cutover(hosts) {
    const startedAt = performance.now()
    const checked = await hosts.evha('check', hosts.runbook, '--json')
    const checkMs = performance.now() - startedAt
    if (checked.code !== 0) throw new Error(checked.stdout + checked.stderr)
    const { code, stdout, stderr } = await run(
      script,
      [
        'within',
        process.execPath,
        join('dist', 'cli', 'main.js'),
        'migrate',
        hosts.runbook,
        '--json',
        '--state-dir',
        hosts.stateDir,
        ...confirm(hosts, 'cutover', 'commit', 'finish'),
      ],
      { env: tellsPeak },
    ).ended
    if (code !== 0) throw new Error(stderr)
    const report = JSON.parse(stdout) as Report
    const seed = report.steps.find(({ state }) => state.includes('seedData'))
    return {
      checkMs,
      memoryMb: peakMbIn(stderr),
      seededBytes: report.bytesSeeded,
      seedMs: seed?.durationMs ?? Number.NaN,
      report,
    }
  },
}

const guide: Way = {
  key: 'guide',
  name: 'the public guide, a shell script',
  prepare: (hosts) => prepareMembers(hosts, guideTiming, { seconds: 5, forEver: false }),
  cutover: async (hosts) => void (await shell(hosts, 'guide.sh')),
}

const ansible: Way = {
  key: 'ansible',
  name: 'the public guide, Ansible',
  async prepare(hosts) {
    await prepareMembers(hosts, guideTiming, { seconds: 5, forEver: false })
    const { dir, env } = layInventory(hosts)
    // Ansible's connections are open before the window starts.
    await must(run(script, ['within', 'ansible', '-i', join(dir, 'inventory'), 'all', '-m', 'ping'], { env }))
  },
  async cutover(hosts) {
    const { dir, env } = layInventory(hosts)
    const play = ['within', 'ansible-playbook', '-i', join(dir, 'inventory'), join(baselines, 'cutover.yml')]
    await must(run(script, play, { env }))
  },
  // An open connection of Ansible's has a socket.
  after: (hosts) =>
    run('sh', [
      '-c',
      `for at in ${join(hosts.stateDir, 'cp')}/*; do ssh -o ControlPath="$at" -O exit host; done`,
    ]).ended,
}

export const handTuned: Way = {
  key: 'script',
  name: 'a hand-tuned script',
  async prepare(hosts, fullNodes) {
    await prepareMembers(hosts, nodeTiming, { seconds: 1, forEver: true }, fullNodes)
    await shell(hosts, 'hand-tuned.sh', 'prepare')
  },
  cutover: async (hosts) => void (await shell(hosts, 'hand-tuned.sh', 'cutover')),
  after: (hosts) => shell(hosts, 'hand-tuned.sh', 'close'),
}

export const ways: readonly Way[] = [evha, handTuned, guide, ansible]

const login = `-F none -i ${hostsDir}/operator_key -o UserKnownHostsFile=${hostsDir}/known_hosts -o BatchMode=yes`

async function shell(hosts: Hosts, name: string, ...args: string[]): Promise<void> {
  const addressFile = join(hosts.stateDir, 'address-of')
  writeFileSync(addressFile, '#!/bin/sh\necho "10.78.0.$((10 + ${1#node-}))"\n')
  chmodSync(addressFile, 0o755)
  const env = {
    NODES: hosts.names.join(' '),
    ADDRESS_OF: addressFile,
    REMOTE: `ssh ${login}`,
    TMPDIR: hosts.stateDir,
  }
  await must(run(script, ['within', 'sh', join(baselines, name), ...args], { env }))
}

async function must({ ended }: ReturnType<typeof run>): Promise<void> {
  const { code, stdout, stderr } = await ended
  if (code !== 0) throw new Error(`exit ${code}: ${stdout.slice(-2_000)}${stderr.slice(-2_000)}`)
}

function layInventory({ stateDir, names }: Hosts): { dir: string; env: Readonly<Record<string, string>> } {
  const host = (name: string) => `${name} ansible_host=${addressOf(name)}`
  writeFileSync(
    join(stateDir, 'inventory'),
    `[sequencer]
${names.slice(0, 1).map(host).join('\n')}
[peers]
${names.slice(1).map(host).join('\n')}
[all:vars]
ansible_user=root
ansible_python_interpreter=/usr/bin/python3
ansible_ssh_private_key_file=${hostsDir}/operator_key
`,
  )
  writeFileSync(
    join(stateDir, 'ansible.cfg'),
    `[defaults]
forks = 10
[ssh_connection]
pipelining = True
ssh_args = ${login} -o ControlMaster=auto -o ControlPersist=300
control_path_dir = ${stateDir}/cp
`,
  )
  return { dir: stateDir, env: { ANSIBLE_CONFIG: join(stateDir, 'ansible.cfg'), ANSIBLE_HOME: stateDir } }
}
