// Faults that nobody chose by their cause. The seed picks a member, and one of its files, resources or ports.

import { execFileSync } from 'node:child_process'
import { quote } from '../../../src/base/quote.ts'
import { loadRunbook } from '../../../src/runbook/load.ts'
import { networkOf } from '../../hosts/connect.ts'
import type { Hosts } from '../../hosts/hosts.ts'
import type { Random } from '../../sim/random.ts'
import { leaderOf } from '../../site/blocks.ts'
import { noteMoment } from '../../site/faults.ts'
import { runOnHost } from '../../site/site.ts'

export const kinds = ['file', 'throttle', 'port'] as const
export type Kind = (typeof kinds)[number]

export interface Surprise {
  readonly kind: Kind
  readonly host: string
  readonly what: string
  strike(): Promise<unknown>
  /** Ends a throttle or a cut. A file stays as it is. Returns whether the fault has changed anything. */
  lift(): Promise<boolean>
}

type Drawn = Pick<Surprise, 'what' | 'strike' | 'lift'>

/** Two faults in three strike the leader. */
export async function draw(hosts: Hosts, random: Random, kind = random.pick(kinds)): Promise<Surprise> {
  const leader = await leaderOf(hosts)
  const follower = random.pick(hosts.names.filter((name) => name !== leader))
  const host = random.chance(2 / 3) ? leader : follower
  const drawn = await { file: drawFile, throttle: drawThrottle, port: drawPort }[kind](hosts, host, random)
  return { ...drawn, kind, host, what: `${host === leader ? 'leader' : 'follower'}: ${drawn.what}` }
}

/** The node's home, its client's, its units, its secrets and evha's own files; but nothing that a run has set aside. */
const listFiles = (home: string) =>
  `find ${home} /var/lib/ev-node-client /opt/ev-node /etc/ev-node /etc/default/ev-node /etc/systemd/system/{ev-node,evha-}* /var/lib/evha \\
    '(' -name '*evha-old*' -o -name '*evha-damaged*' -o -path /var/lib/evha/old -o -path /var/lib/evha/runs ')' -prune -o -type f -printf '%s %b %p\\n' 2> /dev/null | sort -k 3`

/** Runs a command on a file, and prints `changed` if its size, its mode or its first megabyte differs afterwards. */
export const strikeFile = (command: string, path: string): string =>
  `state() { stat -c '%s %a' ${quote(path)}; head -c 1M ${quote(path)} | cksum; } 2> /dev/null
   before=$(state); ${command} ${quote(path)} && { [ "$(state)" = "$before" ] || echo changed; }`

/** Reads the rules of `iptables -v -S`. */
export const hasDropped = (rules: string, port: number): boolean =>
  rules.split('\n').some((rule) => rule.includes(`--dport ${port} `) && /-c [1-9].* -j DROP/.test(rule))

async function drawFile(hosts: Hosts, host: string, random: Random): Promise<Drawn> {
  const { home } = loadRunbook(hosts.runbook).nodes.find(({ name }) => name === host) ?? { home: '' }
  const files = [
    ...(await runOnHost(hosts, host, listFiles(home))).stdout.matchAll(/^(\d+) (\d+) ((.*)\/.*)$/gm),
  ]
  // The directory comes first, or a database's many files would crowd out the others.
  const dir = random.pick([...new Set(files.map((one) => one[4]))])
  const [, size = '', blocks = '', path = ''] = random.pick(files.filter((one) => one[4] === dir))
  // A database's logs are mostly holes.
  const cutAt = Math.floor(random.next() * Math.min(Number(size), 512 * Number(blocks)))
  const [how, command] = random.pick([
    ['deleted', 'rm -f'],
    [`cut to ${cutAt} of ${size} bytes`, `truncate -c -s ${cutAt}`],
    ['zeroed', `fallocate --punch-hole --length ${Math.max(1, Number(size))}`],
    ['unreadable', 'chmod 000'],
  ])
  let hasChanged = false
  return {
    what: `${path} is ${how}`,
    strike: async () => {
      noteMoment(hosts.dir, `${path} is ${how}`)
      hasChanged = (await runOnHost(hosts, host, strikeFile(command, path))).stdout.includes('changed')
    },
    lift: () => Promise.resolve(hasChanged),
  }
}

function drawThrottle(hosts: Hosts, host: string, random: Random): Drawn {
  const [resource, unit, low, high] = random.pick([
    ['disk', 'writes a second', 2, 40],
    ['cpu', '% of a processor', 2, 20],
    ['link', 'kbit/s', 20, 400],
  ] as const)
  const limit = Math.round(low * (high / low) ** random.next())
  return {
    what: `its ${resource} is limited to ${limit} ${unit}`,
    strike: () => hosts.throttle(host, resource, limit),
    lift: () => hosts.throttle(host, resource, 0).then(() => true),
  }
}

const daPort = 7980

async function drawPort(hosts: Hosts, host: string, random: Random): Promise<Drawn> {
  const listening = [
    ...(await runOnHost(hosts, host, 'ss -Hltn')).stdout.matchAll(/^(?:\S+ +){3}\S+:(\d+) /gm),
  ]
  const own = [...new Set(listening.map(([, port]) => Number(port)))].sort((a, b) => a - b)
  // Members dial each other's ports and DA, and nobody's SSH.
  const [way, chain, port] = random.pick([
    ...own.map((one) => ['incoming', 'PREROUTING', one] as const),
    ...[...own.filter((one) => one !== 22), daPort].map((one) => ['outgoing', 'OUTPUT', one] as const),
  ])
  // From outside, because the port may be that of SSH.
  const iptables = (words: string) =>
    String(
      execFileSync('nsenter', [
        ...networkOf(hosts.dir, host),
        ...`iptables-legacy -w -t raw ${words}`.split(' '),
      ]),
    )
  const rule = async (verb: string) => {
    const words = `${verb} ${chain} -p tcp --dport ${port} -j DROP`
    noteMoment(hosts.dir, `iptables ${words}`)
    iptables(words)
  }
  return {
    what: `${way} packets to port ${port} are lost`,
    strike: () => rule('-I'),
    lift: async () => {
      const rules = iptables(`-v -S ${chain}`)
      await rule('-D')
      return hasDropped(rules, port)
    },
  }
}
