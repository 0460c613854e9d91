// What members keep of the operator's service, and what its neighbours are told.
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { type KeptSettings, keptIn } from '../../../src/evnode/container.ts'
import { composeFile, composeMode } from '../../../src/host/container/compose-file.ts'
import { neighboursIn } from '../../../src/host/container/neighbours.ts'
import { settingsIn } from '../../../src/operate/attach/settings.ts'
import { nodeIn } from '../locally.ts'

const unset = {
  Ulimits: null,
  Memory: 0,
  MemorySwap: 0,
  MemoryReservation: 0,
  ShmSize: 67_108_864,
  NanoCpus: 0,
  CpusetCpus: '',
  CpuShares: 0,
  CpuQuota: 0,
  CpuPeriod: 0,
  PidsLimit: null,
  ExtraHosts: null,
  Dns: [],
}
const printed = (env: readonly string[], LogConfig: object, more = {}) =>
  JSON.stringify([['PATH=/bin', ...env], { ...unset, LogConfig, ...more }, ['PATH=/bin']])
const fileOf = (settings: KeptSettings) =>
  composeFile({ image: 'evm:v1', program: '/evm' }, nodeIn('/x'), [], settings)

test("a member has the service's log, limits and variables, and passes them on to the next one", () => {
  const { kept, dropped } = settingsIn(
    printed(
      ['GOMEMLIMIT=2GiB', 'NOTE=a $b\n"c"', 'EVM_SIGNER_PASSPHRASE=secret', 'RAFT=1'],
      { Type: 'json-file', Config: { 'max-size': '1g' } },
      { Ulimits: [{ Name: 'nofile', Soft: 5, Hard: 6 }], NanoCpus: 15e8 },
    ),
  )
  expect(dropped).toEqual(['EVM_SIGNER_PASSPHRASE', 'RAFT'])
  const text = fileOf(kept)
  expect(text).not.toContain('secret')
  expect(parse(text).services.node).toMatchObject({
    environment: { GOMEMLIMIT: '2GiB', NOTE: 'a $$b\n"c"' },
    logging: { driver: 'json-file', options: { 'max-size': '1g', 'max-file': '4' } },
    ulimits: { nofile: { soft: 5, hard: 6 } },
    cpus: 1.5,
  })
  expect(text).not.toMatch(/mem_|shm_size|cpuset|cpu_|dns|PATH/)
  expect(fileOf(keptIn(text))).toBe(text)
})

test('a member has the shares of processors and memory', () => {
  const set = { CpusetCpus: '0-1', CpuShares: 2, CpuQuota: 3, CpuPeriod: 4, MemoryReservation: 5, ShmSize: 6 }
  const { kept } = settingsIn(printed([], { Type: 'json-file', Config: null }, set))
  expect(keptIn(fileOf(kept))).toMatchObject({
    cpuset: '0-1',
    cpu_shares: 2,
    cpu_quota: 3,
    cpu_period: 4,
    mem_reservation: 5,
    shm_size: 6,
  })
})

test.each([
  [[], {}, 0o644],
  [['UPSTREAM=https://example.org/v3/0123abcd'], {}, 0o600],
  [[], { tag: 'mine' }, 0o600],
])(
  "any of the operator's variables or log options closes the file, also on the next member: %j %j",
  (env, Config, mode) => {
    const { kept } = settingsIn(printed(env, { Type: 'json-file', Config }))
    expect([composeMode(kept), composeMode(keptIn(fileOf(kept)))]).toEqual([mode, mode])
  },
)

test('another driver of the log stays, and a login in a variable closes the file', () => {
  const { kept } = settingsIn(
    printed(['OTEL=https://me:mine@example.org'], { Type: 'journald', Config: null }),
  )
  expect(kept['logging']).toEqual({ driver: 'journald', options: {} })
  expect(composeMode(kept)).toBe(0o600)
})

test('the gate names what each neighbour keeps or loses', () => {
  const containers = `id 1
container 1|/seq|net||net
container 2|/full|net|da:service_started:false,seq:service_started:false|net
container 3|/sidecar|container:1||
container 4|/far|other|sequencer:service_started:false|other`
  expect(neighboursIn(`service seq\nnetwork net seq\nport 7331 127.0.0.1:7331\n${containers}`)).toEqual([
    "full: they reach this host's member as seq, on port 7331",
    "sidecar uses the network of the sequencer's container, and loses it",
    'full depends on seq: `docker compose up` starts it only with --no-deps',
  ])
  expect(neighboursIn(`service seq\n${containers}`)[0]).toMatch(/^full: they lose the name seq/)
  expect(neighboursIn('')).toEqual([])
})
