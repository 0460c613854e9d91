import { systemctl } from '../systemctl.ts'
import type { Call, Tools } from './call.ts'

/** Functions, because scripts ask often and need only one format each time. */
const dates: Record<string, (nowMs: number) => string> = {
  '+%s': (nowMs) => String(Math.floor(nowMs / 1000)),
  '+%s%3N': (nowMs) => String(Math.floor(nowMs)),
  '+%s%N': (nowMs) => `${Math.floor(nowMs)}000000`,
  '+%Y-%m-%dT%H:%M:%SZ': (nowMs) => `${new Date(nowMs).toISOString().slice(0, 19)}Z`,
}

function date({ host, io }: Call, args: readonly string[]): number {
  const format = args.find((arg) => arg.startsWith('+')) ?? ''
  const made = dates[format]
  if (made === undefined) throw new Error(`nobody has modelled date ${args.join(' ')}`)
  io.out.write(`${made(host.now)}\n`)
  return 0
}

function journalctl(call: Call, args: readonly string[]): number {
  const { host, io } = call
  const at = args.indexOf('-n')
  const max = at === -1 ? 10_000 : Number(args[at + 1])
  const invocation = args
    .find((arg) => arg.startsWith('_SYSTEMD_INVOCATION_ID='))
    ?.slice('_SYSTEMD_INVOCATION_ID='.length)
  const lines = invocation === undefined ? host.allLogs() : host.logOf(invocation)
  const last = lines.slice(-max)
  if (last.length > 0) io.out.write(`${last.join('\n')}\n`)
  return 0
}

function ping(call: Call, args: readonly string[]): number {
  const { host } = call
  const to = [...host.sim.hosts].find((one) => one.spec.address === args.at(-1))
  if (to === undefined || !host.reaches(to)) return 1
  call.io.out.write('3 packets transmitted, 3 received\nrtt min/avg/max/mdev = 0.3/0.5/0.9/0.1 ms\n')
  return 0
}

/** Every simulated host has iptables, curl and openssl. */
function command({ io }: Call, args: readonly string[]): number {
  if (args.join(' ') === '-v docker') return 1
  if (!/^-v (iptables|curl|openssl)$/.test(args.join(' ')))
    throw new Error(`nobody has modelled command ${args.join(' ')}`)
  io.out.write(`/usr/sbin/${args[1]}\n`)
  return 0
}

/** A simulated host has one address. */
function ip({ host, io }: Call, args: readonly string[]): number {
  if (args.join(' ') === '-o addr show') {
    io.out.write(`2: eth0    inet ${host.spec.address}/24 scope global eth0\n`)
    return 0
  }
  if (!args.join(' ').startsWith('-o route get ')) throw new Error(`nobody has modelled ip ${args.join(' ')}`)
  io.out.write(`${args.at(-1)} dev eth0 src ${host.spec.address} uid 0\n`)
  return 0
}

/** Programs that ask the machine: its clock, units, log and network. */
export const machineTools: Tools = {
  command,
  date,
  // No firewall runs.
  'firewall-cmd': () => 252,
  ip,
  // No stranger is connected.
  ss: () => 0,
  systemctl,
  'systemd-id128': (call) => {
    call.io.out.write(`${call.host.bootId}\n`)
    return 0
  },
  journalctl,
  ping,
}
