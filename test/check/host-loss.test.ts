// What the loss of a host costs, and the way to another DA node afterwards.
import { expect, test } from 'vitest'
import { endpointAt } from '../../src/chain/da/places.ts'
import { lossRows } from '../../src/check/host-loss.ts'
import { summaryOfText } from '../../src/check/inspect/standing.ts'
import { hasOtherPublicClient } from '../../src/host/client/process.ts'
import { clusterReport, shownReport } from '../../src/operate/check/cluster-report.ts'
import { checkText } from '../../src/ui/text/check.ts'
import { type Changes, clusterWith, is, judged, on, snapshotWith } from './snapshot.ts'

const addresses = Object.fromEntries([1, 2, 3].map((k) => [`nodes.${k - 1}.spec.address`, `10.0.0.${k}`]))

/** `hosts` has the host of each member's DA node; '' is a member that is out. */
function linesOf(hosts: readonly string[], proxies: readonly string[], isLocal = false): string[] {
  const cluster = { ...clusterWith(...proxies), nodes: snapshotWith(addresses).nodes.map(({ spec }) => spec) }
  const places = hosts.flatMap((host, k) => (host === '' ? [] : { member: `node-${k + 1}`, host, isLocal }))
  return lossRows(cluster, places).map(([, line]) => line)
}

const own = ['127.0.0.1', '127.0.0.1', '127.0.0.1']
const all = ['node-1', 'node-2', 'node-3']

test('the public stack loses finality and its users with node-1', () => {
  expect(linesOf(['127.0.0.1', '10.0.0.1', '10.0.0.1'], [], true)).toEqual([
    "host       blocks    finality   users' address",
    'node-1     continue  STOPS      FAILS',
    'any other  continue  continues  works',
    expect.stringMatching(/^for finality: use a real DA network.*forgets every blob/),
    expect.stringMatching(/^for users: evha assumes that they send to node-1/),
  ])
})

test('the consensus endpoint of da.tx_signer counts beside the DA node', () => {
  const linesWith = (endpoint: string) =>
    lossRows(
      clusterWith(...all),
      all.map((member) => ({ member, host: '127.0.0.1', isLocal: false, ...endpointAt(`${endpoint}:9090`) })),
    ).join('\n')
  expect(linesWith('grpc.example')).toMatch(
    /consensus on grpc.example +continue +STOPS.*No member starts while/s,
  )
  expect(linesWith('[::1]')).not.toMatch(/STOP|consensus/)
})

test.each<[string, readonly string[], readonly string[], readonly string[], readonly string[]]>([
  ['own DA nodes and proxies', own, all, ['any continue continues its proxy FAILS'], ['users']],
  [
    'one proxy',
    own,
    ['edge'],
    ['edge continue continues FAILS', 'any other continue continues works'],
    ['users'],
  ],
  [
    'a shared DA node elsewhere',
    ['da.example', 'da.example', 'da.example'],
    all,
    ['DA on da.example continue STOPS works', 'any other continue continues its proxy FAILS'],
    ['finality', 'users'],
  ],
  [
    'one other member uses the DA node of node-1',
    ['10.0.0.1', '10.0.0.1', '10.0.0.3'],
    all,
    ['node-1 continue MAY STOP its proxy FAILS', 'any other continue continues its proxy FAILS'],
    ['finality', 'users'],
  ],
  [
    'a member is out',
    ['', '127.0.0.1', '127.0.0.1'],
    ['edge'],
    ['edge continue continues FAILS', 'any other STOP STOPS works'],
    ['blocks', 'users'],
  ],
])('%s', (_, hosts, proxies, table, weak) => {
  const [, ...lines] = linesOf(hosts, proxies)
  expect(lines.slice(0, table.length).map((line) => line.replace(/ +/g, ' '))).toEqual(table)
  expect(lines.slice(table.length).map((line) => /^for (\w+):/.exec(line)?.[1])).toEqual(weak)
})

