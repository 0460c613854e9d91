import { hostPort } from '../base/host-port.ts'
import { shellFile } from '../base/shell-files.ts'
import { transactionBytesMax } from '../evnode/blob-limit.ts'
import { defaultScrapeIntervalMs } from '../evnode/config/config.ts'
import { leaderCheck, singleCheck } from '../evnode/rpc/role-check.ts'
import type { HostPort } from '../runbook/words.ts'
import type { SeenChain } from '../step-kit/facts.ts'

/** A hold ends by itself after this time, so that a lost workstation leaves no user waiting. */
export const holdMs = 15_000
/** The proxy asks each node for its role this often. */
export const pollMs = 200
/** The same for the producer. HAProxy gives every check only this long to connect, so it must reach around the world. */
const producerPollMs = 400
/** A load balancer keeps an idle connection for up to 4,000 s, and must be the one that closes it. */
const idleMs = 4_200_000
const connectMs = 1_000
/** A request waits this long for a producer; then it gets status 503. */
export const waitMaxMs = 120_000
/**
 * A node that does not answer for 900 ms may have been restarted, so it is asked again whether it is single. The time
 * counts from its second last answer.
 */
const singleMs = 900 + producerPollMs
/** A member that closes its RPC during a check looks like a single sequencer, so a second check must agree. */
const singleRise = 'rise 2 fastinter 50'

/** What all proxies together give a node of the held requests, until a block has them. The rest of a blob is left for others' transactions. */
export const portionBytes = 4 * 2 ** 20
/** So much of a body surely fits into HAProxy's buffer, beside usual headers. */
const seenBytesMax = 8_000
/** The node's timer runs late by the time of its own work. */
export const lateMs = 150

/** The name under which the proxy knows the source while that is the single sequencer. No node can have it. */
export const single = '_single'

/** A place to which the proxy may send requests. */
export interface Target {
  /** The name of a node, or `single`. */
  readonly name: string
  readonly application: HostPort
  readonly rpc: HostPort
  /** The WebSocket of an execution client. */
  readonly socket?: HostPort
}

export type Pace = Pick<SeenChain, 'blockTimeMs' | 'scrapeIntervalMs'>

/** From a request to the moment from which the next block has its transaction (node.md: Queue). */
export const queuedAfterMs = ({ scrapeIntervalMs = defaultScrapeIntervalMs }: Omit<Pace, 'blockTimeMs'>) =>
  scrapeIntervalMs + lateMs

export interface ProxyPlan {
  readonly chain: string
  readonly listen: HostPort
  readonly socket: string
  /** The path of the file with `startStates`. */
  readonly states: string
  /** The path of the file with its program. */
  readonly lua: string
  readonly hasIpv6: boolean
  /** The single sequencer first. */
  readonly targets: readonly Target[]
  /** How many proxies the route has. */
  readonly proxies: number
  /** The place of this proxy among them, from 0. */
  readonly place?: number
  /** Absent when no node's settings could be read. */
  readonly pace?: Pace | undefined
  /** The chain makes blocks only for transactions, and rarely without. */
  readonly isLazy: boolean
  /** The wallets' proxy passes WebSockets on. */
  readonly webSockets: boolean
  /** Tells this configuration from another one in a running proxy. */
  readonly digest: string
}

/** Only letters, digits and `_` may be in a variable's name. */
const variableOf = (kind: string, name: string) =>
  `proc.${kind}_${name.replaceAll(/[^A-Za-z0-9]/g, (sign) => `_${sign.charCodeAt(0)}_`)}`

/** The variable with the time at which the hold of a target began. */
export const holdVariable = (name: string) => variableOf('hold', name)

export const counters = ['since', 'held', 'longest', 'refused'] as const

/** True while a time is less than `ms` away. A step of the host's clock ends that too, in either direction. */
export const within = (variable: string, ms: number) => `date(0,ms),sub(${variable}),div(${ms}),not`

export const address = ({ host, port }: HostPort) => hostPort(host, port)

