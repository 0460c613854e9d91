// Each fault of a cluster, on a recorded snapshot.
import { expect, test } from 'vitest'
import { producingIn } from '../../src/check/producing.ts'
import { lastCheckAfter } from '../../src/check/verdict.ts'
import { clusterReport } from '../../src/operate/check/cluster-report.ts'
import { type Changes, clusterWith, foundWith, is, judged, noBlock, on, snapshotWith } from './snapshot.ts'

const { atMs } = snapshotWith()
const dayMs = 86_400_000
const differs = (...hashes: string[]) => ({
  'chains.differences': [
    { height: 19, hashes: Object.fromEntries(hashes.map((hash, k) => [`node-${k + 1}`, hash])) },
  ],
})
const closed = (...links: string[]) => ({
  closedLinks: {
    value: links.map((link) => ({ from: `node-${link[0]}`, to: `node-${link[2]}`, why: 'no answer' })),
  },
})
const kms = (node: number | '*', key: string) =>
  on(node, {
    'settings.config.signerType': 'kms',
    'settings.config.kms': { provider: 'aws', settings: { 'signer.kms.aws.key_id': `arn:aws:kms:${key}` } },
  })
const funds = (utia: number) => on(2, { 'da.funds.0.balance.value': utia })
const repeated = (agoMs: number) =>
  on(2, { 'settings.guard.repeated': { block: 700, daHeight: 881, agoMs, isRepublished: true } })
const far = {
  'roundTrips.*.rttMs': 120,
  ...on('*', { 'settings.config.raft.heartbeatMs': 350, 'settings.config.raft.leaseMs': 175 }),
}
const oldChain = {
  ...on('*', { 'status.height': 864_000, 'later.height': 864_001 }),
  'nodes.2.log.produced': 864_001,
}

const disk = { device: '1', usedBytes: 9e9, freeBytes: 1e9, freeInodes: null }
const tightDisk = on(2, { places: { value: [{ writer: 'node', dir: '/d', result: 'ok', disk }] } })
const usedYesterday = (bytes: number) => ({
  diskUse: { '127.0.0.12 /d': [{ atMs: snapshotWith().atMs - 86_400_000, bytes }] },
})

test('the recorded cluster is healthy', () => {
  expect(judged(snapshotWith())).toMatchObject({
    state: 'healthy',
    spare: 1,
    cause: null,
    roster: { leader: 'node-3' },
  })
})

