import { type Command, changes, reads, script } from '../base/command.ts'
import { WhyNot } from '../base/why-not.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import { counters, holdVariable } from './proxy-config.ts'
import { proxyPlace } from './route-units.ts'

/** What the requests at one proxy have met since its counters were set to zero. */
export type ProxyCounters = Readonly<Record<(typeof counters)[number], number>>

/** The calls in one lane of the wallets' proxy, or in one part of its program. */
export interface LaneStatus {
  readonly running: number
  readonly queued: number
  /** Calls that found it full, since the last reload. */
  readonly refused: number
}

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
  /** By name; only the wallets' proxy has any. */
  readonly lanes: Readonly<Record<string, LaneStatus>>
}

const timeoutMs = 5_000

/** HAProxy 2.4 has variables only in this mode. */
const lineOf = (orders: readonly string[]) =>
  [
    'experimental-mode on',
    ...orders,
    ...['digest', ...counters].map((name) => `get var proc.${name}`),
    'show stat -1 6 -1',
  ].join('; ')

/** The path of a socket may have 107 bytes at most. */
const asking =
  '. ask-socket.sh\ncd "${1%/*}"\nsocket=${1##*/}\nask() { printf \'%s\\n\' "$1" | ask_socket "$socket"; }'

const words = (spec: NodeSpec, chain: string, orders: readonly string[]): Command['argv'] =>
  script(`${asking}\nask "$2"`, proxyPlace(spec, chain).socket, lineOf(orders))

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

/** A run counts from its first stop of a node to its end. A file beside the socket names that run; a reload has lost the count. */
export const countFor =
  (run: string) =>
  (spec: NodeSpec, chain: string): Command =>
    changes(
      'set the counters of the proxy to zero, unless they count for this run',
      script(
        `${asking}
if [ -e "$1.run" ] && [ "$(cat "$1.run")" = "$4" ]; then
  said=$(ask "$3")
  case $said in *'proc.since: type=sint value=<0>'*) ;; *) printf '%s\\n' "$said"; exit 0 ;; esac
fi
ask "$2"
printf %s "$4" > "$1.run"`,
        proxyPlace(spec, chain).socket,
        lineOf(counters.map((name) => `set var proc.${name} ${name === 'since' ? 'date(0,ms)' : 'int(0)'}`)),
        lineOf([]),
        run,
      ),
      { timeoutMs },
    )

/** The status in what a command printed; the first line of it when the proxy has refused an order. */
export function readProxyStatus(printed: string): ProxyStatus | WhyNot {
  const lines = printed.split('\n').filter((line) => line !== '')
  const variable = (name: string) =>
    new RegExp(`^proc\\.${name}: .* value=<(.*)>$`, 'm').exec(printed)?.[1] ?? ''
  const header = lines.findIndex((line) => line.startsWith('# pxname,'))
  const other = lines.slice(0, Math.max(0, header)).find((line) => !line.startsWith('proc.'))
  if (header < 0 || other !== undefined) return new WhyNot(other ?? lines[0] ?? 'it said nothing')
  const columns = (lines[header] ?? '').slice(2).split(',')
  const rows = lines.slice(header + 1).map((line) => {
    const cells = line.split(',')
    const cell = (name: string) => cells[columns.indexOf(name)] ?? ''
    return { of: cell('pxname'), name: cell('svname'), now: Number(cell('scur')), cell }
  })
  // The wallets' proxy passes heavy calls through a second backend.
  const toNodes = rows.filter(({ of }) => of === 'chain' || of === 'heavy')
  const at = (name: string) => toNodes.reduce((sum, row) => sum + (row.name === name ? row.now : 0), 0)
  const targets = toNodes.filter(
    ({ of, name }) => of === 'chain' && !['BACKEND', '_waiting', '_newest'].includes(name),
  )
  const lanes = rows.flatMap(({ of, name, now, cell }) => {
    const lane = /^(?:lane|relay)-(.+)/.exec(of)?.[1]
    const [queued, refused] = [Number(cell('qcur')), Number(cell('dreq'))]
    return lane === undefined || name !== 'BACKEND'
      ? []
      : [[lane, { running: now - queued, queued, refused }] as const]
  })
  const count = (name: string) => Number(variable(name)) || 0
  return {
    digest: variable('digest'),
    open: targets.filter(({ cell }) => /^(UP|no check)/.test(cell('status'))).map(({ name }) => name),
    underWay: Object.fromEntries(targets.map(({ name }) => [name, at(name)])),
    waiting: targets.reduce((rest, { name }) => rest - at(name), at('BACKEND')),
    lanes: Object.fromEntries(lanes),
    counters: {
      since: count('since'),
      held: count('held'),
      longest: count('longest'),
      refused: count('refused'),
    },
  }
}
