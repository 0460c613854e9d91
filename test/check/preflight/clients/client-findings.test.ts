import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { clientFindings, unnamedDisks } from '../../../../src/check/preflight/clients/client-findings.ts'
import {
  oneClientTwice,
  placeFindings,
} from '../../../../src/check/preflight/clients/client-place-findings.ts'
import {
  type ExecutionInspection,
  readClientRoom,
  readJwt,
} from '../../../../src/check/preflight/clients/inspect-execution.ts'
import { noFeeRecipient } from '../../../../src/evnode/execution.ts'
import type { Host } from '../../../../src/step-kit/step.ts'
import { locally, nodeIn, scratch } from '../../../host/locally.ts'

const hash = (digit: string) => `0x${digit.repeat(64)}`
const blockOf = (digit: string, feeRecipient = noFeeRecipient) => ({
  number: 41,
  hash: hash(digit),
  stateRoot: hash('5'),
  feeRecipient,
})
const block = (digit: string) => ({ kind: 'ok', value: { ...blockOf(digit), number: 0 } }) as const
const ok = <T>(value: T) => ({ kind: 'ok', value }) as const

const healthy: ExecutionInspection = {
  host: 'node-2',
  client: {
    ethUrl: 'http://localhost:8545',
    engineUrl: 'http://localhost:8551',
    jwtSecretFile: '/etc/jwt',
    genesisHash: hash('a'),
    feeRecipient: noFeeRecipient,
  },
  chainId: ok('1234'),
  version: ok('reth/v1'),
  head: ok(41),
  genesis: block('a'),
  shared: {
    number: 41,
    stateRoot: hash('5'),
    chainStateRoot: hash('5'),
    blocks: { own: blockOf('7'), source: blockOf('7') },
  },
  lost: null,
  disk: { kind: 'seen', dir: '/reth', freeBytes: 100 * 1024 ** 3 },
  jwt: { kind: 'asked', answer: ok([]) },
}
const sameState = (own: ReturnType<typeof blockOf>) => ({
  number: 41,
  stateRoot: hash('5'),
  chainStateRoot: hash('5'),
  blocks: { own, source: blockOf('7') },
})
const here: ExecutionInspection = { ...healthy, host: 'node-1' }
const found = (look: Partial<ExecutionInspection>) => clientFindings({ ...healthy, ...look }, here, 42)

test('a client at the head of the chain has no finding', () => {
  expect(found({})).toEqual([])
  expect(clientFindings(here, here, 42)).toEqual([])
})