/** What every proxy has, up to the rules of its frontend. */
export const configHead = (
  { chain, listen, socket, states, lua, hasIpv6, targets, digest }: ProxyPlan,
  globals = '',
  defaults = '',
): string => `# Written by evha for ${chain}, from the runbook. \`evha check --fix\` writes it again.
global
  user haproxy
  group haproxy
  # The counters are variables, which threads would overwrite.
  nbthread 1
${globals}  max-spread-checks 1
  hard-stop-after ${idleMs + waitMaxMs}
  lua-load ${lua}
  stats socket ${socket} mode 600 level admin expose-fd listeners
  server-state-file ${states}
  set-var proc.digest str(${digest})
  set-var proc.single_before int(0)
  set-var proc.single_last int(0)
${counters.map((name) => `  set-var proc.${name} int(0)`).join('\n')}
${targets.map(({ name }) => `  set-var ${holdVariable(name)} int(0)`).join('\n')}

defaults
  timeout connect ${connectMs}
  timeout check 1s
  timeout http-request 10s
  timeout http-keep-alive ${idleMs}
  timeout client ${idleMs}
  timeout server ${waitMaxMs + 60_000}
  timeout tunnel 1h
${defaults}
frontend users
  mode http
  bind ${listen.host === '' ? `:${listen.port}` : address(listen)}${listen.host === '' && hasIpv6 ? `\n  bind :::${listen.port} v6only` : ''}
  option forwardfor
  option http-ignore-probes
.if version_atleast(2.4.13)
  option idle-close-on-response
.endif`

export const countsHeld = `  http-after-response set-var(proc.held) var(proc.held),add(1) if held
  http-after-response set-var(proc.longest) date(0,ms),sub(txn.came) if held { date(0,ms),sub(txn.came),sub(proc.longest) gt 0 }`

/**
 * The whole configuration of a proxy. It finds the producer by itself, whether that is the single sequencer or a leader
 * that makes blocks, and lets requests wait while there is none. evha only begins a hold, through the socket.
 */
export function proxyConfig(plan: ProxyPlan): string {
  const { chain, socket, targets } = plan
  const bytesMax = transactionBytesMax(chain)
  const newest = `unix@${newestSocket(socket)}`
  const lines = (each: (target: Target) => string) => targets.map(each).join('\n')
  const unsized = `  acl sized req.hdr(content-length) -m found
  acl streams req.hdr(transfer-encoding) -m found
  acl streams req.ver 2.0`
  return `${configHead(plan)}
  # A block with a larger transaction fits into no blob, and would end every leader.
  acl large req.hdr_val(content-length) gt ${bytesMax}
  http-request use-service lua.too_large if large
${lines(({ name }) => `  acl open srv_is_up(chain/${name})`)}
  http-request set-var(txn.came) date(0,ms) unless open
  http-response set-var(txn.answered) bool(true) unless { be_name counted } { status 503 }
  acl held var(txn.came) -m found
  http-after-response set-var(proc.refused) var(proc.refused),add(1) unless { var(txn.answered) -m found } || { status lt 500 }
${countsHeld}
  default_backend chain
.if version_atleast(2.6)
${unsized}
  use_backend counted if streams !sized

# A body in chunks names no length, so it goes through the frontend that counts it.
backend counted
  mode http
  option abortonclose
  server _newest ${newest}
.endif

# After a reload the old process checks no node any more. It hands its requests to the newest one here.
frontend handed-over
  mode http
  bind ${newest} mode 666
.if version_atleast(2.6)
  filter lua.count_body
.endif
  # A user's request comes here in chunks, or right after a reload.
  http-request use-service lua.assume_share if { path ${stillPassing} } !{ req.hdr(transfer-encoding) -m found }
  default_backend chain

backend chain
  mode http
  # Only a request that no node has received is sent again, so each has a connection of its own.
  retry-on conn-failure
  http-reuse never
  option http-server-close
  option abortonclose
  option redispatch 1
  retries ${waitMaxMs / connectMs}
${lines(({ name, application }) => `  server ${name} ${address(application)} track role-${name}/rpc`)}
${unsized}
  http-request set-var(txn.bytes) req.hdr_val(content-length) if sized
.if version_atleast(2.6)
  http-request set-var(txn.chunked) bool(true) if streams !sized
.else
  # Nothing can count the chunks here, so a body that does not end within one buffer may have any size.
  http-request wait-for-body time 10s at-least ${seenBytesMax} if streams !sized
  http-request set-var(txn.bytes) req.body_len if streams !sized
  http-request set-var(txn.bytes) int(${bytesMax}) if streams !sized { req.body_len ge ${seenBytesMax} }
.endif
  http-request lua.await_turn
  http-request deny deny_status 503 unless { var(txn.ticket) -m found } || { stopping }
  http-response lua.note_arrived if { var(txn.ticket) -m int gt 0 }
  use-server _newest if { stopping }
  # A request whose node has just gone waits again from the start.
  server _newest ${newest} backup

${lines((target) => roleBackend(target, targets[0], leaderCheck))}`
}