test.each<[string, readonly Changes[], readonly string[]]>([
  [
    'a member restarts every 3 s, far behind',
    [on(2, { 'status.height': 3, 'later.height': 4 }), is(2, 'restarted')],
    ['blocks member-restarts node-2'],
  ],
  [
    'a member has not outlived its last three errors',
    [
      on(2, {
        'status.unit.restarts': 3,
        'log.crashes': 3,
        'log.livesMs': [40e3, 40e3, 40e3],
        'log.upMs': 20e3,
      }),
    ],
    ['blocks member-restarts node-2'],
  ],
  [
    'it has outlived them',
    [
      on(2, {
        'status.unit.restarts': 3,
        'log.crashes': 3,
        'log.livesMs': [40e3, 40e3, 40e3],
        'log.upMs': 50e3,
      }),
    ],
    [],
  ],
  ["a member's head stays", [is(1, 'stuck')], ['blocks member-stuck node-1']],
  [
    'a member is far behind, and rises',
    [on(1, { 'status.height': 20, 'later.height': 25 })],
    ['warns member-behind node-1'],
  ],
  ['a member is stopped', [is(1, 'stopped')], ['blocks member-stopped node-1']],
  ["a member's state is broken", [is(1, 'broken')], ['blocks member-state-broken node-1']],
  ['Raft does not reach a member', [is(1, 'cutOff')], ['blocks member-silent node-1']],
  ['a member signs alone', [is(1, 'alone')], ['blocks signs-alone node-1']],
  ['a host is off', [is(1, 'lost')], ['blocks host-lost node-1']],
  ['a host is slow', [is(1, 'slow')], ['blocks not-checked node-1']],
  ['no block comes', [noBlock], ['blocks chain-down every node']],
  ['a lazy chain rests', [noBlock, { 'pace.mayRest': true }], []],
  ['one member differs in one old block', [differs('a', 'b', 'a')], ['blocks member-forked node-2']],
  ['all differ', [differs('a', 'b', 'c')], ['blocks chain-forked every node']],
  ['DA has another block', [{ 'onDa.contradicted': [19, 20] }], ['blocks da-contradicts every node']],
  ['an earlier check has found that', [{ 'onDa.earlier': [19] }], ['warns da-contradicts every node']],
  ["the leader's Raft port is closed inbound", [closed('1>3', '2>3')], ['blocks raft-port-closed node-3']],
  ['and outbound', [closed('3>1', '3>2')], ['blocks raft-port-closed node-3']],
  [
    'a closed port is why a member is out',
    [closed('2>1', '3>1'), is(1, 'cutOff')],
    ['blocks raft-port-closed node-1'],
  ],
  [
    'a full disk is why',
    [is(1, 'crashing'), on(1, { 'settings.resources.free': { '/var/lib/ev-node': 0 } })],
    ['blocks disk-full node-1'],
  ],
  [
    'a missing volume is why',
    [is(1, 'stopped'), on(1, { unmounted: { value: [{ at: '/v', file: '/etc/fstab' }] } })],
    ['blocks volume-unmounted node-1'],
  ],
  [
    'three leaders were lost just now',
    [on(1, { 'log.leadLostAgoMs': [200e3, 9e3] }), on(2, { 'log.leadLostAgoMs': [90e3] })],
    ['blocks leaders-lost every node'],
  ],
  [
    'and the present one lasts',
    [on(1, { 'log.leadLostAgoMs': [200e3, 100e3, 90e3] })],
    ['warns leaders-lost every node'],
  ],
  [
    'nothing has reached DA for eight minutes',
    [{ 'daHeights.submitted': { height: 5, waitedMs: 480e3, rises: false } }],
    ['blocks da-not-submitted node-3'],
  ],
  [
    'the leader catches up with DA',
    [{ 'daHeights.submitted': { height: 5, waitedMs: 480e3, rises: true } }],
    ['warns da-catching-up node-3'],
  ],
  [
    "a follower's included height stays",
    [{ 'daHeights.included': [{ name: 'node-1', height: 5, waitedMs: 90e3, rises: false, isPruned: true }] }],
    ['warns da-inclusion-stuck node-1'],
  ],
  [
    "the leader's included height stays",
    [
      {
        'daHeights.included': [{ name: 'node-3', height: 5, waitedMs: 90e3, rises: false, isPruned: false }],
      },
    ],
    ['blocks da-inclusion-stuck node-3'],
  ],
  [
    'its guard is healing that',
    [
      {
        'daHeights.included': [{ name: 'node-3', height: 5, waitedMs: 90e3, rises: false, isPruned: false }],
      },
      on(3, { 'settings.guard.healsFinality': true }),
    ],
    ['warns da-inclusion-stuck node-3'],
  ],
  [
    'a guard has spent its budget',
    [on(2, { 'settings.guard.isBudgetSpent': true })],
    ['warns guard-budget-spent node-2'],
  ],
  ['a guard has found a header twice on DA', [repeated(60e3)], ['warns da-header-repeated every node']],
  ['two days ago', [repeated(2 * dayMs)], []],
  [
    'a guard finds no known header on DA',
    [on(2, { guardOnDa: { value: 'header-not-found' } })],
    ['warns guard-cannot-read-da node-2'],
  ],
  [
    'a guard that cannot write says the same',
    [
      on(2, {
        guardOnDa: { value: 'header-not-found' },
        places: { value: [{ writer: 'guard', dir: '/run/evha/guard', result: 'ENOSPC', disk: null }] },
      }),
    ],
    ['blocks disk-full node-2'],
  ],
  [
    'a DA node is on another network',
    [on(1, { 'da.tip.network': 'mocha-4' })],
    ['blocks da-other-network node-1'],
  ],
  ['5 utia are left', [funds(5)], ['blocks da-no-funds node-2']],
  ['and another account pays', [funds(5), on(2, { 'da.isGranted': true })], []],
  ['the funds last for three days', [funds(18e6)], ['warns da-funds-low node-2']],
  ['and for nine', [funds(54e6)], []],
  [
    'a token has five minutes left',
    [on(2, { 'da.token.endsMs': atMs + 300e3 })],
    ['blocks da-token-expires node-2'],
  ],
  ['six days', [on(2, { 'da.token.endsMs': atMs + 6 * dayMs })], ['warns da-token-expires node-2']],
  ['eight days', [on(2, { 'da.token.endsMs': atMs + 8 * dayMs })], []],
  [
    'a token has expired',
    [on(2, { 'da.token.endsMs': atMs - 1, 'da.head': { kind: 'refused', status: 401, message: '' } })],
    ['blocks da-token-expired node-2'],
  ],
  [
    'a signing address is not the default one',
    [on(2, { 'da.route.daSigningAddresses': ['celestia1x'] })],
    ['warns da-signer-unknown node-2'],
  ],
  ["a DA node's head is frozen", [on(2, { 'da.tip.timeMs': atMs - 600e3 })], ['blocks da-frozen node-2']],
  [
    'a unit has no DA start height',
    [on(2, { 'settings.hasKeeper': false })],
    ['warns da-start-stale node-2'],
  ],
  [
    'Restart=on-failure',
    [on(2, { 'settings.upkeep.restart': 'on-failure' })],
    ['warns restart-policy node-2'],
  ],
  [
    'a disabled unit',
    [on(2, { 'settings.upkeep.unitFileState': 'disabled' })],
    ['warns unit-disabled node-2'],
  ],
  ['a start limit', [on(2, { 'settings.upkeep.limitInterval': '10s' })], ['warns start-limit node-2']],
  ['seven restarts', [on(2, { 'settings.upkeep.restarts': 7 })], ['warns restarted-often node-2']],
  ['a disk fills', [tightDisk, usedYesterday(1e9)], ['warns disk-fills node-2']],
  ['a large store that is pruned does not', [oldChain, tightDisk, usedYesterday(9e9)], []],
  ['a first check gives no forecast', [oldChain, tightDisk], []],
  [
    'an RPC on every address',
    [on(1, { 'settings.resources.listening': ['*:27577'] })],
    ['notes rpc-open node-1'],
  ],
  [
    'other peers in evnode.yaml',
    [on(3, { 'settings.config.raft.peers': ['node-9@10.0.0.9:5001'] })],
    ['warns peers-differ node-3'],
  ],
  [
    'another binary',
    [on(2, { 'settings.binary.sha256': 'b' })],
    ['warns binary-differs node-2', 'warns build-unproved node-2'],
  ],
  ['another clock', [on(2, { 'settings.upkeep.clockMs': atMs - 60e3 })], ['blocks clock-off node-2']],
  [
    'which a slow inspection explains',
    [on(2, { 'settings.upkeep.clockMs': atMs - 60e3 }), { clocksMs: 70e3 }],
    [],
  ],
  ['timeouts that are too short', [far], ['warns timeouts-too-short every node']],
  ['a short lease', [far, { 'roundTrips.*.rttMs': 1 }], ['notes lease-short every node']],
  [
    'a short Raft log',
    [on('*', { 'settings.config.raft.trailingLogs': 200 })],
    ['warns trailing-logs-few every node'],
  ],
  ['old files behind the fence', [on(1, { 'settings.damage': 'raft' })], ['blocks raft-off node-1']],
  [
    'and without it',
    [on(1, { 'settings.damage': 'raft', 'settings.fence': 'missing' })],
    ['blocks raft-off node-1', 'warns fence-missing node-1'],
  ],
  [
    'another key',
    [{ proposer: { value: 'AAAA' } }],
    [1, 2, 3].map((k) => `blocks key-not-proposer node-${k}`),
  ],
  [
    'the same KMS key in another region',
    [kms('*', 'eu-west-1:1:key/mrk-a'), kms(2, 'us-east-1:1:key/mrk-a')],
    [],
  ],
  [
    'another KMS key',
    [kms('*', 'eu-west-1:1:key/mrk-a'), kms(2, 'eu-west-1:1:key/mrk-b')],
    ['warns kms-key-differs node-2'],
  ],
  [
    'a Raft directory from before',
    [on(2, { raftMembers: { value: ['node-9@10.0.0.9:5001'] } })],
    ['blocks raft-members-differ node-2'],
  ],
  [
    'a node that the cluster does not list',
    [
      is(1, 'stopped'),
      on(2, { 'settings.config.raft.peers': ['node-3@127.0.0.13:27579'] }),
      on(3, { 'settings.config.raft.peers': ['node-2@127.0.0.12:27579'] }),
      on('*', { raftMembers: { value: [] } }),
    ],
    ['blocks not-a-member node-1'],
  ],
])('%s', (_, changes, found) => {
  expect(foundWith(...changes)).toEqual(found)
})

