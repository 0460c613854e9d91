import { join } from 'node:path'
import { startDa } from '../../../lab/da/da.ts'
import { submitBlobs } from '../../../lab/standin/chain/da-client.ts'
import { namespaceHexOf } from '../../../src/evnode/da-namespace.ts'
import { leaderOf } from '../../lab/standin/leader.ts'
import {
  heightOf,
  memberFlags,
  type Place,
  p2pAddressOf,
  reaches,
  rpcOf,
  singleFlags,
} from '../../lab/standin/place.ts'
import type { RunningNode } from '../../lab/standin/running-node.ts'
import { until } from '../../lab/standin/until.ts'
import { aCase, type Case } from '../case.ts'
import { at, type Ground } from '../ground.ts'
import { cluster, nodeAt } from './cluster.ts'
import { counterOn, daBlockMs, includes, lateDa, pace } from './late-da.ts'
import { endpointOf, post } from './queue.ts'

/** Only the lab's DA has a window, so both kinds of node get that one. */
const labDa = async (ground: Ground) =>
  ground.using(
    await startDa({
      host: '127.0.0.1',
      port: 0,
      blockTimeMs: daBlockMs,
      logFile: join(ground.dir, 'da.log'),
    }),
  )

const transactionsOf = ({ events }: RunningNode) =>
  events.reduce((sum, event) => sum + (event.kind === 'produced' ? event.transactions : 0), 0)

