import { hostPort } from '../base/host-port.ts'
import { transactionBytesMax } from '../evnode/blob-limit.ts'
import type { Rise } from '../evnode/rpc/role-check.ts'
import { leaderCheck, singleCheck } from '../evnode/rpc/role-check.ts'
import type { HostPort } from '../runbook/words.ts'
import type { SeenChain } from '../step-kit/facts.ts'

/** A hold ends by itself after this time, so that a lost workstation leaves no user waiting. */
export const holdMs = 15_000
/** The proxy asks each node for its role this often, and a waiting request looks for a producer as often. */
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

export interface ProxyPlan {
  readonly chain: string
  readonly listen: HostPort
  readonly socket: string
  /** The path of the file with `startStates`. */
  readonly states: string
  /** The path of the file with `waitProgram`. */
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

/** A leader without a block for this long may hang, and would lose what it accepts. */
const blockWithinMs = 5_000

/** Only letters, digits and `_` may be in a variable's name. */
const variableOf = (kind: string, name: string) =>
  `proc.${kind}_${name.replaceAll(/[^A-Za-z0-9]/g, (sign) => `_${sign.charCodeAt(0)}_`)}`

/** The variable with the time at which the hold of a target began. */
export const holdVariable = (name: string) => variableOf('hold', name)

function riseOf({ name }: Target): Rise {
  const rose = variableOf('rose', name)
  return { led: variableOf('led', name), rose, hasRisen: within(rose, blockWithinMs) }
}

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
.if feature(LUA)
  lua-load ${lua}
.endif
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
  const { chain, socket, targets, isLazy } = plan
  const bytesMax = transactionBytesMax(chain)
  const newest = `unix@${newestSocket(socket)}`
  const lines = (each: (target: Target) => string) => targets.map(each).join('\n')
  const rises = targets
    .map(riseOf)
    .map(({ led, rose }) => `  set-var ${led} int(0)\n  set-var ${rose} int(0)\n`)
  return `${configHead(plan, rises.join(''))}
  # A block with a larger transaction fits into no blob, and would end every leader.
  acl large req.hdr_val(content-length) gt ${bytesMax}
.if feature(LUA)
  http-request set-var(txn.most) int(${bytesMax}) if large
  http-request use-service lua.too_large if large
.else
  http-request deny deny_status 413 if large
.endif
${lines(({ name }) => `  acl open srv_is_up(role-${name}/rpc)`)}
  http-request set-var(txn.came) date(0,ms) unless open
  http-response set-var(txn.answered) bool(true) unless { be_name counted } { status 503 }
  acl held var(txn.came) -m found
  http-after-response set-var(proc.refused) var(proc.refused),add(1) unless { var(txn.answered) -m found } || { status lt 500 }
${countsHeld}
  default_backend chain
.if feature(LUA)
.if version_atleast(2.6)
  use_backend counted if { req.hdr(transfer-encoding) -m found }

# A body in chunks names no length, so it is counted on its way.
backend counted
  mode http
  option abortonclose
  filter lua.limit_body ${bytesMax}
  server _newest ${newest}
.endif
.endif

# After a reload the old process checks no node any more. It hands its requests to the newest one here.
frontend handed-over
  mode http
  bind ${newest} mode 666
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
  use-server _newest if { stopping }
.if feature(LUA)
${lines(({ name }) => `  acl open srv_is_up(role-${name}/rpc)`)}
  http-request lua.await_producer "${targets.map(({ name }) => `role-${name}/rpc`).join(' ')}" unless open
  http-request deny deny_status 503 unless open || { stopping }
  # A request whose node has just gone waits again from the start.
  server _newest ${newest} backup
.else
  # Nothing listens here: a request waits, and is tried again.
  server _waiting 127.0.0.1:1 backup
  server _newest ${newest} weight 0
.endif

${lines((target) => roleBackend(target, targets[0], (isSingle) => leaderCheck(isSingle, isLazy, riseOf(target))))}`
}

export const newestSocket = (socket: string): string => `${socket.replace(/\.sock$/, '')}.new`

/**
 * HAProxy's own retries cannot notice a reload. Its truth values are numbers before version 3.1. A node never gets the end
 * of a body that the filter refuses, so it takes no transaction from it.
 */
export const waitProgram = `-- Written by evha. A request waits here for a producer, or for a reload.
local function is(value) return value == true or value == 1 end

core.register_action("await_producer", { "http-req" }, function(txn, servers)
  for _ = 1, ${waitMaxMs / pollMs} do
    if is(txn.f:stopping()) then return end
    for server in servers:gmatch("%S+") do
      if is(txn.f:srv_is_up(server)) then return end
    end
    core.msleep(${pollMs})
  end
end, 1)

local function too_large(most) return "no block can hold this transaction: the limit is " .. most .. " bytes\\n" end

-- Many clients read no answer until they have sent everything.
core.register_service("too_large", "http", function(applet)
  while #applet:receive(16384) > 0 do end
  local body = too_large(applet:get_var("txn.most"))
  applet:set_status(413)
  applet:add_header("content-type", "text/plain")
  applet:add_header("content-length", #body)
  applet:start_response()
  applet:send(body)
end)

if not core.register_filter then return end
local Limit = { id = "evha's limit of a body", flags = filter.FLT_CFG_FL_HTX }
Limit.__index = Limit
function Limit:new() return setmetatable({ bytes = 0, most = self.most }, Limit) end
function Limit:start_analyze(_, channel)
  if not channel:is_resp() then filter.register_data_filter(self, channel) end
end
function Limit:http_payload(_, message)
  self.bytes = self.bytes + #(message:body() or "")
  if self.bytes > self.most then message:remove() end
end
function Limit:http_end(txn, message)
  if message:is_resp() or self.bytes <= self.most then return end
  txn:done({ status = 413, headers = { ["content-type"] = { "text/plain" } }, body = too_large(self.most) })
end
core.register_filter("limit_body", Limit, function(limit, words)
  limit.most = tonumber(words[1])
  return limit
end)
`

export const nodeProgram = (_: ProxyPlan): string => waitProgram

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
