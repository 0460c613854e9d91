import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { textOf } from '../../../src/base/advice.ts'
import { resourceFindings, sameHost } from '../../../src/check/preflight/resource-findings.ts'
import {
  type HostResources,
  readResources,
  resourceDirs,
  surveyResources,
} from '../../../src/host/resources.ts'
import type { NodeSpec } from '../../../src/runbook/node-spec.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'

const healthy: HostResources = {
  readOnly: [],
  free: { '/var/lib/ev-node': 1e10 },
  userThere: true,
  unreadable: [],
  modes: { '/etc/ev-node/passphrase': '600' },
  owners: { '/etc/ev-node/passphrase': 'root' },
  listening: ['*:22', '127.0.0.1:631'],
  bootId: 'one',
  badLinks: [],
  ntp: 'yes',
}
const whats = (findings: readonly { level: string; what: string }[]) =>
  findings.map(({ level, what }) => `${level}: ${what}`)

test('looks at a host with a real shell', async () => {
  const dir = scratch()
  const spec = { ...nodeIn(dir), passphraseFile: join(dir, 'pass') }
  mkdirSync(join(dir, 'home', 'config'), { recursive: true })
  writeFileSync(join(dir, 'home', 'config', 'signer.json'), '{}')
  writeFileSync(join(dir, 'pass'), 'x')
  chmodSync(join(dir, 'home', 'config', 'signer.json'), 0o600)
  chmodSync(join(dir, 'pass'), 0o644)
  const server = createServer().listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  const address = server.address()
  const port = typeof address === 'object' ? address?.port : undefined
  const looked = locally(surveyResources(spec, ''))
  server.close()
  expect(looked.stderr).toBe('')
  const resources = readResources(looked.stdout)
  expect(Object.keys(resources.free)).toEqual([...resourceDirs(spec)])
  expect(Math.min(...Object.values(resources.free))).toBeGreaterThan(0)
  expect(resources.modes).toEqual({
    [join(dir, 'pass')]: '644',
    [join(dir, 'home', 'config', 'signer.json')]: '600',
  })
  expect(resources).toMatchObject({ readOnly: [], userThere: true, unreadable: [] })
  expect(resources.listening).toContain(`127.0.0.1:${port}`)
  expect(resources.bootId).toMatch(/^[0-9a-f]{32}$/)
})

test('a timedatectl that waits for a missing bus delays nobody, and gives no finding', () => {
  const bin = scratch()
  writeFileSync(join(bin, 'timedatectl'), '#!/bin/sh\nexec sleep 4711\n', { mode: 0o755 })
  const path = process.env['PATH']
  onTestFinished(() => {
    process.env['PATH'] = path
  })
  process.env['PATH'] = `${bin}:${path}`
  const looked = locally(surveyResources(nodeIn(scratch()), ''))
  expect(looked.code).toBe(0)
  expect(readResources(looked.stdout)).toMatchObject({ ntp: '', userThere: true })
})

test('a missing user has its own finding', () => {
  const looked = locally(surveyResources(nodeIn(scratch()), 'nobody-of-this-name'))
  expect(readResources(looked.stdout).userThere).toBe(false)
})

test("reads sockets in the kernel's form", () => {
  const text = [
    'listen 0100007F:1CA3',
    'listen 00000000:0016',
    'listen 00000000000000000000000000000000:1DFC',
    'listen 0000000000000000FFFF00000100007F:0050',
    'listen B80D0120000000000000000001000000:1389',
  ].join('\n')
  expect(readResources(text).listening).toEqual([
    '127.0.0.1:7331',
    '*:22',
    '*:7676',
    '127.0.0.1:80',
    '[2001:db8::1]:5001',
  ])
})

test('a healthy host has no finding', () => {
  expect(resourceFindings(nodeIn('/d'), healthy, 'ev-node', false)).toEqual([])
})

