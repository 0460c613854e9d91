// Faults of one node. Each test does what `evha explain-log` advises, and then the node makes blocks.
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startDa } from '../../../lab/da/da.ts'
import { ChainStore } from '../../../lab/standin/chain/chain-store.ts'
import { advises } from '../../advice.ts'
import { evha } from '../../embedded/lab.ts'
import { genesisOf } from '../execution/client.ts'
import { bootstrapAll, chainFor, startAll } from './chain.ts'
import { chainOf, withClients } from './clients.ts'
import { placeFor, reaches, rpcOf, singleFlags } from './place.ts'
import type { RunningNode } from './running-node.ts'
import { withScratch } from './stand.ts'
import { until } from './until.ts'

async function logOfExit(node: RunningNode): Promise<string> {
  await until('its exit', () => (node.isUp ? undefined : true))
  expect(await node.ended()).toBe(1)
  return node.stderr
}

async function logWith(node: RunningNode, words: string): Promise<string> {
  return until(words, () => (node.stderr.includes(words) ? node.stderr : undefined))
}

async function produces(node: RunningNode): Promise<void> {
  await node.until('produced')
  expect(await node.stop()).toBe(0)
}

test('a JWT secret that is inline, not named, missing, or another one', () =>
  withClients(async (scratch, client) => {
    const own = await client('client')
    const { home, flags } = await chainOf(scratch, own, 2)
    const start = (...more: string[]) => scratch.start(home, [...flags, ...more])
    for (const wrong of ['--evm.jwt-secret=ab', '--evm.jwt-secret-file='])
      advises('give --evm.jwt-secret-file with the path', await logOfExit(start(wrong)))
    await produces(start())

    const missing = join(scratch.dir, 'none')
    advises(
      "copy the secret of this host's execution client there",
      await logOfExit(start('--evm.jwt-secret-file', missing)),
    )
    copyFileSync(own.jwtFile, missing)
    await produces(start('--evm.jwt-secret-file', missing))

    const other = own.jwtOf('cd'.repeat(32))
    advises("give the node the client's secret", await logOfExit(start('--evm.jwt-secret-file', other)))
    copyFileSync(own.jwtFile, other)
    await produces(start('--evm.jwt-secret-file', other))
  }))

test('a client with another genesis, and a node with another fee recipient', () =>
  withClients(async (scratch, client) => {
    const own = await client('client')
    await own.eth('eth_sendRawTransaction', '0xc0ffee')
    const { home, flags } = await chainOf(scratch, own, 20)
    const beside = async (name: string, genesis?: object, ...more: string[]) =>
      scratch.start(home, [...flags, ...(await (await client(name, genesis)).flags()), ...more])
    advises(
      "initialize the client with the chain's genesis",
      await logOfExit(await beside('other', genesisOf('other'))),
    )
    const paid = await beside('paid', undefined, '--evm.fee-recipient', `0x${'7'.repeat(40)}`)
    advises('--evm.fee-recipient too; then start the client empty', await logOfExit(paid))
    await produces(await beside('empty'))
  }))

test('a client that dies, and one that is down at the start', () =>
  withClients(async (scratch, client) => {
    const own = await client('client')
    const { home, flags } = await chainOf(scratch, own, 2)
    const node = scratch.start(home, flags)
    await node.until('produced')
    await own.kill()
    const words = "read the log of this host's execution client and start it"
    advises(words, await logOfExit(node))
    advises(words, await logOfExit(scratch.start(home, flags)))
    await own.start()
    await produces(scratch.start(home, flags))
  }))

test('a client that is far ahead of the store', () =>
  withClients(async (scratch, client) => {
    const own = await client('client')
    const { home, place, flags, height } = await chainOf(scratch, own, 2)
    const old = await scratch.peerOf(home, 'old')
    const node = scratch.start(home, flags)
    await reaches(place, height + 10)
    await node.stop()
    const flag = '--engine.always-process-payload-attributes-on-canonical-head'
    advises(`${flag}, or give the node a newer copy`, await logOfExit(scratch.start(old, flags)))
    await own.kill('SIGTERM')
    const again = await client('client', undefined, [flag])
    expect(await again.height()).toBeGreaterThan(height + 5)
    await produces(scratch.start(old, [...flags, ...(await again.flags())]))
  }))

