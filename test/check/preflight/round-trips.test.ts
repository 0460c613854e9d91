import { PassThrough } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { roundTrips } from '../../../src/check/preflight/round-trips.ts'
import { recording } from '../../remote/recording.ts'

/** The way from here to each host, and what a connection to another host takes longer, ms. */
const [hereMs, apartMs] = [10, 50]

/** Hosts without ping. `silent` answers no other host. */
const hosts = (silent = '') =>
  ['node-1', 'node-2'].map((name, k) => ({
    name,
    address: `192.0.2.${k + 1}`,
    raftPort: 5001,
    remote: {
      ...recording(name),
      tunnel: async ({ host }: { readonly host: string }) => {
        if (host === silent) return new Promise<never>(() => undefined)
        await sleep(hereMs + (host === '127.0.0.1' ? 0 : apartMs))
        return new PassThrough()
      },
    },
  }))

const time = (patienceMs: number) => ({ now: () => performance.now(), sleep: () => sleep(patienceMs) })

test('without ping a connection from host to host gives the round trip', async () => {
  const links = await roundTrips(time(5_000), hosts())
  expect(links?.map(({ from, to }) => [from, to])).toEqual([
    ['node-1', 'node-2'],
    ['node-2', 'node-1'],
  ])
  for (const { rttMs } of links ?? []) {
    expect(rttMs).toBeGreaterThan(apartMs / 2)
    expect(rttMs).toBeLessThan(apartMs * 10)
  }
})

test('a host that does not answer leaves the distance unknown', async () => {
  expect(await roundTrips(time(50), hosts('192.0.2.2'))).toBeNull()
})
