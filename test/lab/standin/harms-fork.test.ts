// @module-tag safety
// @module-tag shard-2
// Forks: a leader with an old store, and a signer beside the cluster.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startDa } from '../../../lab/da/da.ts'
import { opened } from '../../../lab/standin/chain/da-client.ts'
import { linked } from '../../../src/evnode/block.ts'
import { daClient } from '../../../src/evnode/da.ts'
import { namespaceHexOf } from '../../../src/evnode/da-namespace.ts'
import { SignatureWatch } from '../../../src/steps/migrate/watch/signatures.ts'
import { bootstrapAll, chainFor, startAll } from './chain.ts'
import { differing } from './contents.ts'
import { hashAt, memberFlags, type Place, reaches, rpcOf, singleFlags } from './place.ts'
import { said } from './said.ts'
import { withScratch } from './stand.ts'
import { until } from './until.ts'

test('a stale store that leads signs heights again', () =>
  withScratch(async (scratch) => {
    const { places } = await chainFor(scratch, 3)
    const [first, ...others] = places
    if (first === undefined) throw new Error('no place')
    // The copies are behind, because node-1 continued alone after they were made.
    const endpoint = `${first.address}:${first.raftPort}`
    const single = scratch.start(first.home, [...singleFlags(first), '--kv-endpoint', endpoint])
    await single.until('produced')
    expect((await fetch(`http://${endpoint}/tx`, { method: 'POST', body: 'a=1' })).status).toBe(202)
    await single.until('produced', ({ transactions }) => transactions === 1)
    const ahead = await reaches(first, (single.produced.at(-1) ?? 0) + 3)
    await single.stop()
    // evha compares this before it starts anything.
    for (const { home } of others) expect(differing(first.home, home)).toBeGreaterThan(0)
    // Both stale nodes are started first, so that one of them leads.
    await bootstrapAll(scratch, places)
    startAll(scratch, others, places)
    await Promise.all(others.map((place) => reaches(place, ahead)))
    expect(scratch.signedTwice(...places.map(({ home }) => home)).length).toBeGreaterThan(0)
    // A node with the true chain gets the fork's next block, which has another state, and exits.
    const [truth] = startAll(scratch, [first], places)
    expect(await truth?.ended()).toBe(1)
    expect(truth?.last).toMatch(/^invalid last app hash - got: [0-9a-f]*, want: [0-9a-f]*$/)
    const error = truth?.stderr.trimEnd().split('\n').at(-2)
    const height = /block-height (\d+)/.exec(error ?? '')?.[1] ?? ''
    expect(Number(height)).toBeGreaterThan(single.produced.at(-1) ?? 0)
    expect(error).toBe(
      said('stale store meets the chain')
        .replace('25', height)
        .replace('24', String(Number(height) - 1)),
    )
  }))

test('empty stores start the chain from the beginning: block 1 is signed again', () =>
  withScratch(async (scratch) => {
    const { places, last } = await chainFor(scratch, 3)
    const [first, ...others] = places
    if (first === undefined) throw new Error('no place')
    for (const { home } of others) {
      rmSync(join(home, 'data'), { recursive: true })
      expect(differing(first.home, home)).toBeGreaterThan(0)
    }
    await bootstrapAll(scratch, places)
    startAll(scratch, others, places)
    // A signed block may still be lost. A fork exists only when both headers are kept.
    await until('block 2 signed again and kept', () =>
      scratch.signedTwice(...places.map(({ home }) => home)).includes(2) ? true : undefined,
    )
    const again = scratch.signed(...others.map(({ home }) => home)).map(({ height }) => height)
    expect(again[0]).toBe(1)
    expect(last).toBeGreaterThan(2)
  }))

test('followers accept a forked leader once, and put its block on top of theirs', () =>
  withScratch(async (scratch) => {
    const { places } = await chainFor(scratch, 3)
    const [first, ...others] = places
    const [follower] = others
    if (first === undefined || follower === undefined) throw new Error('no place')
    const single = scratch.start(first.home, singleFlags(first))
    const ahead = await reaches(first, (await single.until('initialized')).height + 5)
    await single.stop()
    await bootstrapAll(scratch, places)
    startAll(scratch, others, places)
    await Promise.all(others.map((place) => reaches(place, ahead)))
    const [node] = startAll(scratch, [first], places)
    await reaches(first, ahead + 8)
    expect(await hashAt(first, ahead - 2)).not.toBe(await hashAt(follower, ahead - 2))
    expect(node?.isUp).toBe(true)
    // The heights and even the heads are equal, so only the links between a node's own blocks show the fork.
    expect(await hashAt(first, ahead + 2)).toBe(await hashAt(follower, ahead + 2))
    const linkedAll = async (place: Place) => {
      for (let height = ahead - 2; height <= ahead + 2; height += 1) {
        const block = await rpcOf(place).block(height)
        if (block.kind !== 'ok' || !linked(await hashAt(place, height - 1), block.value.header)) return false
      }
      return true
    }
    expect([await linkedAll(first), await linkedAll(follower)]).toEqual([false, true])
  }))

test('the old sequencer beside the cluster signs its own blocks and writes them to DA', () =>
  withScratch(async (scratch) => {
    const da = await startDa({
      host: '127.0.0.1',
      port: 0,
      blockTimeMs: 100,
      logFile: join(scratch.dir, 'da.log'),
    })
    try {
      const { places, last } = await chainFor(scratch, 3)
      const [first, ...others] = places
      if (first === undefined) throw new Error('no place')
      await bootstrapAll(scratch, places)
      const onDa = ['--evnode.da.address', `http://127.0.0.1:${da.port}`, '--evnode.da.block_time', '1s']
      for (const place of others) scratch.start(place.home, [...memberFlags(place, places), ...onDa])
      await Promise.all(others.map((place) => reaches(place, last + 3)))
      // So far evha's watch finds each height once.
      const asked = () => headersOn(da.port)
      const before = await until('headers of the cluster', async () => {
        const watch = await asked()
        return watch.has(last + 1, await hashAt(others[0] ?? first, last + 1)) ? watch : undefined
      })
      expect(before.twice()).toEqual([])
      const old = scratch.start(first.home, [...singleFlags(first), ...onDa])
      expect((await old.until('produced')).height).toBe(last + 1)
      expect((await old.until('daSubmitted', ({ item }) => item === 'header')).count).toBeGreaterThan(0)
      const twice = await until('a height twice on DA', async () => {
        const found = (await asked()).twice()
        return found.length > 0 ? found : undefined
      })
      expect(twice).toContain(last + 1)
      expect(scratch.signedTwice(...places.map(({ home }) => home))).toContain(last + 1)
    } finally {
      await da.close()
    }
  }))

/** All headers on DA with the proposer's signature, as evha's soak reads them. */
async function headersOn(port: number): Promise<SignatureWatch> {
  const da = daClient(() => opened('127.0.0.1', port), {
    address: `http://127.0.0.1:${port}`,
    timeoutMs: 10_000,
  })
  const watch = new SignatureWatch()
  const head = await da.head()
  for (let height = 1; head.kind === 'ok' && height <= head.value; height += 1) {
    const blobs = await da.headerBlobs(height, namespaceHexOf('test-ns'))
    for (const blob of blobs.kind === 'ok' ? blobs.value : [])
      if (blob.validSignature) watch.note({ ...blob, height: blob.header.height }, 'DA')
  }
  return watch
}