test.each<[string, Partial<HostResources>, RegExp]>([
  ['a read-only file system', { readOnly: ['/var'] }, /^blocks: \/var cannot be written/],
  [
    'one full disk below three directories',
    { free: { '/d/evha': 0, '/d/home': 0, '/d/raft': 0 } },
    /^blocks: only 0 bytes are free at \/d\/evha, \/d\/home, \/d\/raft/,
  ],
  ['a full disk', { free: { '/d/evha': 1_000 } }, /^blocks: only 1000 bytes are free at \/d\/evha/],
  [
    'a busy Raft port',
    { listening: ['127.0.0.11:5001'] },
    /^blocks: another process already listens on 127.0.0.11:5001/,
  ],
  ['a port taken on every address', { listening: ['*:5001'] }, /^blocks: another process already listens on/],
  [
    'a busy RPC port',
    { listening: ['127.0.0.1:7331'] },
    /^blocks: another process already listens on 127.0.0.1:7331/,
  ],
  ['an open passphrase', { modes: { '/p': '640' } }, /^warns: \/p has mode 640/],
  ['a key the user cannot read', { unreadable: ['/k'] }, /^blocks: ev-node cannot read \/k/],
  ['no time server', { ntp: 'no' }, /^warns: its clock is not synchronized by NTP/],
  ['nobody who tells of one', { ntp: '' }, /^warns: it is unknown whether its clock is synchronized by NTP/],
])('%s is found, with a cure', (_name, change, what) => {
  const found = resourceFindings(nodeIn('/d'), { ...healthy, ...change }, 'ev-node', false)
  expect(whats(found)).toEqual([expect.stringMatching(what)])
  expect(textOf(found[0]?.cure ?? '')).not.toBe('')
})

test('a passphrase cannot belong to a user that does not exist', () => {
  const spec = { ...nodeIn('/d'), passphraseFile: '/p' }
  const resources = { ...healthy, userThere: false, modes: { '/p': '600' } }
  expect(whats(resourceFindings(spec, resources, 'ev-node', false))).toEqual([
    'blocks: the user ev-node does not exist, so it cannot own /p',
  ])
})

test("the live node's own RPC port does not count as busy", () => {
  const resources = { ...healthy, listening: ['127.0.0.1:7331'] }
  expect(resourceFindings(nodeIn('/d'), resources, '', true)).toEqual([])
})

test('one host with two names is found by its boot id, unless each node has its own files', () => {
  const seen = (spec: NodeSpec, resources = healthy) => ({ host: { spec }, resources })
  const [one, two] = [nodeIn('/d'), { ...nodeIn('/d'), name: 'node-2' }]
  expect(whats(sameHost([seen(one), seen(two)]))).toEqual([
    expect.stringMatching(/^blocks: it is the same host as node-1, with the same home/),
  ])
  expect(sameHost([seen(one), seen(two, { ...healthy, bootId: 'two' })])).toEqual([])
  const apart = { ...nodeIn('/e'), name: 'node-2' }
  expect(sameHost([seen(one), seen(apart)])).toEqual([])
})

test('evha only cures what can be undone and what disturbs no present reader of the file', () => {
  const spec = { ...nodeIn(scratch()), passphraseFile: '/etc/ev-node/passphrase' }
  const open = { ...healthy, modes: { '/etc/ev-node/passphrase': '640' } }
  const owned = (owner: string) => ({ ...open, owners: { '/etc/ev-node/passphrase': owner } })
  expect(resourceFindings(spec, owned('ev-node'), 'ev-node', true)).toMatchObject([
    {
      level: 'warns',
      fix: {
        commands: [['chmod', '600', '/etc/ev-node/passphrase']],
        undo: 'chmod 640 /etc/ev-node/passphrase',
      },
    },
  ])
  // The node reads it through its group, and chmod 600 would prevent that.
  expect(resourceFindings(spec, owned('root'), 'ev-node', true)[0]?.fix).toBeUndefined()

  const closed = { ...healthy, unreadable: ['/etc/ev-node/passphrase'] }
  expect(resourceFindings(spec, closed, 'ev-node', false)[0]?.fix?.undo).toBe(
    'chown root /etc/ev-node/passphrase && chmod 600 /etc/ev-node/passphrase',
  )
  expect(resourceFindings(spec, closed, 'ev-node', true)[0]?.fix).toBeUndefined()
})

test('a place without an answer from df has no figure', () => {
  const bin = scratch()
  writeFileSync(`${bin}/df`, '#!/bin/sh\nprintf "titles\\n/dev/a 9 1 8000000000 1%% /\\n"\n', { mode: 0o755 })
  const path = process.env['PATH']
  onTestFinished(() => {
    process.env['PATH'] = path
  })
  process.env['PATH'] = `${bin}:${path}`
  const { free } = readResources(locally(surveyResources(nodeIn(scratch()), '')).stdout)
  expect(Object.values(free)).toEqual([8e9, Number.NaN, Number.NaN, Number.NaN])
})