test.each<[string, Partial<ExecutionInspection>, string]>([
  [
    'is down',
    { head: { kind: 'closed', why: 'Connection refused' } },
    'blocks: its execution client at http://localhost:8545 does not answer (Connection refused)',
  ],
  [
    'hangs',
    { head: { kind: 'timeout', afterMs: 3_000 } },
    'blocks: its execution client at http://localhost:8545 does not answer within 3 s',
  ],
  [
    'is something else',
    { head: { kind: 'garbled', why: 'no JSON' } },
    'blocks: its execution client at http://localhost:8545 answers, but not as an execution client does',
  ],
  [
    'is of another chain',
    { chainId: ok('1') },
    'blocks: its execution client has the chain id 1, the client of node-1 has 1234',
  ],
  [
    'has another version',
    { version: ok('reth/v2') },
    'warns: its execution client is reth/v2, the client of node-1 is reth/v1',
  ],
  [
    'lacks the block',
    { shared: { number: 41, stateRoot: '', chainStateRoot: hash('5'), blocks: null } },
    'blocks: its execution client does not have block 41',
  ],
  [
    'has another state',
    {
      shared: {
        number: 41,
        stateRoot: hash('6'),
        chainStateRoot: hash('5'),
        blocks: { own: blockOf('8'), source: blockOf('7') },
      },
    },
    'blocks: its execution client has a different state after block 41 than the chain',
  ],
  [
    'has another block of the same state',
    { shared: sameState(blockOf('8')) },
    'blocks: its execution client has a different block 41 than that of node-1',
  ],
  [
    'pays its fees to somebody else',
    { shared: sameState(blockOf('8', '0xbb')) },
    `blocks: the blocks of its execution client pay their fees to 0xbb, the blocks on node-1 to ${noFeeRecipient}`,
  ],
  [
    'needs what the store no longer has',
    { shared: null, lost: 7 },
    'blocks: the store of node-1 no longer has block 7, the first block that its execution client lacks',
  ],
  [
    'keeps its data elsewhere than it is said',
    { disk: { kind: 'missing', dir: '/reth' } },
    'blocks: the runbook says that its execution client keeps its data in /reth, but there is no such directory',
  ],
  [
    'has a disk that is nearly full',
    { disk: { kind: 'seen', dir: '/reth', freeBytes: 5_000_000_000 } },
    'warns: only 4.7 GiB are free at /reth, where its execution client keeps its data',
  ],
  [
    'has a full disk',
    { disk: { kind: 'seen', dir: '/reth', freeBytes: 4_096 } },
    'blocks: only 4.0 KiB are free at /reth, where its execution client keeps its data',
  ],
  ['has no JWT file', { jwt: { kind: 'missing' } }, 'blocks: there is no JWT file /etc/jwt'],
  [
    'has a JWT file that is closed',
    { jwt: { kind: 'closed' } },
    'blocks: the service user cannot read /etc/jwt',
  ],
  ['has no secret', { jwt: { kind: 'noSecret' } }, 'blocks: /etc/jwt has no secret of 32 bytes in hex'],
  [
    'takes another secret',
    { jwt: { kind: 'asked', answer: { kind: 'refused', status: 401, message: '' } } },
    'blocks: its execution client does not accept the secret in /etc/jwt',
  ],
  [
    'has no Engine API',
    { jwt: { kind: 'asked', answer: { kind: 'closed', why: '' } } },
    'blocks: the Engine API at http://localhost:8551 does not answer',
  ],
  [
    'has a JSON-RPC where its Engine API should be',
    { jwt: { kind: 'asked', answer: { kind: 'refused', status: 200, message: 'no such method' } } },
    'blocks: the Engine API at http://localhost:8551 answers, but not as an execution client does',
  ],
])('a client that %s gives one sentence, with its cure', (_name, look, sentence) => {
  const findings = found(look)
  expect(findings.map(({ level, what }) => `${level}: ${what}`)).toEqual([sentence])
  for (const { cure, evidence, why } of findings)
    for (const text of [cure, evidence, why]) expect(text).toMatch(/\w{3}/)
})

test("another genesis is compared with the flag and with the source's client", () => {
  expect(found({ genesis: block('b') }).map(({ what }) => what)).toEqual([
    `its execution client has the genesis ${hash('b')}, but the node's flags say ${hash('a')}`,
    `its execution client has a different genesis (${hash('b')}) than that of node-1`,
  ])
})

test('a client that is behind is reported with the cost of its leadership', () => {
  const [finding, ...more] = clientFindings({ ...healthy, head: ok(42) }, here, 1_042)
  expect(more).toEqual([])
  expect(finding).toMatchObject({
    level: 'warns',
    what: 'its execution client is at block 42, 1000 behind the chain',
  })
  expect(finding?.why).toContain('about 270 s')
})

test('the secret of a JWT file is read with a real shell, and a failure gives its reason', () => {
  const dir = scratch()
  const file = join(dir, 'jwt')
  const look = (path: string, user = '') => locally(readJwt(path, user)).stdout
  expect(look(file)).toBe('state missing\n')
  writeFileSync(file, ` 0x${'ab'.repeat(32)}\n`)
  chmodSync(file, 0o600)
  expect(look(file)).toMatch(/^secret 0x(ab){32}\nnow \d{10}\n$/)
  if (process.getuid?.() === 0) expect(look(file, 'nobody')).toBe('state closed\n')
  expect(readJwt(file, '').sensitive).toBe(true)
})

const host = (name: string, execution: NonNullable<Host['spec']['execution']>, address = `${name}.lan`) =>
  ({
    spec: { ...nodeIn('/x'), name, address, ssh: { host: `${name}.example` }, execution },
  }) as unknown as Host
const asked = ({ host, level, what }: { host: string; level: string; what: string }) =>
  `${host} ${level}: ${what}`

