import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { textOf } from '../../../src/base/advice.ts'
import { hostFindings, peerFindings, sharedNodeKeys } from '../../../src/check/preflight/findings.ts'
import { sourceFindings } from '../../../src/check/preflight/source-findings.ts'
import type { Survey } from '../../../src/check/preflight/survey.ts'
import { readConfig } from '../../../src/evnode/config/config.ts'
import { listedFilesMax, listingBytesMax } from '../../../src/host/listing/manifest.ts'
import { readUnit } from '../../../src/host/systemd/systemd.ts'
import { runbookFromText } from '../../../src/runbook/load.ts'

const runbook = runbookFromText(
  readFileSync(join(import.meta.dirname, '..', '..', '..', 'runbooks', 'single-to-ha.yaml'), 'utf8'),
  'single-to-ha.yaml',
)
const spec = runbook.source
const healthy: Survey = {
  missingTools: [],
  limitedTools: [],
  gnuTar: true,
  binarySha256: 'aa',
  binaryVersion: 'evolve version: v1.6.0 evolve git sha: ee4b8c8',
  knownFlags: null,
  unitThere: true,
  configThere: true,
  raftDirThere: false,
  genesisSha256: 'bb',
  signerSha256: 'cc',
  signerPublic: '',
  nodeKeyPublic: 'k1',
  passphraseThere: true,
  storeThere: true,
  anyDataThere: true,
  leftBehind: [],
  signerIsMount: false,
  dataBytes: 1_000,
  dataFiles: 10,
  freeBytes: 2 * 1024 ** 3,
  clockMs: 0,
}
const fresh: Survey = {
  ...healthy,
  unitThere: false,
  configThere: false,
  genesisSha256: '',
  signerSha256: '',
  nodeKeyPublic: '',
  storeThere: false,
  anyDataThere: false,
  signerIsMount: false,
  dataBytes: 0,
}
const down = readUnit('LoadState=not-found\nActiveState=inactive\n')
const up = readUnit('LoadState=loaded\nActiveState=active\nUnitFileState=enabled\n')
const config = readConfig(
  readFileSync(
    join(import.meta.dirname, '..', '..', 'fixtures', 'evnode', 'homes', 'node-1', 'evnode.yaml'),
    'utf8',
  ),
)
const whats = (findings: readonly { level: string; what: string }[]) =>
  findings.map(({ level, what }) => `${level}: ${what}`)

test('a healthy host, a fresh peer and a running source have no blocker', () => {
  expect(hostFindings(spec, healthy, 0)).toEqual([])
  expect(peerFindings(spec, fresh, down, healthy, runbook)).toEqual([])
  expect(sourceFindings(spec, healthy, up, config)).toEqual([])
})

test.each<[string, Partial<Survey>, RegExp]>([
  ['a missing tool', { missingTools: ['flock'] }, /flock is missing/],
  ['another tar', { gnuTar: false }, /not GNU tar/],
  [
    'a Raft directory of before',
    { raftDirThere: true },
    /the Raft directory \/var\/lib\/ev-node\/raft exists already/,
  ],
  ['no passphrase', { passphraseThere: false }, /passphrase file/],
])('%s blocks a host', (_what, change, says) => {
  expect(whats(hostFindings(spec, { ...healthy, ...change }, 0))).toEqual([expect.stringMatching(says)])
})

test.each([1_500, -1_500])('a clock %i ms off blocks; a tenth of that does not', (skewMs) => {
  expect(whats(hostFindings(spec, healthy, skewMs))[0]).toMatch(/^blocks: its clock/)
  expect(hostFindings(spec, healthy, skewMs / 10)).toEqual([])
})

test.each<[string, Partial<Survey>, RegExp]>([
  ['no binary', { binarySha256: '' }, /is missing/],
  ['another binary', { binarySha256: 'zz' }, /differs from the binary on/],
  ['data of its own', { anyDataThere: true }, /data below/],
  ['a key of its own', { signerSha256: 'zz' }, /already has a signer.json/],
  ['another genesis', { genesisSha256: 'zz' }, /another chain/],
  ['no room', { freeBytes: 1_536 }, /^1\.5 KiB are free below .*, but 64\.0 MiB are needed$/],
])('%s blocks a peer, with a cure', (_what, change, says) => {
  const [finding, ...rest] = peerFindings(spec, { ...fresh, ...change }, down, healthy, runbook)
  expect(rest).toEqual([])
  expect(finding).toMatchObject({ level: 'blocks', what: expect.stringMatching(says) })
  expect(textOf(finding?.cure ?? '')).not.toBe('')
})

test('a peer that runs already blocks, and so does one that a reboot would start', () => {
  expect(whats(peerFindings(spec, fresh, up, healthy, runbook))).toEqual([
    expect.stringMatching(/^blocks: .* is already running/),
  ])
  const enabled = readUnit('LoadState=loaded\nActiveState=inactive\nUnitFileState=enabled\n')
  expect(peerFindings(spec, fresh, enabled, healthy, runbook)).toMatchObject([
    { level: 'blocks', what: 'ev-node.service is enabled', idleCure: 'systemctl disable ev-node.service' },
  ])
})

test("reports the peer's files that evha replaces, and where they are kept", () => {
  const survey = { ...fresh, unitThere: true, configThere: true }
  expect(peerFindings(spec, survey, down, healthy, runbook)).toMatchObject([
    { level: 'warns', what: '/etc/systemd/system/ev-node.service exists already' },
    {
      level: 'warns',
      what: '/var/lib/ev-node/config/evnode.yaml exists already',
      why: expect.stringContaining('restores it from /var/lib/evha/before'),
    },
  ])
})