/** What members and full nodes do with DA. */
export const daMemberCases: readonly Case[] = [
  aCase(
    'a header before its data, by WebSocket and by polling',
    'the user name in da.address',
    async (ground) => {
      const da = await lateDa(ground)
      const place = await ground.place(await ground.newHome('sequencer'), 'sequencer')
      const endpoint = await endpointOf(place)
      // A lazy chain makes no empty block, which would complete the DA height of the headers.
      const lazy = ['--evnode.node.lazy_mode', '--evnode.node.lazy_block_interval', '1h']
      const env = { EVHA_STANDIN_STRICT: '1' }
      const sequencer = ground.start(
        place.home,
        [...singleFlags(place), ...pace, ...lazy, '--kv-endpoint', endpoint],
        { env },
      )
      const blockWith = async (name: string) => {
        const before = transactionsOf(sequencer)
        await post(endpoint, name, 1)
        await until('a block with the transaction', () => transactionsOf(sequencer) > before || undefined)
        return sequencer.produced.at(-1) ?? 0
      }
      const follow = async (name: string, address: string, ...more: string[]) => {
        const own = await ground.place(await ground.peerOf(place.home, name, { data: false }), name)
        const flags = ['--evnode.node.aggregator=false', '--evnode.p2p.peers', p2pAddressOf(place), ...pace]
        const all = [...singleFlags(own), ...flags, '--evnode.da.address', address, ...more]
        return { ...own, node: ground.start(own.home, all, { env, withoutDaFlag: true }) }
      }
      const first = await blockWith('first')
      await includes(place, first)
      const [subscriber, polling, withToken, withoutHttp] = await Promise.all([
        follow('subscriber', `http://${da.at}`),
        follow('polling', `http://poll@${da.at}/plain`),
        follow('with-token', `http://poll@${da.at}/token`, '--evnode.da.auth_token', 'a-token'),
        follow('without-http', `ws://poll@${da.at}`),
      ])
      const followers = [subscriber, polling, withToken]
      await Promise.all(followers.map((one) => includes(one, first)))
      await da.set({ dataLateMs: 5 * daBlockMs })
      // The subscriber must be at DA's head before the third block, and gets the time of the fourth to include it.
      const late: number[] = []
      for (const name of ['a', 'b', 'c', 'd']) {
        const height = await blockWith(name)
        await Promise.all([
          includes(polling, height),
          includes(withToken, height),
          reaches(subscriber, height),
        ])
        late.push(height)
      }
      const said = ({ stderr }: RunningNode, what: RegExp) =>
        [...new Set(stderr.match(what))].map((line) => line.replaceAll(da.at, '<da>'))
      return {
        subscriberIncludes: (await counterOn(subscriber, 'd')) >= (late[2] ?? 0),
        includedCountsAsSubmitted: (await counterOn(polling, 'last-submitted-header-height')) >= first,
        loops: followers.map(({ node }) => said(node, /starting (poll|follow) loop/g)),
        warning: said(polling.node, /failed to connect to blob[^"]*|DA websocket[^"]*/g),
        authorized: da.authorized,
        withoutHttp: [
          await ground.ended(withoutHttp.node),
          ...said(withoutHttp.node, /failed to create blob client/g),
        ],
      }
    },
  ),
  aCase('another chain in the namespace', 'the height that evha calls final', async (ground) => {
    const da = await lateDa(ground)
    const { places } = await ground.chain(3)
    await ground.bootstrap(places)
    const polling = ['--evnode.da.address', `http://poll@${da.at}`, ...pace]
    const env = { EVHA_STANDIN_STRICT: '1' }
    for (const place of places) ground.start(place.home, [...memberFlags(place, places), ...polling], { env })
    const leader = await leaderOf(places)
    const follower = at(
      places.filter((one) => one !== leader),
      0,
    )
    const submitted = (place: Place) => counterOn(place, 'last-submitted-header-height')
    const later = async (blocks: number) => {
      const height = ((await heightOf(leader)) ?? 0) + blocks
      await reaches(follower, height)
      return height
    }
    await includes(follower, await later(5))
    await da.set({ refusedChain: 'test-chain' })
    const head = await later(30)
    const last = await submitted(leader)
    await da.other(last + 1, head)
    const sentAt = await later(0)
    // A follower that counts them does so within one of DA's block times; it gets twenty.
    const counts = await until('the blobs of the other chain', async () => {
      if ((await counterOn(follower, 'd')) >= head) return true
      return ((await heightOf(follower)) ?? 0) > sentAt + 60 ? false : undefined
    })
    const unmoved = [await submitted(leader), await submitted(follower), await counterOn(leader, 'd')]
    const ahead = (await later(0)) + 60
    await da.other(ahead, ahead, ['header'])
    await da.set({ refusedChain: '' })
    await includes(leader, ahead)
    await includes(follower, ahead - 1)
    await later(30)
    return {
      countsOtherBlocks: counts && head > last,
      movesOtherHeights: unmoved.some((height) => height !== last),
      staysBelowOtherHeader: (await counterOn(follower, 'd')) === ahead - 1,
    }
  }),
  aCase('a follower whose first DA height is pruned', 'the DA start height', async (ground) => {
    const da = await labDa(ground)
    const { places, nodes } = await cluster(ground, ...pace)
    const leader = await leaderOf(places)
    const place = at(
      places.filter((one) => one !== leader),
      0,
    )
    await includes(place, (await heightOf(leader)) ?? 0)
    await until('twenty DA heights', () => da.head() > 20 || undefined)
    const start = await counterOn(place, `rhb/${await counterOn(place, 'd')}/h`)
    await nodeAt(nodes, places, place).stop()
    Object.assign(da, { window: 100_000, tail: 5 })
    const stuck = ground.member(place, places, ...pace)
    await until(
      'three refusals',
      () => stuck.stderr.split('catchup error, backing off').length > 3 || undefined,
    )
    const submitted = () => counterOn(place, 'last-submitted-header-height')
    const laterSubmissions = async (blocks: number) => {
      const from = await submitted()
      await until('later submissions', async () => (await submitted()) > from + blocks || undefined)
    }
    // The real node's included height may advance once more just after its start.
    await laterSubmissions(15)
    const included = await counterOn(place, 'd')
    await laterSubmissions(30)
    const stays = (await counterOn(place, 'd')) === included
    await stuck.stop()
    ground.member(place, places, ...pace, `--evnode.da.start_height=${start}`)
    return { stays, followsFromStartHeight: await includes(place, (await heightOf(leader)) ?? 0) }
  }),
  aCase('a new leader with forced inclusion', 'the downtime that check computes', async (ground) => {
    const da = await labDa(ground)
    const { places, last } = await ground.chain(3, 4, { da_start_height: 1, da_epoch_forced_inclusion: 2 })
    await ground.bootstrap(places)
    // The first leader finds this blob in its catch-up. A later one may end it (node.md: Forced inclusion).
    const blob = {
      namespace: Buffer.from(namespaceHexOf('forced'), 'hex').toString('base64'),
      data: btoa('key=forced'),
    }
    const route = { daAddress: `http://127.0.0.1:${da.port}`, daAuthToken: undefined, daTimeoutMs: 10_000 }
    const forcedAt = await submitBlobs(route, [blob], new AbortController().signal)
    await until('two more epochs', () => da.head() > forcedAt + 4 || undefined)
    // A block that comes from DA before Raft may end a follower, so none goes to DA.
    const withheld = ['--evnode.da.batch_max_delay', '1h']
    const nodes = places.map((place) =>
      ground.member(place, places, ...pace, '--evnode.da.forced_inclusion_namespace', 'forced', ...withheld),
    )
    await Promise.all(places.map((place) => reaches(place, last + 3)))
    const first = await leaderOf(places)
    const led = nodeAt(nodes, places, first)
    await until(
      'the forced transaction',
      () => (transactionsOf(led) > 0 && da.head() > forcedAt + 6) || undefined,
    )
    const placeOn = async (place: Place) => {
      const state = await rpcOf(place).state()
      return state.kind === 'ok' ? state.value.daHeight : Number.NaN
    }
    const others = places.filter((one) => one !== first)
    const onlyLeaderMoves = (await placeOn(first)) > forcedAt && (await placeOn(at(others, 0))) < forcedAt
    await led.kill()
    const next = nodeAt(nodes, places, await leaderOf(others))
    await until(
      'five blocks',
      () => next.events.filter(({ kind }) => kind === 'produced').length >= 5 || undefined,
    )
    return {
      onlyLeaderMoves,
      catchesUp: next.stderr.includes('entering catch-up mode'),
      runsAgain: transactionsOf(next),
    }
  }),
]
