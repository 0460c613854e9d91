// The proxy of an EVM chain (decision 0014). The Lua files beside this one decide; this is the configuration around them.

import { shellFile } from '../../base/shell-files.ts'
import { followerCheck } from '../../evnode/rpc/role-check.ts'
import {
  address,
  configHead,
  countsHeld,
  holdMs,
  holdVariable,
  luaPeer,
  newestSocket,
  type ProxyPlan,
  roleBackend,
  single,
  type Target,
  waitMaxMs,
  within,
} from '../proxy-config.ts'
import {
  bytesMax,
  callMethods,
  callsAt,
  forbiddenPrefixes,
  lanes,
  quickMethods,
  refusals,
  relays,
} from './limits.ts'

const forbidden = `"(${forbiddenPrefixes.join('|')}|debug_(?!trace|getRaw))`
/** A tag that the program replaces, or an escape that could hide a tag or a method. */
const rewritten = String.raw`"(?i:finalized|safe)"|\\u00[4-7]`
/** Any text that looks like a method, and is none of these. */
const otherThan = (methods: readonly string[]) => `"(?!(?:${methods.join('|')})")[a-z][a-zA-Z0-9]*+_`
/** The status of an attempt that has waited in vain. One with 503 has done no harm, and one with 502 has failed at a client. */
const waitedInVain = 504
/** A call that waits longer behind heavy ones has lost its caller. */
const heavyWaitMaxMs = 30_000
/** A caller that reads its answer no further gives its place back. */
const stalledMs = 30_000

const lines = <T>(of: readonly T[], each: (one: T) => string) => of.map(each).join('\n')

export const attemptSocket = (socket: string): string => newestSocket(socket).replace(/new$/, 'try')

const errors = lines(
  Object.keys(refusals),
  (status) =>
    `  http-error status ${status} content-type application/json lf-string "%[lua.refusal(${status})]" hdr access-control-allow-origin "*"`,
)

/** The proxy cannot change the frames of a WebSocket, so `finalized` there would be the client's, which ignores DA. */
const refusesSockets = `
  http-request return status 403 content-type text/plain string "This proxy takes no WebSockets. Send your calls over HTTP.\\n" if socket`

/** Sorts a request into its lane. The program serves transactions, tags and large requests, and asks through the lanes itself. */
const sorting = ({ webSockets }: ProxyPlan) => `  http-request set-var(txn.body) req.body
  http-request set-var(txn.head) req.hdrs,length
  # A request with a body opens no WebSocket, so it passes all rules for calls.
  http-request del-header Upgrade if { req.body_len gt 0 }
  acl large req.body_len,add(txn.head) ge ${bytesMax.small}
  acl relayed req.hdr(X-Evha-Relayed) -m found
  acl socket req.hdr(Upgrade) -m found${webSockets ? '' : refusesSockets}
  http-request deny deny_status 403 if { req.body -m reg '${forbidden}' } || { req.hdr(Content-Encoding) -m found }
  acl asks_health method GET HEAD
  http-request return status 200 content-type text/plain string "ok\\n" if asks_health !socket !{ stopping } { lua.is_healthy -m int 1 }
  http-request deny deny_status 503 if asks_health !socket !{ stopping }
  use_backend newest if { stopping }
  use_backend upgrades if socket
  use_backend lane-send if { req.hdr(X-Evha-Relayed) -m str send }
  use_backend relay-large if large !relayed
  use_backend relay-finalized if { req.body -m reg '${rewritten}' } !relayed
  use_backend lane-quick if !large !{ req.body -m reg '${otherThan(quickMethods)}' }
  use_backend relay-receipts if !relayed { req.body -m sub eth_sendRawTransactionSync }
  use_backend relay-transactions if !relayed { req.body -m sub eth_sendRawTransaction }
  use_backend lane-call if !large !{ req.body -m reg '${otherThan([...quickMethods, ...callMethods])}' }
  default_backend lane-slow`

/** HAProxy 3.0 answers with 500, in HTML, when a client is cut off while its answer waits for a commit. */
const answersFailures = `  http-response deny deny_status 502 if { status 500 502 }
  http-response deny deny_status 503 if { status 503 ${waitedInVain} }`

