// The stack's clients offer no WebSocket. `check` says so, and one restart makes them work at the proxy.

import { on, once } from 'node:events'
import type { Socket } from 'node:net'
import { WebSocket } from 'ws'
import { writes } from '../../fixes.ts'
import { connectOn } from '../../hosts/connect.ts'
import { addressOf, type Hosts } from '../../hosts/hosts.ts'
import { leaderOf, makesBlocks } from '../../site/blocks.ts'
import { onAll, runOnHost } from '../../site/site.ts'
import { Miss, type Outcome, proxyHost, type Scene, tell, types } from './scene.ts'

const headMaxMs = 60_000
const finding = 'traffic-port-closed'

/** Returns after the first new block of a subscription at the proxy. */
async function subscribed(hosts: Hosts): Promise<WebSocket> {
  const stream = await connectOn(hosts.dir, proxyHost, addressOf(proxyHost), 8545)()
  const socket = new WebSocket('ws://proxy', { createConnection: () => stream as Socket })
  const signal = AbortSignal.timeout(headMaxMs)
  await once(socket, 'open', { signal }).catch((thrown: unknown) => {
    throw new Miss(`the proxy opens no WebSocket: ${String(thrown)}`)
  })
  socket.send('{"jsonrpc":"2.0","id":1,"method":"eth_subscribe","params":["newHeads"]}')
  for await (const [text] of on(socket, 'message', { signal }))
    if (String(text).includes('"parentHash"')) break
  return socket
}

/** The members whose clients serve subscriptions now. Each goes to the follower that has the fewest. */
async function serving(hosts: Hosts): Promise<string[]> {
  const sockets: WebSocket[] = []
  for (const _ of hosts.names) sockets.push(await subscribed(hosts))
  const connections = await onAll(hosts, 'ss -Htn state established sport = :9546')
  for (const socket of sockets) socket.terminate()
  return hosts.names.filter((_, k) => connections[k]?.includes(addressOf(proxyHost)))
}

/** A leader's client gets none, so the lead moves once. */
async function unserved(hosts: Hosts): Promise<string[]> {
  const before = await serving(hosts)
  await runOnHost(hosts, await leaderOf(hosts), 'systemctl restart ev-node')
  await makesBlocks(hosts)
  const after = await serving(hosts)
  tell('subscriptions', { before, after })
  return hosts.names.filter((host) => ![...before, ...after].includes(host))
}

const check = (hosts: Hosts) => types(hosts, [0, 3], 'check RUNBOOK --json')

export async function webSockets({ hosts }: Scene): Promise<Outcome> {
  await writes({ 'traffic.webSockets': true })(hosts, '')
  await types(hosts, [0], 'check RUNBOOK --fix --yes')
  const said = await types(hosts, [0], 'check RUNBOOK')
  const printed = /evha\s+restart\s+\S+\s+(--client-flag\s+ws)\s/.exec(said)?.[1]
  if (printed === undefined) throw new Miss(`check prints no command for WebSockets: ${said}`)
  const misses: string[] = []
  for (const flags of [printed.replace(/\s+/, ' '), '--client-flag ws --client-flag ws.addr=0.0.0.0']) {
    await types(hosts, [0], `restart RUNBOOK ${flags}`, 'restart')
    const report = await check(hosts)
    if (report.includes(finding) || report.includes('route-not-installed'))
      misses.push(`check finds fault with the route after ${flags}`)
    for (const host of await unserved(hosts))
      misses.push(`no subscription went through ${host} after ${flags}`)
  }
  const rule = (verb: string) =>
    `iptables ${verb} INPUT -p tcp --dport 8546 -j REJECT --reject-with tcp-reset`
  await runOnHost(hosts, 'node-2', rule('-I'))
  if (!(await check(hosts)).includes(finding)) misses.push('check passes a forwarder that leads nowhere')
  await runOnHost(hosts, 'node-2', rule('-D'))
  return { misses }
}
