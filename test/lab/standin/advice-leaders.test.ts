// @module-tag shard-8
// Faults of a leader for which `evha explain-log` advises to do nothing. The chain must then continue by itself.
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { onTestFinished, test } from 'vitest'
import { advises } from '../../advice.ts'
import { bootstrapAll } from './chain.ts'
import { chainOf, withClients } from './clients.ts'
import { memberFlags, type Place, placeFor, reaches } from './place.ts'
import type { RunningNode } from './running-node.ts'
import { until } from './until.ts'

/** Stands between a node and its client, for faults that the lab's client does not have. */
interface Relay {
  fault: 'none' | 'stalls' | 'refuses the timestamp'
}
interface Member {
  readonly node: RunningNode
  readonly place: Place
  readonly relay: Relay
}

const refusal = { code: -38003, message: 'invalid timestamp, parent 1700000000 given 1700000000' }

async function relayed(url: string, relay: Relay): Promise<string> {
  async function answer(body: string, authorization = ''): Promise<string> {
    if (relay.fault === 'refuses the timestamp' && body.includes('suggestedFeeRecipient'))
      return JSON.stringify({ ...JSON.parse(body), error: refusal })
    await until('the end of the stall', () => relay.fault !== 'stalls' || undefined)
    const headers = { authorization, 'content-type': 'application/json' }
    return (await fetch(url, { method: 'POST', headers, body })).text()
  }
  const server = createServer((request, response) => {
    void text(request)
      .then(async (body) => response.end(await answer(body, request.headers.authorization)))
      .catch(() => response.destroy())
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => {
    relay.fault = 'none'
    server.close().closeAllConnections()
  })
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const withCluster = (work: (leader: Member, followers: readonly Member[]) => Promise<void>) =>
  withClients(async (scratch, client) => {
    const { home, height } = await chainOf(scratch, await client('first'), 2)
    const seats = await Promise.all(
      ['a', 'b', 'c'].map(async (name) => {
        const flags = await (await client(`client-${name}`)).flags()
        const relay: Relay = { fault: 'none' }
        const at = flags.indexOf('--evm.engine-url') + 1
        const place = await placeFor(await scratch.peerOf(home, name), name)
        return { place, relay, flags: flags.with(at, await relayed(flags[at] ?? '', relay)) }
      }),
    )
    const places = seats.map(({ place }) => place)
    await bootstrapAll(scratch, places, places, seats[0]?.flags)
    const members = seats.map((seat) => ({
      ...seat,
      node: scratch.start(seat.place.home, [...memberFlags(seat.place, places), ...seat.flags]),
    }))
    await Promise.all(places.map((place) => reaches(place, height + 3)))
    const leader = await producerAmong(members)
    await work(
      leader,
      members.filter((one) => one !== leader),
    )
  })

const producerAmong = (members: readonly Member[]) =>
  until('a block', () => members.find(({ node }) => node.isUp && node.produced.length > 0))

test('a client that refuses the timestamp', () =>
  withCluster(async (leader, followers) => {
    leader.relay.fault = 'refuses the timestamp'
    await until('the refusal', () => leader.node.stderr.includes(refusal.message) || undefined)
    advises('nothing: the chain continues', leader.node.stderr)
    await producerAmong(followers)
  }))

test('a node that is elected while it lacks blocks', () =>
  withCluster(async (leader, followers) => {
    for (const { relay } of followers) relay.fault = 'stalls'
    await reaches(leader.place, (leader.node.produced.at(-1) ?? 0) + 5)
    await leader.node.kill()
    const behind = await until('an abdication', () =>
      followers.find(({ node }) => node.stderr.includes('abdicating')),
    )
    advises('nothing: another node leads', behind.node.stderr)
    const others = followers.filter((one) => one !== behind)
    for (const { relay } of others) relay.fault = 'none'
    await producerAmong(others)
  }))
