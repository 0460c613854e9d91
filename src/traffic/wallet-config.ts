// The proxy of an EVM chain (decision 0014). wallets.lua decides; this is the configuration around it.

import { shellFile } from '../base/shell-files.ts'
import { followerCheck } from '../evnode/rpc/role-check.ts'
import {
  address,
  configHead,
  countsHeld,
  holdMs,
  holdVariable,
  newestSocket,
  type ProxyPlan,
  roleBackend,
  single,
  type Target,
  waitMaxMs,
} from './proxy-config.ts'

/** The proxy reads each request to its end. A client takes transactions of 128 KiB, which are twice that in hex. */
const bytesMax = { buffer: 393_216, body: 300_000, headers: 32_768 }
/** Methods that change a client, which often takes them because only loopback reaches it. An escape could hide one. */
const forbidden = String.raw`"(admin_|miner_|personal_|testing_|engine_|debug_(?!trace|getRaw))|\\u00[5-7]`
/** Text without an object, an escape, or any `m` but that of "params". */
const noMethod = String.raw`(?:[^\\{}m]++|ms")*+`
/** One call that only sends a transaction. Its answer shows no block. */
const onlySends = String.raw`^\s*\{${noMethod}method"\s*:\s*"eth_sendRawTransaction"${noMethod}\}\s*$`
/** A long run of braces would keep Lua's patterns busy. */
const braces = (count: number) => `^(?:[^{]*+[{]){${count}}`
/** The status of a request that has waited in vain. Any other failure is sent again. */
const waitedInVain = 504

export function walletConfig(plan: ProxyPlan): string {
  const { targets } = plan
  const members = targets.slice(1)
  const newest = `unix@${newestSocket(plan.socket)}`
  const lines = (of: readonly Target[], each: (target: Target) => string) => of.map(each).join('\n')
  const chooses = (way: 'call' | 'socket') => `  mode http
  option abortonclose
  retries 0
  http-request lua.choose_client ${way}
  http-request deny deny_status ${waitedInVain} if { var(txn.late) -m found }
  http-request deny deny_status 503 unless { var(txn.client) -m found }`
  const uses = ({ name }: Target) => `  use-server ${name} if { var(txn.client) -m str ${name} }`
  return `${configHead(plan, `  tune.bufsize ${bytesMax.buffer}\n`)}
  option http-buffer-request
  http-request deny deny_status 413 if { req.body_size gt ${bytesMax.body} } || { req.hdrs,length gt ${bytesMax.headers} }
  http-request deny deny_status 403 if { req.body -m reg '${forbidden}' } || { req.hdr(Content-Encoding) -m found }
  http-after-response set-status 503 if { status ${waitedInVain} }
  http-after-response set-var(proc.refused) var(proc.refused),add(1) if { status ge 500 }
  default_backend attempts

# Each attempt passes through the newest process, which may refuse a client's answer.
backend attempts
  mode http
  option http-server-close
  option abortonclose
  retry-on conn-failure empty-response 502 503
  retries ${2 * members.length}
  server _newest ${newest}

frontend attempt
  mode http
  bind ${newest} mode 666
  option http-buffer-request
  http-request set-var(txn.wallet) req.hdr(X-Forwarded-For,1),crc32
  http-request set-var(txn.wallet) int(0) unless { var(txn.wallet) -m found }
  acl held var(txn.came) -m found
${countsHeld}
  use_backend sockets if { req.hdr(Upgrade) -m found }
  default_backend chain

backend chain
${chooses('call')}
  http-request set-var(txn.safe) bool(true) if { req.body -m reg '${onlySends}' }
  http-request set-var(txn.sends) req.body if { req.body -m sub eth_sendRawTransaction } !{ req.body -m reg '${braces(500)}' }
  acl sends var(txn.sends) -m found
  http-request del-header Accept-Encoding if sends
  http-response wait-for-body time 10s if sends
  http-response lua.await_commit unless { var(txn.safe) -m found }
  http-response deny deny_status 502 unless { var(txn.safe) -m found }
  acl large res.body_len ge ${bytesMax.body}
  acl large res.body -m reg '${braces(1_000)}'
  http-response lua.share_sends if sends !large
  http-response lua.accept_known if sends !large { res.body -m reg 'already known|nonce too low' }
  http-after-response set-var(txn.doubted) lua.doubt_client if { status ge 502 }
${lines(members, uses)}
${lines(members, ({ name, application }) => `  server ${name} ${address(application)} weight 0 disabled`)}

backend sockets
${chooses('socket')}
  http-response deny deny_status 502 if { status 200 }
  use-server ${single} if { srv_is_up(role-${single}/rpc) }
${lines(members, uses)}
${lines(targets, ({ name, application, socket = application }) => `  server ${name} ${address(socket)} weight 0 track role-${name}/rpc on-marked-down shutdown-sessions`)}

${lines(targets, (target) => roleBackend(target, targets[0], followerCheck))}`
}

/** `targets` begin with the single sequencer. */
export function walletProgram([first, ...members]: readonly Target[]): string {
  const source = members.find(({ rpc }) => first !== undefined && address(rpc) === address(first.rpc))
  if (source === undefined) throw new Error('the single sequencer is one of the nodes')
  // HAProxy would take the end of an IPv6 address for a port.
  const peer = (name: string, { host, port }: Target['rpc']) =>
    `name = "${name}", host = "${host}${host.includes(':') ? ':' : ''}", port = ${port}`
  const clients = members.map(
    ({ name, application }) => `  { ${peer(name, application)}, hold = "${holdVariable(name)}" },\n`,
  )
  return `local single, holdMs, waitMaxMs = "${single}", ${holdMs}, ${waitMaxMs}
local source = { ${peer(source.name, source.rpc)} }
local clients = {
${clients.join('')}}

${shellFile('wallets.lua')}`
}
