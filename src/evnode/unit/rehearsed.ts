// What a throwaway sequencer takes from production's unit. Nothing that may be a secret, or lead to production, leaves its host.

import { hostPort } from '../../base/host-port.ts'
import { namesListener, portOf } from '../config/listeners.ts'
import { settings } from '../config/settings.ts'
import { execQuote } from './exec-start.ts'
import type { Unit } from './file.ts'
import { unitValue } from './file.ts'
import type { NodeFlag } from './node-command.ts'
import { nodeCommand } from './node-command.ts'

/** The rehearsal has its own chain, key, DA, peers and client. */
function isOwn({ name, key }: NodeFlag): boolean {
  if (key === undefined) return name === 'home' || name.startsWith('evm.')
  const { is = 'plain', staging } = settings.get(key) ?? {}
  return is !== 'plain' || staging === 'own'
}

const ownSettings = /^(ExecStart|User|Type|NotifyAccess|KillMode|ReadWritePaths|WorkingDirectory)$/
/** Settings that name no file, unit, group, network or command of production's host. */
const portable =
  /^(Restart\w*|Timeout\w*|Limit\w+|Memory\w+|CPU(Quota|Weight)|Tasks\w+|Nice|OOM\w+|UMask|Kill\w+|Protect\w+|Private(Tmp|Devices|Users|IPC|Mounts)|Restrict(?!NetworkInterfaces)\w+|SystemCall\w+|NoNewPrivileges|LockPersonality|CapabilityBoundingSet|AmbientCapabilities|RuntimeMaxSec|SuccessExitStatus)$/

/** `NAME=VALUE` tunes a runtime or its log. */
export const isHarmlessVariable = (variable: string): boolean =>
  /^(GO(GC|MEMLIMIT|MAXPROCS|DEBUG|LOG_LOG_LEVEL)|RUST_(LOG|BACKTRACE)|(_RJEM_)?MALLOC_\w+|LD_LIBRARY_PATH|PATH|TZ)=\S*$/.test(
    variable,
  )

/** A word of a plain setting. The table lacks the application's flags, so of those only a number, a duration or a switch. */
const isPlain = ({ name, key, value }: NodeFlag) =>
  key === undefined
    ? !/pass|secret|token|key|jwt|auth|\bport\b/i.test(name) &&
      /^(true|false|\d{1,12}(\.\d+)?[a-zA-Z]{0,3})$/.test(value)
    : settings.get(key)?.is === 'plain' && /^[\w.-]*$/.test(value)

export interface Rehearsable {
  readonly user: string
  /** Lines of [Service]. */
  readonly settings: readonly string[]
  readonly flags: readonly string[]
  /** The application's listeners: the port of each flag. */
  readonly listeners: Readonly<Record<string, number>>
  /** The names of flags and settings that the rehearsal lacks. */
  readonly leftOut: readonly string[]
}

export function rehearsable(unit: Unit): Rehearsable {
  const flags = nodeCommand(unit).flags.filter((flag) => !isOwn(flag))
  const listening = flags.filter(({ name, value }) => namesListener(name) && portOf(value) !== undefined)
  const entries = unit.entries.filter(
    ({ section, key }) => section === 'Service' && key !== '' && !ownSettings.test(key),
  )
  const kept = entries.filter(
    ({ key, value }) =>
      portable.test(key) ||
      (key === 'Environment' && value.replaceAll('"', '').split(' ').every(isHarmlessVariable)),
  )
  return {
    user: unitValue(unit, 'Service', 'User') ?? '',
    settings: kept.map(({ key, value }) => `${key}=${value}`),
    flags: flags.filter(isPlain).map(({ name, value }) => execQuote(`--${name}=${value}`)),
    listeners: Object.fromEntries(listening.map(({ name, value }) => [name, portOf(value) ?? 0])),
    leftOut: [
      ...new Set([
        ...flags.flatMap((flag) => (isPlain(flag) || listening.includes(flag) ? [] : `--${flag.name}`)),
        ...entries.flatMap((entry) => (kept.includes(entry) ? [] : `${entry.key}=`)),
      ]),
    ],
  }
}

/** The throwaway sequencer's unit with those parts. Its listeners are on `address`. */
export function likeProduction(
  unit: string,
  like: Rehearsable,
  { address, home }: { readonly address: string; readonly home: string },
): string {
  const listeners = Object.entries(like.listeners).map(([name, port]) =>
    execQuote(`--${name}=${hostPort(address, port)}`),
  )
  const words = [...like.flags, ...listeners].map((word) => ` ${word}`).join('')
  const isConfined = like.settings.some((line) => line.startsWith('ProtectSystem='))
  const lines = [...like.settings, ...(isConfined ? [`ReadWritePaths=${home}`] : [])]
  return unit
    .replace('\nRestart=', () => `${words}\nRestart=`)
    .replace('\n[Install]', () => `${lines.join('\n')}\n[Install]`)
}

/** The one application whose transactions evha can write: its database, its listener's flag, and its requests. */
export const testApplication = {
  db: 'testapp',
  listener: 'kv-endpoint',
  /** The body is the transaction as a block has it. */
  send: (transaction: string | Buffer) => ({ method: 'POST', path: '/tx', body: transaction }) as const,
  write: (key: string) => testApplication.send(`${key}=1`),
  read: (key: string) => ({ method: 'GET', path: `/kv?key=${key}` }) as const,
}
