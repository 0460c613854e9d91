import { BlockList, isIP, isIPv6 } from 'node:net'
import type { Problem } from '../config/problems.ts'
import { type Unit, unitList, unitValue } from './file.ts'

/** What a member needs beyond the single sequencer. */
export interface MemberNeeds {
  readonly written: readonly string[]
  readonly read: readonly string[]
  /** The addresses of the other members. */
  readonly others: readonly string[]
  readonly raftPort: number
}

const homes = ['/home', '/root', '/run/user']
const isOn = (value: string) => ['yes', 'true', 'on', '1'].includes(value)
const isBelow = (path: string, dirs: readonly string[]) =>
  dirs.some((dir) => `${path}/`.startsWith(`${dir.replace(/\/$/, '')}/`))

/** The settings of a member's unit that keep it from its files or from the other members. The trial start has no network. */
export function sandboxProblems(unit: Unit, { written, read, others, raftPort }: MemberNeeds): Problem[] {
  const value = (key: string) => unitValue(unit, 'Service', key)?.toLowerCase() ?? ''
  const list = (key: string) =>
    unitList(unit, 'Service', key).flatMap((line) =>
      line.split(/\s+/).map((word) => word.replace(/^[-+]+/, '')),
    )
  const bound = (key: string) => list(key).map((word) => word.split(':')[1] ?? word)
  const shown = [...bound('BindPaths'), ...bound('BindReadOnlyPaths')]
  const writable = [
    ...list('ReadWritePaths'),
    ...list('ReadWriteDirectories'),
    ...bound('BindPaths'),
    ...list('StateDirectory').map((name) => `/var/lib/${name}`),
  ]
  const hides = {
    ProtectHome: isOn(value('ProtectHome')) || value('ProtectHome') === 'tmpfs' ? homes : [],
    PrivateTmp: isOn(value('PrivateTmp')) ? ['/tmp', '/var/tmp'] : [],
    InaccessiblePaths: list('InaccessiblePaths'),
    TemporaryFileSystem: list('TemporaryFileSystem').map((word) => word.replace(/:.*/, '')),
  }
  const protects = {
    ProtectHome: value('ProtectHome') === 'read-only' ? homes : [],
    ProtectSystem: value('ProtectSystem') === 'strict' ? ['/'] : [],
    ReadOnlyPaths: list('ReadOnlyPaths'),
  }
  const hits = (
    settings: Record<string, readonly string[]>,
    paths: readonly string[],
    unless: readonly string[],
  ) =>
    Object.entries(settings).flatMap(([key, dirs]) =>
      paths
        .filter((path) => isBelow(path, dirs) && !isBelow(path, unless))
        .map((path) => [key, path] as const),
    )
  const noStart = "the members get the sequencer's unit, and this one would not start"
  const barred = others.filter(
    (address) => covers(list('IPAddressDeny'), address) && !covers(list('IPAddressAllow'), address),
  )
  const isPortBarred =
    hasPort(list('SocketBindDeny'), raftPort) && !hasPort(list('SocketBindAllow'), raftPort)
  return [
    ...hits(hides, [...written, ...read], shown).map(([key, path]) => ({
      problem: `${key}= hides ${path} from its node`,
      why: noStart,
      cure: `name another path in the runbook; or take ${key}= out`,
    })),
    ...hits(protects, written, writable).map(([key, path]) => ({
      problem: `${key}= keeps its node from writing ${path}`,
      why: noStart,
      cure: `add ReadWritePaths=-${path}`,
    })),
    ...(barred.length === 0
      ? []
      : [
          {
            problem: `IPAddressDeny= keeps its node from ${barred.join(', ')}`,
            why: 'members that cannot reach each other elect no leader',
            cure: `add IPAddressAllow=${barred.join(' ')}`,
          },
        ]),
    ...(isPortBarred
      ? [
          {
            problem: `SocketBindDeny= keeps its node from port ${raftPort}`,
            why: noStart,
            cure: `add SocketBindAllow=tcp:${raftPort}`,
          },
        ]
      : []),
  ]
}

const named: Readonly<Record<string, readonly string[]>> = {
  any: ['0.0.0.0/0', '::/0'],
  localhost: ['127.0.0.0/8', '::1'],
}

function covers(networks: readonly string[], address: string): boolean {
  const [family, bitsMax] = isIPv6(address) ? (['ipv6', 128] as const) : (['ipv4', 32] as const)
  const list = new BlockList()
  for (const network of networks.flatMap((one) => named[one] ?? one)) {
    const [base = '', bits = String(bitsMax)] = network.split('/')
    if (isIP(base) === isIP(address) && /^\d+$/.test(bits) && Number(bits) <= bitsMax)
      list.addSubnet(base, Number(bits), family)
  }
  return list.check(address, family)
}

const hasPort = (rules: readonly string[], port: number) =>
  rules.some((rule) => {
    const [, low, high = low] = /(?:^|:)(\d+)(?:-(\d+))?$/.exec(rule) ?? []
    return !rule.includes('udp') && (low === undefined || (Number(low) <= port && port <= Number(high)))
  })
