// What a watcher costs over time, while hosts go and come. One logs in with ssh2, and one with the operator's own ssh.

import { execFileSync } from 'node:child_process'
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Hosts, withHosts } from '../hosts/hosts.ts'
import { withRoute } from '../hosts/users.ts'
import { startWatcher } from '../hosts/watching.ts'
import { migrates } from '../site/operator.ts'
import { runOnHost } from '../site/site.ts'
import { counted, machine } from './figures.ts'

const minuteMs = 60_000
const minutes = Number(process.argv[2] ?? 60)
const quietMs = 5 * minuteMs
const say = (text: string) => process.stdout.write(`${text}\n`)
const lines = (program: string, ...args: string[]) =>
  execFileSync(program, args, { encoding: 'utf8' }).trim().split('\n')

/** A certificate beside the key makes evha take the operator's own ssh. */
function forOwnSsh({ stateDir, dir, runbook }: Hosts): string {
  const [key, path] = [join(stateDir, 'key'), join(stateDir, 'own-ssh.yaml')]
  for (const end of ['', '.pub']) copyFileSync(`${dir}/operator_key${end}`, key + end)
  lines('ssh-keygen', '-q', '-s', key, '-I', 'bench', `${key}.pub`)
  writeFileSync(path, readFileSync(runbook, 'utf8').replaceAll(`${dir}/operator_key`, key))
  return path
}

/** sshd and all below it: how many they are, their clock ticks with those of their ended children, and the lines that they logged. */
const ofSshd = `below() { echo "$1"; for child in $(pgrep -P "$1"); do below "$child"; done; }
for pid in $(below "$(systemctl show -P MainPID ssh)"); do sed 's/.*) //' "/proc/$pid/stat" 2>/dev/null; done |
  awk '{ ticks += $12 + $13 + $14 + $15 } END { print NR, ticks }'
journalctl -q -t sshd -t sudo | wc -l`

const onHosts = (hosts: Hosts) =>
  Promise.all(
    hosts.names.map(async (host) => {
      const [processes = 0, ticks = 0, logged = 0] = (await runOnHost(hosts, host, ofSshd)).stdout
        .split(/\s/)
        .map(Number)
      return { processes, ticks, logged }
    }),
  )

async function sample(hosts: Hosts, runbooks: readonly string[], minute: number): Promise<void> {
  const asked = runbooks.map(async (runbook) => {
    const [pid = ''] = lines('pgrep', '-f', `main.js watch ${runbook}`)
    process.kill(Number(pid), 'SIGUSR2')
    await sleep(5_000)
    return `${readFileSync(join(hosts.stateDir, `heap-${pid}`), 'utf8')} MB of heap in ${Math.round(Number(lines('ps', '-o', 'rss=', '-p', pid)) / 1_024)} MB, ${readdirSync(`/proc/${pid}/fd`).length} files and sockets`
  })
  const each = await Promise.all(asked)
  const masters = lines(
    'pgrep',
    '--ns',
    lines('pgrep', '-f', `main.js watch ${hosts.runbook}`)[0] ?? '',
    '--nslist',
    'net',
    '-x',
    'ssh',
  )
  const processes = (await onHosts(hosts)).map((one) => one.processes)
  say(
    `minute ${Math.round(minute)}: ${each.join('; own ssh: ')}, ${masters.length} ssh; below sshd on the hosts: ${processes.join(' ')}`,
  )
}

const faults: Readonly<Record<string, (hosts: Hosts, host: string, isOver: boolean) => Promise<unknown>>> = {
  'a stopped unit': (hosts, host, isOver) =>
    runOnHost(hosts, host, `systemctl ${isOver ? 'start' : 'stop'} ev-node`),
  'a power cut': (hosts, host, isOver) => hosts.fault(isOver ? 'boot' : 'kill', host),
  'a pulled cable': (hosts, host, isOver) => hosts.fault(isOver ? 'join' : 'cut', host),
}

async function measure(hosts: Hosts): Promise<void> {
  await withRoute(hosts)
  await migrates(hosts)
  const ownSsh = forOwnSsh(hosts)
  const [first, second] = [
    startWatcher(hosts, 9464, ['watch', hosts.runbook]),
    startWatcher(hosts, 9465, ['watch', ownSsh]),
  ]
  const beganMs = Date.now()
  const minute = () => (Date.now() - beganMs) / minuteMs
  const showsMs = new Map<string, number[]>()
  try {
    await sleep(minuteMs / 2)
    await sample(hosts, [hosts.runbook, ownSsh], minute())
    const before = await onHosts(hosts)
    await sleep(quietMs)
    const costs = (await onHosts(hosts)).map(
      ({ ticks, logged }, k) =>
        `${(((ticks - (before[k]?.ticks ?? 0)) * 1_000) / quietMs / 2).toFixed(2)} %, ${(logged - (before[k]?.logged ?? 0)) / 2} lines`,
    )
    say(`one watcher costs each host, in five minutes: ${costs.join('; ')}`)
    await sample(hosts, [hosts.runbook, ownSsh], minute())
    for (let round = 0; minute() < minutes; round++) {
      for (const [k, [name, fault]] of Object.entries(faults).entries()) {
        const host = hosts.names[(round + k) % hosts.names.length] ?? ''
        await fault(hosts, host, false)
        const struckMs = Date.now()
        await first.shows(`evha_member_role{node="${host}",role="out"} 1`)
        showsMs.set(name, [...(showsMs.get(name) ?? []), Date.now() - struckMs])
        await sleep(minuteMs / 2)
        await fault(hosts, host, true)
        for (const watcher of [first, second]) await watcher.shows('evha_members_voting 3')
        await sleep(minuteMs)
      }
      await sample(hosts, [hosts.runbook, ownSsh], minute())
    }
    for (const [name, all] of showsMs) say(`${name} shows after ${counted(all)} ms, in ${all.length} rounds`)
  } finally {
    await second.end()
    process.stderr.write((await first.end()).stdout)
  }
}

/** At a signal evha collects its garbage, and writes what stays into its state directory. */
const heapProbe = `import { writeFileSync } from 'node:fs'
process.on('SIGUSR2', () => {
  gc()
  const { heapUsed, external } = process.memoryUsage()
  writeFileSync(process.argv.at(-1) + '/heap-' + process.pid, ((heapUsed + external) / 2 ** 20).toFixed(1))
})`
const env = { NODE_OPTIONS: `--expose-gc --import=data:text/javascript;base64,${btoa(heapProbe)}` }

say(machine())
await withHosts(3, measure, { env, intake: '127.0.0.1:9090', evhaMs: (minutes + 20) * minuteMs })
