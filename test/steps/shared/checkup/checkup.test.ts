import { expect, test } from 'vitest'
import { readConfig } from '../../../../src/evnode/config/config.ts'
import type { MeasuredLink } from '../../../../src/evnode/config/timing.ts'
import { clusterFindings } from '../../../../src/steps/shared/checkup/cluster-findings.ts'
import type { MemberInspection } from '../../../../src/steps/shared/checkup/inspect.ts'
import { kmsFindings, memberFindings } from '../../../../src/steps/shared/checkup/member-findings.ts'
import { readUpkeep } from '../../../../src/steps/shared/checkup/upkeep.ts'
import type { Finding } from '../../../../src/steps/shared/finding.ts'
import { everyNode } from '../../../../src/steps/shared/finding.ts'

const names = ['node-1', 'node-2', 'node-3']
const voters = names.map((name, i) => `${name}@10.0.0.${i + 1}:5001`)
const dayBlocks = 86_400
const pace = { head: 10 * dayBlocks, blockTimeMs: 1_000, nowMs: Date.parse('2026-03-01T12:00:00Z') }

/** A healthy member, except for the given values. */
function member(
  name: string,
  {
    raft = '',
    shown = '',
    listening = ['127.0.0.1:7331'],
    sha256 = 'a',
  }: Partial<Record<'raft' | 'shown' | 'sha256', string>> & { listening?: readonly string[] } = {},
): MemberInspection {
  const i = names.indexOf(name)
  return {
    host: {
      spec: { name, unit: 'ev-node.service', home: '/home', paths: { units: '/u' } },
    } as MemberInspection['host'],
    config: readConfig(
      `raft:\n  node_id: ${name}\n  raft_addr: 10.0.0.${i + 1}:5001\n  peers: "${voters.filter((one) => !one.startsWith(name)).join(',')}"\n  trailing_logs: 18000\n${raft}`,
    ),
    user: '',
    binary: { sha256, version: '1', knownFlags: null },
    resources: {
      readOnly: [],
      free: {},
      userThere: true,
      unreadable: [],
      badLinks: [],
      modes: {},
      owners: {},
      listening,
      bootId: name,
      ntp: 'yes',
    },
    upkeep: readUpkeep(
      `Restart=always\nUnitFileState=enabled\nNRestarts=0\nStartLimitIntervalUSec=0\nStartLimitBurst=5\ndata=1000\nfree=1000000\nclock=5000\n${shown}`,
    ),
    execution: undefined,
    damage: null,
    fence: 'installed',
    hasKeeper: true,
    guardDrift: null,
    isContained: false,
    exposed: [],
    publicKey: '',
  }
}

const all = (one: MemberInspection): readonly MemberInspection[] =>
  names.map((name) => (one.host.spec.name === name ? one : member(name)))
const between = (rttMs: (from: string, to: string) => number): readonly MeasuredLink[] =>
  names.flatMap((from) =>
    names.filter((to) => to !== from).map((to) => ({ from, to, rttMs: rttMs(from, to) })),
  )
const told = (findings: readonly Finding[]) => findings.map(({ host, what }) => `${host}: ${what}`)

test('a healthy cluster has no findings', () => {
  expect(
    clusterFindings(
      all(member('node-1')),
      between(() => 1),
      0,
    ),
  ).toEqual([])
  expect(memberFindings(member('node-1'), pace)).toEqual([])
})

test.each([
  ['Restart=on-failure', 'systemd does not always restart ev-node.service'],
  ['UnitFileState=disabled', 'a reboot does not start ev-node.service'],
  ['StartLimitIntervalUSec=10s', 'after 5 starts within 10s systemd leaves ev-node.service down'],
  ['NRestarts=7', 'systemd has restarted ev-node.service 7 times'],
  // 100 bytes a day.
  ['free=500', 'its disk will be full about 2026-03-06'],
])('%s gives: %s', (shown, what) => {
  expect(told(memberFindings(member('node-2', { shown }), pace))).toEqual([`node-2: ${what}`])
})