test.each<[string, readonly Changes[], string, string, RegExp]>([
  [
    'all crash in a loop',
    [is('*', 'crashing')],
    'down',
    'member-restarts',
    /^on node-1: journalctl .*evha recover RUNBOOK$/,
  ],
  [
    'no quorum has a good state',
    [is(1, 'broken'), is(2, 'broken'), is(3, 'stopped')],
    'down',
    'member-state-broken',
    /^evha recover RUNBOOK/,
  ],
  [
    'a quorum has',
    [is(1, 'broken'), is(2, 'stopped'), is(3, 'stopped')],
    'down',
    'member-stopped',
    /^on node-2: systemctl start/,
  ],
  [
    'two hosts are off',
    [is(1, 'waiting'), is(2, 'lost'), is(3, 'lost')],
    'down',
    'host-lost',
    /^bring its host back/,
  ],
  [
    'a quorum may run unseen',
    [is(1, 'stopped'), is(2, 'lost'), is(3, 'lost')],
    'unknown',
    'member-stopped',
    /^on node-1/,
  ],
  ['every inspection times out', [is('*', 'slow')], 'unknown', 'not-checked', /uptime/],
  [
    'no home can be read',
    [on('*', { settings: { unknown: 'its settings cannot be read' } })],
    'unknown',
    'not-checked',
    /uptime/,
  ],
  [
    'a second signer beside a stopped member',
    [is(1, 'stopped'), is(2, 'alone')],
    'degraded',
    'signs-alone',
    /^at once, on node-2/,
  ],
  ['a member is stopped', [is(1, 'stopped')], 'degraded', 'member-stopped', /^evha repair RUNBOOK node-1$/],
])('the cause and the first command: %s', (_, changes, state, id, cure) => {
  expect(judged(snapshotWith(...changes))).toMatchObject({
    state,
    cause: { id, cure: expect.stringMatching(cure) },
  })
})