/** The fields of a peer in Lua. */
export const luaPeer = (name: string, { host, port }: HostPort): string =>
  `name = "${name}", host = "${host}", port = ${port}`

/** The program beside `proxyConfig`. Each part uses the local names of those before it. */
export function nodeProgram({ chain, socket, targets, isLazy, pace, proxies, place = 0 }: ProxyPlan): string {
  // A faster chain counts as a usual one, so that most changes of its settings leave the proxy as it is.
  const atLeastUsual = (ms = 0) => Math.max(ms, 1_000)
  const queuedMs = queuedAfterMs({ scrapeIntervalMs: atLeastUsual(pace?.scrapeIntervalMs) })
  return `-- Written by evha. The program of the proxy, and before it its settings.
local single, waitMaxMs, transactionBytesMax = "${single}", ${waitMaxMs}, ${transactionBytesMax(chain)}
local isLazy, blockMs, queuedAfterMs = ${isLazy}, ${atLeastUsual(pace?.blockTimeMs)}, ${queuedMs}
local proxies, place, portionBytes, seenBytesMax = ${proxies}, ${place}, ${portionBytes}, ${seenBytesMax}
local newest, stillPassing = { path = ${JSON.stringify(newestSocket(socket))}, timeoutMs = 1000 }, "${stillPassing}"
local nodes = {
${targets.map(({ name, rpc }) => `  { ${luaPeer(name, rpc)} },`).join('\n')}
}

${['wire', 'producer', 'pace', 'bodies'].map((part) => shellFile(`proxy-${part}.lua`)).join('\n')}`
}

/** The path at which the process before a reload tells the newest one that it still passes bytes on. */
const stillPassing = '/evha-still-passing'

export const newestSocket = (socket: string): string => `${socket.replace(/\.sock$/, '')}.new`

/**
 * Every target begins as down, in the format of `show servers state`. HAProxy would take it for up until its first check
 * has ended, and a request to a follower is lost.
 */
export const startStates = (targets: readonly Target[]): string =>
  `1\n${targets.map(({ name, rpc }) => `0 role-${name} 1 rpc ${rpc.host} 0 0 1 1 0 8 2 0 6 0 0 0 - ${rpc.port} -\n`).join('')}`

export function roleBackend(
  { name, rpc }: Target,
  first: Target | undefined,
  memberCheck: (isSingle: string) => readonly string[],
): string {
  const isSingle = within('proc.single_before', singleMs)
  const isSource = first !== undefined && address(first.rpc) === address(rpc)
  const rules =
    name === single
      ? [
          ...singleCheck(isSingle),
          'tcp-check set-var(proc.single_before) var(proc.single_last)',
          'tcp-check set-var(proc.single_last) date(0,ms)',
        ]
      : memberCheck(isSource ? isSingle : 'bool(false)')
  return `backend role-${name}
  load-server-state-from-file global
  option tcp-check
${rules.map((rule) => `  ${rule}`).join('\n')}
  tcp-check expect string-lf %[${within(holdVariable(name), holdMs)},iif(evha-holds-it,HTTP)]
  server rpc ${address(rpc)} check inter ${producerPollMs} downinter ${pollMs} ${name === single ? singleRise : 'rise 1'} fall 1
`
}
