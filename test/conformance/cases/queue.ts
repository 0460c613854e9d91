import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { queuedTransactions } from '../../../src/chain/queue.ts'
import { localStore } from '../../chain/local-store.ts'
import { freePort } from '../../free-ports.ts'
import { type Place, singleFlags } from '../../lab/standin/place.ts'
import type { RunningNode } from '../../lab/standin/running-node.ts'
import { until } from '../../lab/standin/until.ts'
import { aCase, type Case } from '../case.ts'
import { at, type Ground } from '../ground.ts'

export const endpointOf = async ({ address }: Place) => `${address}:${await freePort(address)}`

/** Posts numbered transactions as soon as the endpoint is open; returns the statuses. */
export async function post(endpoint: string, name: string, count: number, value = 'v'): Promise<number[]> {
  const statuses: number[] = []
  for (let k = 0; k < count; k += 1) {
    const sent = () => fetch(`http://${endpoint}/tx`, { method: 'POST', body: `${name}${k}=${value}` })
    statuses.push((await until('the endpoint', () => sent().catch(() => undefined))).status)
  }
  return statuses
}

/** Runs a sequencer that makes no block, gives it transactions, and stops it. */
export async function stopWith(
  ground: Ground,
  place: Place,
  scrape: string,
  send: (endpoint: string) => Promise<unknown>,
): Promise<void> {
  const endpoint = await endpointOf(place)
  const slow = ['--evnode.node.block_time', '1h', '--evnode.node.scrape_interval', scrape]
  const node = ground.start(place.home, [...singleFlags(place), ...slow, '--kv-endpoint', endpoint])
  await until('the reaper', () => node.stderr.includes('reaper started') || undefined)
  await sleep(300)
  await send(endpoint)
  await sleep(700)
  await node.stop()
}

const sealedBy = ({ events }: RunningNode) =>
  events.reduce((sum, event) => sum + (event.kind === 'produced' ? event.transactions : 0), 0)

/** How many transactions a sequencer seals in its first blocks without getting any. */
export async function sealedAtStart(ground: Ground, place: Place): Promise<number> {
  const node = ground.single(place)
  await until('five blocks', () => node.produced.length >= 5 || undefined)
  await node.stop()
  return sealedBy(node)
}

/** The statuses for the two requests of a proxy's check, which are sent at once on one connection. */
async function pipelined({ address, rpcPort }: Place): Promise<string[]> {
  const socket = connect(rpcPort, address).setTimeout(20_000, () =>
    socket.destroy(new Error('it stays open')),
  )
  socket.write(
    'GET /health/live HTTP/1.1\r\nHost: node\r\n\r\nGET /raft/node HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n',
  )
  let text = ''
  for await (const chunk of socket) text += String(chunk)
  return text.match(/HTTP\/1\.1 \d+|OK\n|"is_leader"/g) ?? []
}

/** The way of a transaction into a block, and what a proxy sees of a node. */
export const queueCases: readonly Case[] = [
  aCase('transactions at a stop', 'the count of the queue at the commit gate', async (ground) => {
    const place = at((await ground.chain(1)).places, 0)
    await stopWith(ground, place, '50ms', (endpoint) => post(endpoint, 'queued', 3))
    await stopWith(ground, place, '1h', (endpoint) => post(endpoint, 'inMemory', 2))
    const copy = await ground.place(await ground.peerOf(place.home, 'copy'), 'copy')
    return {
      counted: await queuedTransactions(...localStore(place.home)),
      sealed: await sealedAtStart(ground, place),
      countedAfterwards: await queuedTransactions(...localStore(place.home)),
      sealedByCopy: await sealedAtStart(ground, copy),
      sealedAtNextStart: await sealedAtStart(ground, place),
    }
  }),
  aCase('two requests at once, and transactions before a lead', "the proxy's check", async (ground) => {
    const { places } = await ground.chain(2)
    const [first, second] = [at(places, 0), at(places, 1)]
    const single = ground.single(first)
    await single.until('produced')
    const ofSingle = await pipelined(first)
    await single.stop()
    const endpoint = await endpointOf(second)
    ground.member(second, places, '--kv-endpoint', endpoint)
    const withoutLeader = await post(endpoint, 'waits', 1)
    const alone = ground.member(first, [first])
    await alone.until('produced')
    return { ofSingle, withoutLeader, ofMember: await pipelined(first) }
  }),
]