test('two nodes with one client are reported, whatever its name; on loopback each host has its own', () => {
  const told = (one: string, other: string) =>
    oneClientTwice(
      [
        host('node-1', { ethUrl: 'http://localhost:1', engineUrl: one }),
        host('node-2', { ethUrl: 'http://localhost:1', engineUrl: other }),
      ],
      healthy.client,
    ).map(asked)
  const same = (url: string) => [
    `node-2 blocks: it has the same execution client as node-1: Engine API at ${url}`,
  ]
  expect(told('http://10.0.0.9:8551', 'http://10.0.0.9:8551')).toEqual(same('http://10.0.0.9:8551'))
  expect(told('http://10.0.0.9:8551', 'http://10.0.0.8:8551')).toEqual([])
  expect(told('http://localhost:8551', 'http://127.0.0.1:8551')).toEqual([])
  // node-1's own client, at the address that the others use.
  expect(told('http://localhost:8551', 'http://node-1.lan:8551')).toEqual(same('http://node-1.lan:8551'))
  expect(told('http://node-1.example:8551', 'http://node-1.lan:8551')).toEqual(same('http://node-1.lan:8551'))
  expect(told('http://node-2.lan:8551', 'http://node-1.lan:8551')).toEqual([])
})

test('one JSON-RPC for two nodes is reported too', () => {
  const eth = { ethUrl: 'http://10.0.0.9:8545', engineUrl: 'http://localhost:8551' }
  expect(oneClientTwice([host('node-1', eth), host('node-2', eth)], healthy.client).map(asked)).toEqual([
    'node-2 blocks: it has the same execution client as node-1: JSON-RPC at http://10.0.0.9:8545',
  ])
})

test('reports a client on another host, an address that is not HTTP, and one with a key in it', () => {
  const own = { ethUrl: 'http://localhost:8545', engineUrl: 'http://localhost:8551' }
  const placed = (client: Partial<ExecutionInspection['client']>, execution = {}) =>
    placeFindings([host('node-1', execution)], { ...healthy.client, ...client })
  expect(placed(own)).toEqual([])
  expect(placed({ engineUrl: 'http://node-1.lan:8551' })).toEqual([])
  expect(placed({ engineUrl: 'http://10.0.0.9:8551' }).map(asked)).toEqual([
    'node-1 warns: its execution client is on another host: 10.0.0.9',
  ])
  expect(placed({ ethUrl: 'ws://localhost:8546' }).map(asked)).toEqual([
    "node-1 blocks: the address of its execution client's JSON-RPC is not an HTTP address",
  ])
  expect(placed({ ethUrl: '/run/reth.ipc' }, own)).toEqual([])
  const keyed = placed({ ethUrl: 'https://rpc.example/v3/0123key' })
  expect(keyed.map(asked)).toEqual([
    "node-1 blocks: the address of its execution client's JSON-RPC contains a login or a path",
  ])
  expect(JSON.stringify(keyed)).not.toContain('0123key')
})

test('reports a flag of the sequencer that changed after its start, by comparison with its blocks', () => {
  const changed = { ...here, shared: sameState(blockOf('7', '0xbb')) }
  expect(clientFindings(changed, changed, 42).map(asked)).toEqual([
    `node-1 warns: its blocks pay their fees to 0xbb, but its unit says --evm.fee-recipient ${noFeeRecipient}`,
  ])
})

test('one note covers all execution clients whose data directory the runbook does not name', () => {
  const looks = ['node-1', 'node-2'].map((host) => ({ ...healthy, host, disk: { kind: 'unnamed' } as const }))
  expect(unnamedDisks(looks).map(asked)).toEqual([
    'node-1 notes: the runbook does not name the data directories of the execution clients, so evha did not check their disks (node-1, node-2)',
  ])
  expect(unnamedDisks([healthy])).toEqual([])
})

test('a client behind TLS that does not answer is reported with the requirements for its certificate', () => {
  const client = { ...healthy.client, ethUrl: 'https://10.0.0.9:8545' }
  const silent = { kind: 'closed', why: 'self-signed certificate' } as const
  const [finding, ...more] = found({ client, head: silent })
  expect(more).toEqual([])
  expect(finding).toMatchObject({
    what: 'its execution client at https://10.0.0.9:8545 does not answer (self-signed certificate)',
    cure: expect.stringMatching(
      /^check that its certificate is trusted and names 10\.0\.0\.9, or name a plain/,
    ),
  })
})

test('the room for a client is read with a real shell', () => {
  const dir = scratch()
  expect(locally(readClientRoom(dir)).stdout).toMatch(/^free \d+\n$/)
  expect(locally(readClientRoom(join(dir, 'no'))).stdout).toBe('')
})