test('a chain of some minutes gives no forecast for a full disk', () => {
  expect(memberFindings(member('node-2', { shown: 'free=500' }), { ...pace, head: 300 })).toEqual([])
})

test('an RPC that answers everywhere is only a note', () => {
  const [found] = memberFindings(member('node-1', { listening: ['*:7331'] }), pace)
  expect(found).toMatchObject({ level: 'notes', what: expect.stringContaining('port 7331') })
})

test('other members, another binary and a wrong clock are reported for their node', () => {
  const lonely = member('node-3', { raft: '' })
  const other = { ...lonely.config, raft: { ...lonely.config.raft, peers: ['node-9@10.0.0.9:5001'] } }
  expect(told(clusterFindings(all({ ...lonely, config: other }), null, 0))).toEqual([
    'node-3: its evnode.yaml names other members than the one on node-1',
  ])
  expect(told(clusterFindings(all(member('node-2', { sha256: 'b' })), null, 0))).toEqual([
    'node-2: it has another binary than node-1',
  ])
  const late = all(member('node-2', { shown: 'clock=2000' }))
  expect(told(clusterFindings(late, null, 0))).toEqual(['node-2: its clock is 3.0 s behind that of node-1'])
  // The looks took longer than the difference.
  expect(clusterFindings(late, null, 2_500)).toEqual([])
})

test('timeouts that are too short for one distant node are reported once, with that node and the command for all', () => {
  const links = between((from, to) => (from === 'node-3' || to === 'node-3' ? 120 : 20))
  const [found, ...none] = clusterFindings(all(member('node-1')), links, 0)
  expect(none).toEqual([])
  expect(found).toMatchObject({
    host: everyNode,
    why: expect.stringContaining('node-3 is far from the others'),
    cure: expect.stringContaining('--config raft.heartbeat_timeout=2s'),
  })
  const near = between(() => 1)
  expect(clusterFindings(all(member('node-1')), near, 0)).toEqual([])
  expect(clusterFindings(all(member('node-1')), near, 0, true)).toMatchObject([
    { level: 'notes', cure: expect.stringContaining('--config raft.leader_lease_timeout=2s') },
  ])
})

test("a Raft log of seconds is reported with the setting for ten minutes at the chain's pace", () => {
  const short = names.map((name) => {
    const one = member(name)
    return {
      ...one,
      config: { ...one.config, blockTimeMs: 100, raft: { ...one.config.raft, trailingLogs: 200 } },
    }
  })
  const [found] = clusterFindings(short, null, 0)
  expect(found).toMatchObject({
    host: everyNode,
    what: 'its Raft log reaches back 6.7 s',
    cure: expect.stringContaining('raft.trailing_logs=18000'),
  })
})

test.each([
  ['installed', 'the fence refuses its next start', 0],
  ['notYet', 'at its next start the node would sign blocks alone, beside the cluster', 0],
  ['missing', 'at its next start the node would sign blocks alone, beside the cluster', 1],
] as const)('old files with the fence %s: %s', (fence, why, fixes) => {
  const found = memberFindings({ ...member('node-1'), damage: 'raft', fence }, pace)
  expect(found[0]).toMatchObject({ level: 'blocks', why })
  expect(found.filter(({ fix }) => fix !== undefined)).toHaveLength(fixes)
})

test.each([
  ['eu-west-1:1:key/mrk-a', 0],
  ['us-east-1:1:key/mrk-a', 0],
  ['eu-west-1:1:key/mrk-b', 1],
])("a member with the KMS key %s has %i findings beside the leader's mrk-a", (key, count) => {
  const signing = (name: string, arn: string) =>
    member(name, {
      raft: `signer: { signer_type: kms, kms: { provider: aws, aws: { key_id: "arn:aws:kms:${arn}" } } }`,
    })
  expect(kmsFindings(signing('node-2', key), signing('node-1', 'eu-west-1:1:key/mrk-a'))).toHaveLength(count)
})
