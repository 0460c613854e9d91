import { join } from 'node:path'
import { expect, test } from 'vitest'
import { advises } from '../../advice.ts'
import { type ClientProcess, genesisOf } from '../execution/client.ts'
import { makeBlock } from '../execution/make-block.ts'
import { chainOf, evmHome, withClients } from './clients.ts'
import { memberFlags, placeFor, reaches, rpcOf, singleFlags } from './place.ts'
import { until } from './until.ts'

/** Long enough that no leader loses its lease during a replay on a busy machine. */
const patientRaft = ['heartbeat_timeout', 'election_timeout', 'leader_lease_timeout'].flatMap((name) => [
  `--evnode.raft.${name}`,
  '1s',
])

const appHashAt = async (place: Awaited<ReturnType<typeof placeFor>>, height: number) => {
  const block = await rpcOf(place).block(height)
  return block.kind === 'ok' ? Buffer.from(block.value.header.appHash, 'base64').toString('hex') : undefined
}

test("a header has the client's state after the previous block, and a transaction in the client's pool gets into a block", () =>
  withClients(async (scratch, client) => {
    const own = await client('client')
    const home = await evmHome(scratch, 'node-1')
    const place = await placeFor(home, 'node-1')
    const node = scratch.start(home, [...singleFlags(place), ...(await own.flags())])
    await reaches(place, 2)
    await own.eth('eth_sendRawTransaction', '0xc0ffee')
    const { height } = await node.until('produced', (event) => event.transactions === 1)
    await reaches(place, height + 1)
    expect(await appHashAt(place, height + 1)).toBe((await own.stateAt(height))?.slice(2))
    expect(await own.stateAt(height)).not.toBe(await own.stateAt(height - 1))
    expect(await own.eth('txpool_status')).toMatchObject({ pending: '0x0' })
  }))

test('harm: a leader whose client is behind replays before it makes a block, and leads meanwhile', () =>
  withClients(async (scratch, client) => {
    const { home, height } = await chainOf(scratch, await client('client'))
    const homes = [home]
    for (const name of ['node-2', 'node-3']) homes.push(await scratch.peerOf(home, name))
    const places = await Promise.all(homes.map((one, at) => placeFor(one, `node-${at + 1}`)))
    const nodes = await Promise.all(
      places.map(async (place) => {
        const empty = await client(`client of ${place.name}`)
        const flags = [...memberFlags(place, places), ...patientRaft, ...(await empty.flags())]
        return scratch.start(place.home, flags, { EVHA_STANDIN_REPLAY_MS: '150' })
      }),
    )
    await until('a leader that replays', () =>
      nodes.find(({ stderr }) =>
        /starting leader operations[\s\S]*replaying block to execution layer/.test(stderr),
      ),
    )
    const maker = await until('the first block', () => nodes.find(({ produced }) => produced.length > 0))
    expect(maker.produced[0]).toBe(height + 1)
    expect(maker.stderr).toMatch(
      /execution layer is behind, syncing blocks[\s\S]*successfully synced[\s\S]*produced block/,
    )
    expect(maker.stderr).not.toMatch(/produced block[\s\S]*successfully synced/)
  }))

test('harm: a client ahead of the store stays ahead, though the node reports a rollback; the node exits', () =>
  withClients(async (scratch, client) => {
    const own = await client('client')
    const { home, place, flags, height } = await chainOf(scratch, own)
    await makeBlock(own, { timestamp: 2_000_000_000, transactions: ['0xbad0'] })
    const stray = await own.hashAt(height + 1)
    const node = scratch.start(home, flags)
    expect(await node.ended()).toBe(1)
    expect(node.stderr).toMatch(
      /execution layer ahead, attempting automatic rollback[\s\S]*rollback successful[\s\S]*invalid payload status/,
    )
    expect([node.produced, await own.hashAt(height + 1)]).toEqual([[], stray])
    await own.eth('debug_setHead', `0x${height.toString(16)}`)
    scratch.start(home, flags)
    await reaches(place, height + 2)
    expect(await own.hashAt(height + 1)).not.toBe(stray)
  }))

test('harm: a pruned client cannot go back to a missing block, and its node exits; with an unpruned one the node continues', () =>
  withClients(async (scratch, client) => {
    const { home, flags, height } = await chainOf(scratch, await client('client'))
    const store = await scratch.peerOf(home, 'node-2')
    const ahead = async (name: string, more: readonly string[]) => {
      const one = await client(name, undefined, more)
      for (let block = 0; block < height + 6; block += 1)
        await makeBlock(one, { timestamp: 1_000_000_000 + block })
      return scratch.start(name === 'pruned' ? store : home, [...flags, ...(await one.flags())])
    }
    const pruned = await ahead('pruned', ['--prune.account-history.distance', '3'])
    expect(await pruned.ended()).toBe(1)
    expect(pruned.stderr).toMatch(/failed to rollback execution layer from \d+ to \d+: .*not found/)
    expect(pruned.produced).toEqual([])
    const whole = await ahead('whole', [])
    await whole.until('produced')
    expect(whole.stderr).toMatch(/execution layer rollback successful/)
  }))