test('check shows the table at a terminal too, and leaves it out when a DA node is unknown', () => {
  const textOf = (...changes: readonly Changes[]) => {
    const snapshot = snapshotWith(...changes)
    return checkText(
      shownReport(clusterReport(clusterWith(), snapshot, judged(snapshot))),
      80,
      undefined,
      true,
    )
  }
  expect(textOf()).toMatch(/if a host is lost +host +blocks +finality +users' address\n +node-1 +continue/)
  expect(textOf(on(2, { da: { unknown: 'no answer' } }))).not.toContain('if a host is lost')
})

test("a full node on a member's host is lost with it, whether evha has seen it or the runbook names it", () => {
  const lost = /node-2 +continue +continues +its full node FAILS.*ask the full node on node-2/s
  const cluster = { ...clusterWith('edge'), nodes: snapshotWith(addresses).nodes.map(({ spec }) => spec) }
  const seen = snapshotWith(on(2, { 'settings.hasFullNode': true }))
  expect(clusterReport(cluster, seen, judged(seen)).facts.join('\n')).toMatch(lost)

  const places = all.map((member) => ({ member, host: '127.0.0.1', isLocal: false }))
  const hosts = cluster.nodes
    .slice(1, 2)
    .map((spec) => ({ ...spec, name: 'full', ssh: { ...spec.ssh, host: spec.address } }))
  const named = { ...cluster, traffic: { ...cluster.traffic, hosts, fullNodes: ['full'] } }
  expect(lossRows(named, places).join('\n')).toMatch(lost)
  expect(lossRows(cluster, places).join('\n')).not.toContain('full node')
})

test.each([
  ['a second client with a published port', 'client\ncontainer=full\nleads=8545:8545\n', true],
  ['a second client without one', 'client\ncontainer=full\nleads=30303:30303\n', false],
  ["the starter of the member's own client", 'client\ncontainer=own\nleads=18545:8545\n', false],
])('whether evha takes %s for a full node with users', (_, other, isOne) => {
  const own = 'client\ncontainer=own\nleads=18551:8551\nleads=18545:8545\n'
  expect(hasOtherPublicClient(own + other, { engineUrl: 'http://127.0.0.1:18551' })).toBe(isOne)
})

const findingOf = (id: string, ...changes: readonly Changes[]) =>
  judged(snapshotWith(addresses, ...changes)).findings.find((one) => one.id === id)

const daOnLostHost = [
  is(1, 'lost'),
  ...[2, 3].map((k) =>
    on(k, {
      'da.route.daAddress': 'http://poll@10.0.0.1:7980',
      'da.head': { kind: 'timeout', afterMs: 4_000 },
    }),
  ),
]

test('a DA node on a lost host leads to a restart without that member', () => {
  expect(findingOf('da-unreachable', ...daOnLostHost)?.cure).toMatch(
    /^that DA node is on node-1: .*, then: evha restart RUNBOOK --without node-1$/,
  )
  const edited = on(2, { 'settings.otherDa': ['da.address'] })
  expect(findingOf('da-unreachable', ...daOnLostHost, edited)?.cure).toBe(
    'the runbook names another way to DA: evha restart RUNBOOK --without node-1',
  )
})

test('a DA node that does not answer may be the local DA, for which no other can stand in', () => {
  expect(findingOf('da-unreachable', ...daOnLostHost)?.cure).toMatch(
    /local DA, no other DA node has its blobs\. On a real DA network you can use another DA node/,
  )
})

test("a member that has missed a change of the runbook's DA is named", () => {
  expect(findingOf('da-differs', on(2, { 'settings.otherDa': ['da.address'] }))).toMatchObject({
    level: 'warns',
    host: 'node-2',
    cure: 'evha restart RUNBOOK --node node-2',
  })
})

test('a leader without funds beside a bare majority gets the cause and the command', () => {
  const empty = [
    on(3, { 'da.funds': [{ account: '', balance: { kind: 'ok', value: 0 } }] }),
    { 'daHeights.submitted': { height: 9, waitedMs: 99e3, rises: false } },
  ]
  expect(findingOf('da-not-submitted', ...empty, is(1, 'lost'))).toMatchObject({
    what: expect.stringContaining('has no funds'),
    cure: expect.stringMatching(
      /^send funds.* let node-2 lead.*: evha restart RUNBOOK --node node-3 --without node-1$/,
    ),
  })
  expect(findingOf('da-not-submitted', ...empty)?.cure).not.toContain('evha restart')
})

test("a leader's log is searched only if it has a failed submission; one that hangs needs a restart", () => {
  const overdue = { 'daHeights.submitted': { height: 9, waitedMs: 218e3, rises: false } }
  const cureAfter = (...messages: string[]) => {
    const log = summaryOfText(
      messages.map((message) => JSON.stringify({ level: 'error', message })).join('\n'),
    )
    return findingOf('da-not-submitted', overdue, on(3, { log: { value: log } }))?.cure
  }
  expect(cureAfter('DA layer submission failed')).toMatch(/grep 'DA.*submission failed'$/)
  expect(cureAfter()).toMatch(/hangs.*: evha restart RUNBOOK --node node-3$/)
})

test('while submissions are overdue, check names the included heights that are false', () => {
  const progress = [763, 667, 667].map((counted, k) => ({
    name: `node-${k + 1}`,
    submitted: 667,
    included: 667,
    counted,
  }))
  const overdue = { 'daHeights.submitted': { height: 667, waitedMs: 480e3, rises: false } }
  expect(findingOf('da-not-submitted', overdue, { 'daHeights.progress': progress })?.what).toContain(
    'These included heights are false: 763 on node-1. ',
  )
  expect(findingOf('da-not-submitted', overdue)?.what).not.toContain('false')
  expect(judged(snapshotWith({ 'daHeights.progress': progress })).findings).toEqual(
    judged(snapshotWith()).findings,
  )
})

test('nobody is told to wait for a guard when DA has lost the blobs', () => {
  const late = { name: 'node-3', height: 9, waitedMs: 99e3, rises: false, isPruned: false, isLost: true }
  const lost = [{ 'daHeights.included': [late] }, on(3, { 'settings.guard.healsFinality': true })]
  expect(findingOf('da-inclusion-stuck', ...lost)).toBeUndefined()
  expect(findingOf('da-blobs-lost', ...lost)).toMatchObject({
    level: 'blocks',
    cure: expect.stringMatching(/^if another DA node of the chain's network has the blobs/),
  })
})