test('check says how long the funds last, when a token expires, and what it has compared', () => {
  const snapshot = snapshotWith(
    funds(54e6),
    on(3, { 'da.token.endsMs': Date.parse('2027-03-01T00:00:00Z') }),
    { 'chains.skipped': 7 },
  )
  expect(Object.fromEntries(clusterReport(clusterWith(), snapshot, judged(snapshot)).facts)).toMatchObject({
    'DA funds last': 'not measured yet; at most 9 days (node-2)',
    'DA token expires': '2027-03-01 00:00:00 UTC (node-3)',
    compared:
      "blocks 1 to 55 among the members, and with DA's heights 1 to 66; 7 blocks before them were not compared",
  })
})

test('the next check continues where every member was compared, and keeps what differed', () => {
  const before = { height: 10, differences: [3], daHeight: 5, contradicted: [] }
  const snapshot = snapshotWith(differs('a', 'b', 'a'), { 'onDa.contradicted': [8] })
  expect(lastCheckAfter(snapshot, [54, 53, 55], before)).toEqual({
    height: 53,
    differences: [19],
    daHeight: 66,
    contradicted: [8],
  })
  expect(lastCheckAfter(snapshot, [54, null, 55], before)).toMatchObject({ height: 10, differences: [19, 3] })
})

