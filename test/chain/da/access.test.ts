import { PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { textOf } from '../../../src/base/advice.ts'
import { inspectRoutes } from '../../../src/chain/da/access.ts'
import { catchUpMs } from '../../../src/chain/da/forced.ts'
import type { DaContext } from '../../../src/chain/da/route.ts'
import { readConfig } from '../../../src/evnode/config/config.ts'
import type { DaClient } from '../../../src/evnode/da.ts'
import type { Host } from '../../../src/step-kit/step.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

const ok = <T>(value: T) => Promise.resolve({ kind: 'ok' as const, value })
const healthy: DaClient = {
  head: () => ok(7),
  endsSubscriptions: async () => false,
  padded: () => ok(7),
  takesOverWebSocket: async () => true,
  maySubmit: () => ok(true),
  tip: () => ok({ network: '', timeMs: null }),
  account: () => ok('celestia1a'),
  balance: () => ok(1e12),
  blobs: () => ok([]),
  headerBlobs: () => ok([]),
}

/** A firewall drops the packets to this port. */
const dropped = 26_658

/** The findings for three hosts at 192.0.2.1 to .3, with these addresses of DA. `faults` are those of the last one. */
async function findings(addresses: readonly string[], faults: Partial<DaClient> = {}, yaml = '') {
  const hosts = [1, 2, 3].map(
    (k): Host => ({
      spec: { ...nodeIn('/d'), name: `node-${k}`, address: `192.0.2.${k}` },
      remote: {
        ...recording(`node-${k}`),
        tunnel: ({ port }) =>
          port === dropped ? new Promise(() => undefined) : Promise.resolve(new PassThrough()),
      },
    }),
  )
  const context: Partial<DaContext> = {
    now: () => 0,
    sleep: () => Promise.resolve(),
    da: (host, { connectMs }) =>
      host === hosts[2] && connectMs === undefined ? { ...healthy, ...faults } : healthy,
  }
  const route = (host: Host) =>
    readConfig(yaml, { 'da.address': addresses[hosts.indexOf(host)] ?? addresses[0] ?? '' })
  return (await inspectRoutes(context as DaContext, hosts, route, null)).findings
}

const own = ['http://127.0.0.1:26658']
const refused =
  (message: string, status = 200) =>
  () =>
    Promise.resolve({ kind: 'refused' as const, status, message })

test('a DA node on each host gives no finding', async () => {
  expect(await findings(own)).toEqual([])
})

test("a DA node that all share, or that lies on a member's host, is a single point of failure", async () => {
  expect(await findings(['http://192.0.2.30:7980'])).toMatchObject([
    {
      host: 'every node',
      what: 'all members share the DA node on 192.0.2.30:7980: a single point of failure',
    },
  ])
  expect(await findings(['http://192.0.2.30:1', 'http://127.0.0.1:1', 'http://192.0.2.2:1'])).toMatchObject([
    {
      level: 'warns',
      host: 'node-2',
      what: 'its host also has the DA node of node-3: a single point of failure',
    },
  ])
})

test.each<[string, Partial<DaClient>, string, RegExp]>([
  [
    'no connection',
    { head: async () => ({ kind: 'timeout', afterMs: 4_000 }) },
    'blocks',
    /^it gets no answer from DA/,
  ],
  [
    'no answer',
    { head: async () => ({ kind: 'timeout', afterMs: 60_000 }) },
    'blocks',
    /does not answer within 1 min/,
  ],
  ['401', { head: refused('', 401) }, 'blocks', /requires a token/],
  ['a proxy that upgrades every request', { head: refused('Bad Request\n', 400) }, 'blocks', /takes no POST/],
  ['a bad gateway', { head: refused('Bad Gateway', 502) }, 'blocks', /does not report its height/],
  [
    'a token to read',
    { maySubmit: refused("missing permission to invoke 'Submit' (need 'write')") },
    'blocks',
    /may not write/,
  ],
  [
    'no consensus node',
    { maySubmit: refused('node is running without state access.') },
    'blocks',
    /is read-only/,
  ],
  [
    'an old local DA',
    { account: refused('method not found'), endsSubscriptions: async () => true },
    'blocks',
    /ends every subscription/,
  ],
  [
    'another refusal',
    { maySubmit: refused('rate limited', 429) },
    'warns',
    /gave an unexpected answer to an empty test submission/,
  ],
])('%s is a finding of that host', async (_, faults, level, what) => {
  expect(await findings(own, faults)).toMatchObject([
    { host: 'node-3', level, what: expect.stringMatching(what) },
  ])
})

test('the cure of an old local DA builds its image, because upstream publishes none', async () => {
  const [found] = await findings(own, {
    account: refused('method not found'),
    endsSubscriptions: async () => true,
  })
  expect(textOf(found?.cure ?? '')).toMatch(
    /docker build -t local-da:(v\S+) -f tools\/local-da\/Dockerfile \S+ev-node.git#\1/,
  )
})

test('only a host without a connection is sent to its firewall, and secrets in the URL are never shown', async () => {
  const addresses = [
    'http://192.0.2.31:1',
    'http://192.0.2.32:1',
    'http://user:secret@192.0.2.30:7980/secret',
  ]
  const [found] = await findings(addresses, { head: async () => ({ kind: 'closed', why: 'refused' }) })
  expect(textOf(found?.cure ?? '')).toBe(
    'open TCP 7980 to 192.0.2.30 for this host, and check that DA runs; if that DA node is lost, use another one of the same network, and name it in the runbook under `da` of node-3 (address, tokenFile, signingAddresses)',
  )
  expect(JSON.stringify(found)).not.toContain('secret')
})

test("signing addresses that were copied to another DA node's member are named", async () => {
  const found = await findings(own, {}, 'da:\n  signing_addresses: [celestia1a, celestia1b]\n')
  expect(
    found.filter(({ id }) => id === 'da-signer-copied').map(({ host, what }) => `${host}: ${what}`),
  ).toEqual(
    ['node-2', 'node-3'].map(
      (name) => `${name}: it has the signing addresses of node-1, but a different DA node`,
    ),
  )
})

test('the catch-up of forced inclusion takes 4.8 hours a day at blocks of 1 s and 6 s, and never ends where DA is as fast', () => {
  const chain = { forcedInclusionNamespace: 'forced', blockTimeMs: 1_000, daBlockTimeMs: 6_000 }
  expect(catchUpMs(14_400, chain) / 3_600_000).toBeCloseTo(4.8)
  expect(catchUpMs(1, { ...chain, blockTimeMs: 6_000 })).toBe(Number.POSITIVE_INFINITY)
})

test('a host that was too busy to connect in time is asked again, and shows no firewall', async () => {
  expect(
    await findings(['http://127.0.0.1:7980'], { head: async () => ({ kind: 'timeout', afterMs: 4_000 }) }),
  ).toEqual([])
})