test('the files of a rollback are used again: they neither block nor warn, and their room counts', () => {
  const data = '/var/lib/ev-node/data'
  const leftBehind = [data, '/etc/systemd/system/ev-node.service', '/var/lib/ev-node/config/evnode.yaml']
  const left = { ...fresh, unitThere: true, configThere: true, anyDataThere: true, leftBehind }
  expect(whats(peerFindings(spec, left, down, healthy, runbook))).toEqual([
    `notes: an earlier migration left its copy of the data in ${data}`,
  ])
  const size = { dataBytes: 1024 ** 4 }
  const full = { ...left, ...size, freeBytes: 200 * 1024 ** 3 }
  expect(peerFindings(spec, full, down, { ...healthy, ...size }, runbook)).toMatchObject([{ level: 'notes' }])
  expect(
    whats(peerFindings(spec, { ...full, leftBehind: [] }, down, { ...healthy, ...size }, runbook)),
  ).toContainEqual(expect.stringMatching(/^blocks: .* are free below/))
})

test("a unit must be the operator's own in systemd: a packaged one, drop-ins for all units and unread changes block", () => {
  const shown = (more: string) => readUnit(`ActiveState=active\nUnitFileState=enabled\n${more}`)
  const cures = (more: string) =>
    sourceFindings(spec, healthy, shown(more), config)
      .filter(({ level }) => level === 'blocks')
      .map(({ what, cure }) => `${what} -> ${textOf(cure)}`)
  const own = '/etc/systemd/system/ev-node.service'
  expect(cures(`FragmentPath=${own}\nDropInPaths=${own}.d/10-limits.conf\n`)).toEqual([])
  expect(cures('FragmentPath=/usr/lib/systemd/system/ev-node.service\n')).toEqual([
    expect.stringMatching(/cp \/usr\/lib\/systemd\/system\/ev-node\.service \/etc\/systemd\/system\/ && /),
  ])
  expect(cures(`FragmentPath=${own}\nDropInPaths=/etc/systemd/system/service.d/all.conf\n`)).toEqual([
    expect.stringMatching(
      /service\.d\/all\.conf is part of .* \/etc\/systemd\/system\/ev-node\.service\.d\/ && /,
    ),
  ])
  expect(cures(`FragmentPath=${own}\nNeedDaemonReload=yes\n`)).toEqual([
    expect.stringMatching(/changed after systemd read it -> .*systemctl daemon-reload/),
  ])
})

test('a stopped sequencer, a missing database and a foreign db_path block the source; a unit that is not enabled warns', () => {
  const found = whats(
    sourceFindings(spec, { ...healthy, storeThere: false }, down, { ...config, dbPath: '/elsewhere' }),
  )
  expect(found).toEqual(
    expect.arrayContaining([
      expect.stringMatching(/^blocks: .* is inactive/),
      expect.stringMatching(/^warns: .* is not enabled/),
      expect.stringMatching(/^blocks: there is no database/),
      expect.stringMatching(/^blocks: db_path/),
    ]),
  )
})

test('a key that cannot be renamed is found before the chain stops', () => {
  const unit = readUnit('ActiveState=active\nUnitFileState=enabled\n')
  expect(sourceFindings(spec, { ...healthy, signerIsMount: true }, unit, config)).toMatchObject([
    {
      level: 'blocks',
      what: '/var/lib/ev-node/config/signer.json is a separate mount',
      cure: expect.stringContaining('findmnt /var/lib/ev-node/config/signer.json'),
    },
  ])
})

test('a store with more files than evha can list is refused before anything is copied', () => {
  const unit = readUnit('ActiveState=active\nUnitFileState=enabled\n')
  const found = (dataFiles: number) => whats(sourceFindings(spec, { ...healthy, dataFiles }, unit, config))
  expect(found(listedFilesMax)).toEqual([])
  expect(found(listedFilesMax + 1)).toEqual(['blocks: there are 400001 files below /var/lib/ev-node/data'])
  // Each of them takes a line, here with a long name.
  const line = `${2 ** 31}\t${2 ** 31}\tparts:${'a'.repeat(64)}\t1700000000.1234567890\tdata/evm-single/000000000001.sst\n`
  expect(listedFilesMax * line.length).toBeLessThan(listingBytesMax)
})

test('a binary from before the Raft fixes blocks the source', () => {
  const old = { ...healthy, binaryVersion: 'evolve version: v1.1.0 evolve git sha: 0' }
  expect(whats(sourceFindings(spec, old, up, config))).toEqual(['blocks: the binary is v1.1.0'])
})

test('finds two hosts with one node key, and names both', () => {
  expect(sharedNodeKeys({ a: 'k1', b: 'k2', c: '', d: '' })).toEqual([])
  expect(sharedNodeKeys({ a: 'k1', b: 'k1' })).toMatchObject([
    { host: 'b', what: 'it has the node key of a' },
  ])
})

test('on an EVM chain a peer also needs room for the store of a full node', () => {
  const gib = 1024 ** 3
  const large = { ...healthy, dataBytes: 100 * gib }
  const tight = { ...fresh, freeBytes: 110 * gib }
  expect(peerFindings(spec, tight, down, large, runbook)).toEqual([])
  expect(peerFindings(spec, { ...tight, freeBytes: 109 * gib }, down, large, runbook)).toHaveLength(1)
  expect(peerFindings(spec, tight, down, large, runbook, true)).toMatchObject([
    {
      level: 'blocks',
      what: expect.stringContaining('110.0 GiB are free below /var/lib/ev-node, but 210.0 GiB are needed'),
      why: expect.stringContaining('full node'),
    },
  ])
})