test.each<[readonly Changes[], string, string]>([
  [
    [is(1, 'stopped')],
    'cluster',
    'the cluster produces, block 54: 2 of 3 nodes answer as members, node-3 leads; not voting: node-1; failures tolerated: none',
  ],
  [
    [is(1, 'slow'), is(2, 'slow')],
    'cluster',
    'the cluster produces, block 54: 1 of 3 nodes answer as members, node-3 leads; not checked: node-1, node-2; failures tolerated: not known',
  ],
  [
    [
      is('*', 'stopped'),
      on(1, {
        status: { value: { unit: { active: 'active' }, reason: 'noRaft', height: 7 } },
        'later.height': 8,
      }),
    ],
    'single',
    'node-1 produces as the single sequencer, block 8',
  ],
  [
    [
      is('*', 'stopped'),
      on(1, {
        status: { value: { unit: { active: 'active' }, reason: 'noRaft', height: 7 } },
        'later.height': 7,
      }),
    ],
    'single',
    'node-1 runs as the single sequencer, and made no block while evha watched: its last one is 7',
  ],
  [
    [is(1, 'stopped'), is(2, 'waiting'), is(3, 'stopped')],
    'nobody',
    'nobody produces; node-2: the node runs and does not answer yet',
  ],
  [
    [is(1, 'lost'), is(2, 'stopped'), is(3, 'stopped')],
    'unknown',
    'who produces is not known: no answer from node-1',
  ],
])('who produces: %#', (changes, by, says) => {
  expect(
    producingIn(snapshotWith(on('*', { 'status.height': 53, 'later.height': 54 }), ...changes)),
  ).toMatchObject({ by, says })
})

test('a member that ends at each start has its error named, with the cure', () => {
  const { cause } = judged(
    snapshotWith(is('*', 'crashing'), on('*', { 'log.error': 'local bind address is not advertisable' })),
  )
  expect(cause?.what).toContain('raft.raft_addr is a wildcard')
  expect(cause?.cure).toContain("set raft.raft_addr to the host's own address")
})

test('a leader that makes blocks behind a cut RPC port is not called down, and not sent to a repair', () => {
  const heads = on('*', { 'status.height': 53, 'later.height': 54 })
  const cut = (reason: string, produced: number, ...more: Changes[]) =>
    snapshotWith(
      heads,
      is(3, 'waiting'),
      on(3, { 'status.reason': reason, 'log.produced': produced }),
      ...more,
    )
  for (const snapshot of [cut('closed', 53), cut('timeout', 54)]) {
    const { cause, findings } = judged(snapshot)
    expect(cause).toMatchObject({
      id: 'not-checked',
      host: 'node-3',
      what: expect.stringContaining('it leads'),
    })
    expect(findings.filter(({ cure }) => cure.includes('evha repair'))).toEqual([])
    expect(producingIn(snapshot).says).not.toContain('not voting')
  }
  const [frozen, replaced] = [cut('timeout', 53), cut('closed', 53, on(1, { 'log.produced': 54 }))]
  for (const snapshot of [frozen, replaced]) expect(judged(snapshot).cause?.id).toBe('member-silent')
})