test('a second process on one home, a clock that is behind, and a DA that takes no blocks', () =>
  withScratch(async (scratch) => {
    const place = await placeFor(await scratch.newHome('node'), 'node')
    const start = (flags: readonly string[] = [], env = {}) =>
      scratch.start(place.home, [...singleFlags(place), ...flags], env)
    const holder = start()
    await reaches(place, 3)
    advises('find the holder', await logOfExit(start()))
    await holder.stop()

    const behind = start([], { EVHA_STANDIN_CLOCK_MS: '-600000' })
    advises('set the clock right', await logWith(behind, 'halting block production'))
    await behind.stop()
    await produces(start())

    const at = { host: place.address, port: place.raftPort }
    const waiting = start([
      '--evnode.node.max_pending_headers_and_data=20',
      `--evnode.da.address=http://${at.host}:${at.port}`,
    ])
    advises(
      'halted block production: find out why DA accepts no blocks',
      await logWith(waiting, 'pending limit reached'),
    )
    const da = await startDa({ ...at, blockTimeMs: 100, logFile: join(scratch.dir, 'da.log') })
    await waiting.until('produced', ({ height }) => height > 20).finally(() => da.close())
  }))

test('a client that is just ahead of the store, and one that lacks many blocks', () =>
  withClients(async (scratch, client) => {
    const own = await client('client', undefined, ['--client.strict'])
    const { home, flags, height } = await chainOf(scratch, own, 60)
    const store = new ChainStore(join(home, 'data', 'evm-single'))
    store.rollBackTo(height - 2)
    store.close()
    // In a later second the client's block is not the one that the node wants to make.
    const later = { EVHA_STANDIN_CLOCK_MS: '2000' }
    const flag = '--engine.always-process-payload-attributes-on-canonical-head'
    advises(`${flag}; the store and`, await logOfExit(scratch.start(home, flags, later)))
    await own.kill('SIGTERM')
    const again = await client('client', undefined, ['--client.strict', flag])
    await produces(scratch.start(home, [...flags, ...(await again.flags())], later))

    const empty = await client('empty')
    const replaying = scratch.start(home, [...flags, ...(await empty.flags())], later)
    await produces(replaying)
    advises('It continues by itself', replaying.stderr.split('successfully replayed block')[0] ?? '')
  }))

test("a flag of another application, and the node's own commands on a stopped home", () =>
  withScratch(async (scratch) => {
    const place = await placeFor(await scratch.newHome('node'), 'node')
    const { home } = place
    advises(
      'or take the flag out. Keep every flag of Raft',
      await logOfExit(scratch.start(home, ['--evm.eth-url', 'x'])),
    )

    const asked = await scratch.run('net-info', '--home', home, ...singleFlags(place).slice(0, 2))
    advises('`evha peer-id FILE`', asked.stderr)
    const { stdout } = await evha(['peer-id', join(home, 'config', 'node_key.json')])
    const node = scratch.start(home, singleFlags(place))
    await reaches(place, 3)
    expect(await rpcOf(place).netInfo()).toMatchObject({ value: { peerId: stdout.trim() } })
    await node.stop()

    const { last } = await scratch.offline(home)
    advises('the current height in this line is the answer', last)
    expect(last).toContain(`current height ${node.produced.at(-1)} `)
  }))

test('a leader that loses its quorum', () =>
  withScratch(async (scratch) => {
    const { places, last } = await chainFor(scratch, 3)
    await bootstrapAll(scratch, places)
    const nodes = startAll(scratch, places, places)
    await Promise.all(places.map((place) => reaches(place, last + 3)))
    const leader = await until('a leader', () =>
      nodes.find(({ isUp, produced }) => isUp && produced.length > 0),
    )
    await Promise.all(nodes.filter((node) => node !== leader).map((node) => node.kill()))
    advises('start the other nodes', await logOfExit(leader))
    const again = startAll(scratch, places, places)
    await until('a block', () => again.find(({ produced }) => produced.length > 0))
  }))