export function walletConfig(plan: ProxyPlan): string {
  const { targets, proxies } = plan
  const members = targets.slice(1)
  const attempt = `unix@${attemptSocket(plan.socket)}`
  const newest = `unix@${newestSocket(plan.socket)}`
  // HAProxy closes the caller's connection without a word when a reused one fails. So a call that is not repeated gets a new one.
  const lane = ([name, { calls, queue, isLight }]: [string, (typeof lanes)[keyof typeof lanes]]) => `
backend lane-${name}
  mode http
  option abortonclose
  ${isLight ? 'http-reuse always' : 'option http-server-close'}
  timeout queue ${isLight ? waitMaxMs : heavyWaitMaxMs}
  retry-on conn-failure 503${isLight ? ' 500 502 empty-response' : ''}
  retries ${isLight ? 2 * members.length : 2}
  http-request deny deny_status 429 if { queue ge ${queue} } !METH_OPTIONS
  http-request set-header X-Evha-Lane ${name}
${answersFailures}
  server _attempt ${attempt} maxconn ${callsAt(calls, proxies)}`
  const relay = ([name, most]: [string, number]) => `
backend relay-${name}
  mode http
  http-request deny deny_status 429 if { be_conn gt ${most} }
  http-request use-service lua.relay`
  const uses = ({ name }: Target) => `  use-server ${name} if { var(txn.client) -m str ${name} }`
  const waits = `  http-request deny deny_status ${waitedInVain} if { var(txn.late) -m found }`
  const calls = (name: 'chain' | 'heavy', rules: string) => `
backend ${name}
  mode http
  option abortonclose
  retries 0
  balance leastconn
  http-reuse always
  acl chooses nbsrv eq 0
${lines(members, (one) => `  acl chooses ${within(holdVariable(one.name), holdMs)} -m bool`)}
${rules}
  http-request lua.choose_client ${name} if chooses !{ var(txn.client) -m found }
${waits}
  http-request use-service lua.read_committed if { var(txn.survivor) -m found }
  http-request deny deny_status 503 if chooses !{ var(txn.client) -m found }
  http-request set-var(txn.sent) date(0,ms)
  http-response deny deny_status 503 if { status 429 }
  http-response allow if { var(txn.safe) -m found } || { var(txn.survivor) -m found }
  http-response set-var(txn.took) date(0,ms),sub(txn.sent)
  http-response lua.await_commit
  http-response deny deny_status 503 unless { var(txn.safe) -m found }
  http-after-response set-var(txn.doubted) lua.doubt_client if { status ge 502 }
${lines(members, uses)}
${lines(members, (one) => `  server ${one.name} ${address(one.application)} weight 0 disabled`)}`
  return `${configHead(plan, `  tune.bufsize ${bytesMax.buffer}\n`, `${errors}\n`)}
  option http-buffer-request
  http-request del-header X-Evha- -m beg
  http-request deny deny_status 413 if { req.body_size gt ${bytesMax.request} }
  http-request deny deny_status 429 if { http_first_req } { lua.is_full -m int 1 }
  http-after-response set-var(proc.refused) var(proc.refused),add(1) if { status ge 500 } { var(txn.body),length gt 0 }
${sorting(plan)}

# The program asks here, and so does the process from before a reload.
frontend handed-over
  mode http
  bind ${newest} mode 666
  option http-buffer-request
${sorting(plan)}

backend newest
  mode http
  option http-server-close
  server _newest ${newest}
${lines(Object.entries(relays), relay)}
${lines(Object.entries(lanes), lane)}

backend upgrades
  mode http
  option http-server-close
  option abortonclose
  retry-on conn-failure empty-response 502 503
  retries ${members.length}
${answersFailures}
  server _attempt ${attempt}

# HAProxy repeats a request only at a backend. So each attempt passes through here, where a client's answer may be refused.
frontend attempt
  mode http
  bind ${attempt} mode 666
  option http-buffer-request
  timeout client ${stalledMs}
  acl held var(txn.came) -m found
${countsHeld}
  use_backend sockets if { req.hdr(Upgrade) -m found }
  use_backend chain if { req.hdr(X-Evha-Lane) -m str quick send }
  default_backend heavy
${calls(
  'chain',
  `  acl sends req.hdr(X-Evha-Lane) -m str send
  http-request set-var(txn.safe) bool(true) if sends || METH_OPTIONS
  http-request set-var(txn.client) req.hdr(X-Evha-Client) if sends
  http-response set-header X-Evha-Client %s if { var(txn.safe) -m found }`,
)}
${calls(
  'heavy',
  `  http-request set-var(txn.filters) bool(true) if { req.body -m sub Filter }
  http-request set-var(txn.wallet) req.hdr(X-Forwarded-For,1),crc32 if { var(txn.filters) -m found }
  acl chooses var(txn.filters) -m found`,
)}

backend sockets
  mode http
  option abortonclose
  retries 0
  http-request lua.choose_client sockets
${waits}
  http-request deny deny_status 503 unless { var(txn.client) -m found }
  http-response deny deny_status 503 if { status 200 429 }
  http-after-response set-var(txn.doubted) lua.doubt_client(sockets) if { status ge 502 }
  use-server ${single} if { srv_is_up(role-${single}/rpc) }
${lines(members, uses)}
${lines(targets, ({ name, application, socket = application }) => `  server ${name} ${address(socket)} weight 0 track role-${name}/rpc on-marked-down shutdown-sessions`)}

${lines(targets, (target) => roleBackend(target, targets[0], followerCheck))}`
}

/** Each part uses the local names of those before it. */
const parts = ['wire', 'floor', 'heads', 'calls', 'survivor', 'finality', 'sends']

/** `targets` begin with the single sequencer. */
export function walletProgram([first, ...members]: readonly Target[], socket: string): string {
  const source = members.find(({ rpc }) => first !== undefined && address(rpc) === address(first.rpc))
  if (source === undefined) throw new Error('the single sequencer is one of the nodes')
  return `-- Written by evha. The program of the wallets' proxy, and before it its settings.
local single, holdMs, waitMaxMs, waitedInVain = "${single}", ${holdMs}, ${waitMaxMs}, ${waitedInVain}
local newestSocket, smallBytes, requestBytesMax = "${newestSocket(socket)}", ${bytesMax.small - 1_000}, ${bytesMax.request}
local floorPath = "${socket}.floor"
local forbidden = { ${forbiddenPrefixes.map((prefix) => `"${prefix}"`).join(', ')} }
local refusals = {
${lines(Object.entries(refusals), ([status, [code, message]]) => `  [${status}] = { ${code}, "${message}" },`)}
}
local source = { ${luaPeer(source.name, source.rpc)} }
local clients = {
${lines(members, ({ name, application, rpc }) => `  { ${luaPeer(name, application)}, node = { ${luaPeer(name, rpc)} }, hold = "${holdVariable(name)}" },`)}
}

${shellFile('proxy-wire.lua')}
${lines(parts, (part) => shellFile(`wallets-${part}.lua`))}`
}