test("harm: with a client of another genesis or another secret, or without one, the node exits with the real node's words", () =>
  withClients(async (scratch, client) => {
    const own = await client('client')
    const { home, flags } = await chainOf(scratch, own)
    const other = await client('other', genesisOf('another word'))
    const swap = (name: string, value: string) => [...flags, name, value]
    const onOther = [...swap('--evm.eth-url', other.ethUrl), ...['--evm.engine-url', other.engineUrl]]
    const cases: [readonly string[], RegExp][] = [
      [onOther, /failed to replay block 1 to execution layer: .*prevStateRoot mismatch at height 0/],
      [
        swap('--evm.jwt-secret-file', other.jwtOf('cd'.repeat(32))),
        /failed to execute transactions: .*401 Unauthorized: token signature is invalid/s,
      ],
      [swap('--evm.jwt-secret-file', join(scratch.dir, 'none')), /failed to read JWT secret from file/],
      // Nobody listens on that address.
      [swap('--evm.eth-url', own.ethUrl.replace(/\/\/[\d.]+/, '//127.0.0.9')), /connect: connection refused/],
    ]
    for (const [given, words] of cases) {
      const node = scratch.start(home, given)
      expect(await node.ended()).toBe(1)
      expect(node.stderr).toMatch(words)
      expect(node.produced).toEqual([])
    }
  }))

test('harm: a full node with another fee recipient builds other blocks unnoticed, and exits at the first with a transaction', () =>
  withClients(async (scratch, client) => {
    const [own, same, another] = [await client('a'), await client('b'), await client('c')]
    const home = await evmHome(scratch, 'node-1')
    const place = await placeFor(home, 'node-1')
    const follower = async (name: string, on: ClientProcess, ...flags: string[]) => {
      const at = await placeFor(await scratch.peerOf(home, name, { data: false }), name)
      const peers = memberFlags(at, [at, place]).slice(0, 6)
      return scratch.start(at.home, [
        ...peers,
        '--evnode.node.aggregator=false',
        ...(await on.flags()),
        ...flags,
      ])
    }
    scratch.start(home, [...singleFlags(place), ...(await own.flags())])
    await reaches(place, 2)
    const faithful = await follower('node-2', same)
    const parted = await follower('node-3', another, '--evm.fee-recipient', `0x${'7'.repeat(40)}`)
    const height = 5
    await until('both at a height', async () =>
      (await same.height()) >= height && (await another.height()) >= height ? true : undefined,
    )
    expect(await same.hashAt(height)).toBe(await own.hashAt(height))
    expect(await another.hashAt(height)).not.toBe(await own.hashAt(height))
    expect(await another.stateAt(height)).toBe(await own.stateAt(height))
    await own.eth('eth_sendRawTransaction', '0xc0ffee')
    expect(await parted.ended()).toBe(1)
    expect(parted.stderr).toMatch(/invalid state detected/)
    expect(faithful.isUp).toBe(true)
    expect(await faithful.stop()).toBe(0)
  }))

test('harm: a full node with an empty store exits at each start beside a client that has blocks; with a filled one it continues', () =>
  withClients(async (scratch, client) => {
    const { home, place, flags, height } = await chainOf(scratch, await client('client'))
    const led = await client('led')
    const fullNode = async (name: string, data: boolean) => {
      const at = await placeFor(await scratch.peerOf(home, name, { data }), name)
      const peers = memberFlags(at, [at, place]).slice(0, 6)
      const given = [...peers, '--evnode.node.aggregator=false', ...(await led.flags())]
      return () => scratch.start(at.home, given)
    }
    const [filled, empty] = [await fullNode('node-2', true), await fullNode('node-3', false)]
    scratch.start(home, flags)
    const leadsBeyond = (block: number) =>
      until(`block ${block} at the client`, async () => (await led.height()) > block || undefined)
    const first = filled()
    await leadsBeyond(height + 5)
    expect(await first.stop()).toBe(0)
    for (let starts = 0; starts < 2; starts += 1) {
      const start = empty()
      expect(await start.ended()).toBe(2)
      expect(start.stderr).toMatch(/^panic: close of closed channel$/m)
      advises('where it says nothing, give the node a newer copy of the store', start.stderr)
    }
    filled()
    await leadsBeyond(await led.height())
  }))
