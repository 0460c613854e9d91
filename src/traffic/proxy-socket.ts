import { type Command, changes, reads, script } from '../base/command.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import { counters, holdVariable } from './proxy-config.ts'
import { proxyPlace } from './route-units.ts'

/** What the requests at one proxy have met since its counters were set to zero. */
export type ProxyCounters = Readonly<Record<(typeof counters)[number], number>>

/** A running proxy. */
export interface ProxyStatus {
  readonly digest: string
  /** The targets to which it sends requests now; none while it holds them. */
  readonly open: readonly string[]
  /** Requests that a target has and has not answered yet, by target. */
  readonly underWay: Readonly<Record<string, number>>
  /** Requests that wait for a producer. */
  readonly waiting: number
  readonly counters: ProxyCounters
}

const timeoutMs = 5_000

function words(spec: NodeSpec, chain: string, orders: readonly string[]): Command['argv'] {
  const questions = [...['digest', ...counters].map((name) => `get var proc.${name}`), 'show stat -1 6 -1']
  // HAProxy 2.4 has variables only in this mode. The path of a socket may have 107 bytes at most.
  return script(
    '. ask-socket.sh\ncd "${1%/*}"\nprintf \'%s\\n\' "$2" | ask_socket "${1##*/}"',
    proxyPlace(spec, chain).socket,
    ['experimental-mode on', ...orders, ...questions].join('; '),
  )
}

/** Each of these commands prints the proxy's status. */
export const askProxy = (spec: NodeSpec, chain: string): Command =>
  reads('ask the proxy where it sends requests', words(spec, chain, []), { timeoutMs })

/** Sends no request to these targets for `holdMs` from now, or until `releaseAt`. */
export const holdAt = (spec: NodeSpec, chain: string, names: readonly string[]): Command =>
  changes(
    'hold new requests at the proxy',
    words(
      spec,
      chain,
      names.flatMap((name) => [
        `set var ${holdVariable(name)} date(0,ms)`,
        `set server role-${name}/rpc health down`,
      ]),
    ),
    { timeoutMs },
  )

export const releaseAt = (spec: NodeSpec, chain: string, names: readonly string[]): Command =>
  changes(
    'release the requests at the proxy',
    words(
      spec,
      chain,
      names.map((name) => `set var ${holdVariable(name)} int(0)`),
    ),
    { timeoutMs },
  )

export const countAnewAt = (spec: NodeSpec, chain: string): Command =>
  changes(
    'set the counters of the proxy to zero',
    words(
      spec,
      chain,
      counters.map((name) => `set var proc.${name} ${name === 'since' ? 'date(0,ms)' : 'int(0)'}`),
    ),
    { timeoutMs },
  )

/** The status in what a command printed; the first line of it when the proxy has refused an order. */
export function readProxyStatus(printed: string): ProxyStatus | string {
  const lines = printed.split('\n').filter((line) => line !== '')
  const variable = (name: string) =>
    new RegExp(`^proc\\.${name}: .* value=<(.*)>$`, 'm').exec(printed)?.[1] ?? ''
  const header = lines.findIndex((line) => line.startsWith('# pxname,'))
  const other = lines.slice(0, Math.max(0, header)).find((line) => !line.startsWith('proc.'))
  if (header < 0 || other !== undefined) return other ?? lines[0] ?? 'it said nothing'
  const columns = (lines[header] ?? '').slice(2).split(',')
  const rows = lines.slice(header + 1).map((line) => {
    const cells = line.split(',')
    const cell = (name: string) => cells[columns.indexOf(name)] ?? ''
    return { of: cell('pxname'), name: cell('svname'), now: Number(cell('scur')), cell }
  })
  const targets = rows.filter(
    ({ of, name }) => of === 'chain' && !['BACKEND', '_waiting', '_newest'].includes(name),
  )
  const all = rows.find(({ of, name }) => of === 'chain' && name === 'BACKEND')?.now ?? 0
  const count = (name: string) => Number(variable(name)) || 0
  return {
    digest: variable('digest'),
    open: targets.filter(({ cell }) => /^(UP|no check)/.test(cell('status'))).map(({ name }) => name),
    underWay: Object.fromEntries(targets.map(({ name, now }) => [name, now])),
    waiting: all - targets.reduce((sum, { now }) => sum + now, 0),
    counters: {
      since: count('since'),
      held: count('held'),
      longest: count('longest'),
      refused: count('refused'),
    },
  }
}
