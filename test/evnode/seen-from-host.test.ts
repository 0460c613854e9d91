import { expect, test } from 'vitest'
import { EvhaError } from '../../src/base/errors.ts'
import { seenFromHost } from '../../src/evnode/compose/seen-from-host.ts'
import { readConfig } from '../../src/evnode/config/config.ts'
import { configValues } from '../../src/evnode/config/text.ts'
import { type Container, homeIn } from '../../src/evnode/container.ts'

const volume = { source: '/var/lib/docker/volumes/chain_data/_data', destination: '/root/.evm' }

/** As in the compose files of public chains: an entrypoint has turned its environment into flags. */
const sequencer: Container = {
  id: 'c1',
  workingDirectory: '/root/.evm',
  name: 'chain-sequencer-1',
  imageId: 'sha256:ab',
  image: 'example/evm:v1',
  user: '',
  restart: 'always',
  project: 'chain',
  service: 'sequencer',
  folder: '/srv/chain',
  mounts: [volume, { source: '/srv/chain/secrets', destination: '/secrets' }],
  names: { chain: ['sequencer'] },
  ports: [{ inside: 7676, address: '0.0.0.0', port: 7676 }],
  program: '/usr/bin/evm',
  homes: [],
  argv: [
    'evm',
    'start',
    '--home=/root/.evm',
    '--evm.jwt-secret-file',
    '/root/.evm/jwt.hex',
    '--evm.eth-url',
    'http://ev-reth:8545',
    '--evnode.p2p.listen_address=/ip4/0.0.0.0/tcp/7676',
    '--evnode.signer.passphrase_file',
    '/secrets/passphrase',
    '--evnode.da.address=http://local-da:7980',
  ],
}
const service = (name: string, port: number, address = '0.0.0.0'): Container => ({
  ...sequencer,
  name: `chain-${name}-1`,
  service: name,
  names: { chain: [name] },
  ports: [{ inside: port, address, port }],
  argv: [name],
})
const others = [sequencer, service('ev-reth', 8545), service('local-da', 7980)]

const view = (
  container: Container,
  wish: { others?: readonly Container[]; yaml?: string; busy?: number[]; address?: string } = {},
) =>
  seenFromHost({
    container,
    others: wish.others ?? others,
    home: homeIn(container),
    place: '/var/lib/ev-node',
    secrets: '/etc/ev-node',
    config: readConfig(wish.yaml ?? 'da:\n  address: http://local-da:7980\n'),
    inFile: configValues(wish.yaml ?? ''),
    address: wish.address ?? '192.0.2.11',
    busy: wish.busy ?? [7676],
  })

test('paths, names and addresses of a container become those of its host', () => {
  expect(view(sequencer)).toEqual({
    home: '/var/lib/ev-node',
    keyrings: [],
    rpc: '127.0.0.1:7331',
    words: [
      'start',
      '--home=/var/lib/ev-node',
      '--evm.jwt-secret-file',
      '/etc/ev-node/jwt.hex',
      '--evm.eth-url',
      // Each member has its own client, and all use one DA.
      'http://127.0.0.1:8545',
      '--evnode.p2p.listen_address=/ip4/0.0.0.0/tcp/7676',
      '--evnode.signer.passphrase_file',
      '/etc/ev-node/passphrase',
      '--evnode.da.address=http://192.0.2.11:7980',
      '--evnode.signer.signer_path=/var/lib/ev-node/config',
      '--evnode.rpc.address=127.0.0.1:7331',
    ],
    secrets: [
      { from: '/root/.evm/jwt.hex', to: '/etc/ev-node/jwt.hex' },
      { from: '/secrets/passphrase', to: '/etc/ev-node/passphrase' },
    ],
    inside: '127.0.0.1:7331',
    ports: { reached: [], forwarded: [], named: [{ port: 7676, target: '127.0.0.1:7676' }] },
  })
})

test('the RPC gets a free port of the host', () => {
  expect(view(sequencer, { busy: [7331] }).rpc).toBe('127.0.0.1:17331')
  expect(view(sequencer, { busy: [7331, 17331] })).toMatchObject({
    rpc: '127.0.0.1:17332',
    inside: '127.0.0.1:7331',
  })
})

test('an address that is only in evnode.yaml becomes a flag, so that the file stays unchanged for the return', () => {
  const quiet = { ...sequencer, argv: sequencer.argv.slice(0, -1) }
  expect(view(quiet).words).toContain('--evnode.da.address=http://192.0.2.11:7980')
  expect(view(quiet, { yaml: 'da:\n  address: http://da.example:7980\n' }).words.join()).not.toContain(
    'da.address',
  )
})

test('a setting without an equivalent on a host is refused with its cure', () => {
  expect(() => view(sequencer, { others: [sequencer] }).words).not.toThrow()
  const closed = { ...service('local-da', 7980), ports: [] }
  expect(() => view(sequencer, { others: [closed] })).toThrow(
    /opens it on no public address such as 192.0.2.11/,
  )
  const stray = { ...sequencer, argv: [...sequencer.argv, '--evm.genesis', '/etc/genesis.json'] }
  expect(() => view(stray)).toThrow(/names \/etc\/genesis.json, which is not in a volume/)
})

test('no P2P port that only Compose knows opens on a public address', () => {
  expect(() => view({ ...sequencer, ports: [] })).toThrow(/need sequencer:7676, .* no public address/)
  const withClient = { ...sequencer, argv: [...sequencer.argv, '--evm.engine-url=http://ev-reth:8551'] }
  expect(view(withClient).ports.reached.map(({ listen }) => listen)).toEqual(['127.0.0.1:8551'])
})

test('a key that would disappear with its container is refused', () => {
  const without = { ...sequencer, mounts: [] }
  expect(() => homeIn(without)).toThrow(/chain and key would be deleted with the container/)
  const apart = {
    ...sequencer,
    mounts: [volume, { source: '/k', destination: '/root/.evm/config/signer.json' }],
  }
  expect(() => homeIn(apart)).toThrow(/signer.json is a mount of its own/)
  expect(() => homeIn({ ...sequencer, argv: ['evm', 'start'] })).toThrow(/started without --home/)
})

test("the node's default home and a passphrase outside of every volume need no new container", () => {
  const argv = ['evm', 'start', '--evnode.signer.passphrase_file=/tmp/pass']
  const { words, secrets } = view({ ...sequencer, argv, homes: ['/root/.evm'] })
  expect(words.slice(0, 3)).toEqual([
    'start',
    '--home=/var/lib/ev-node',
    '--evnode.signer.passphrase_file=/etc/ev-node/pass',
  ])
  expect(secrets).toEqual([{ from: '/tmp/pass', to: '/etc/ev-node/pass' }])
})

function cureOf(refused: () => unknown): string {
  try {
    refused()
  } catch (thrown) {
    if (thrown instanceof EvhaError) return thrown.hint
  }
  throw new Error('it was not refused')
}

test('a cure saves what lives only in a container before it makes a new one', () => {
  const stray = { ...sequencer, argv: [...sequencer.argv, '--evm.genesis', '/etc/genesis.json'] }
  const cases: readonly (readonly [() => unknown, string])[] = [
    [() => homeIn({ ...sequencer, mounts: [] }), 'docker cp -a chain-sequencer-1:/root/.evm/. /srv/chain/'],
    [
      () => homeIn({ ...sequencer, mounts: [] }),
      'docker cp -L chain-sequencer-1:/secrets/passphrase /srv/chain',
    ],
    [() => view({ ...stray, mounts: [volume] }), 'docker cp -L chain-sequencer-1:/secrets/passphrase'],
    [() => view(stray), 'docker cp chain-sequencer-1:/etc/genesis.json /srv/chain'],
  ]
  for (const [refused, saving] of cases) {
    const [before = '', after] = cureOf(refused).split('docker compose up -d')
    expect(after).toBeDefined()
    expect(before).toContain(saving)
  }
})

test('a key and a passphrase are found where the node finds them', () => {
  const elsewhere = (path: string) => view(sequencer, { yaml: `signer: { signer_path: ${path} }` })
  expect(elsewhere('/secrets').words).toContain('--evnode.signer.signer_path=/srv/chain/secrets')
  expect(cureOf(() => elsewhere('/keys'))).toContain('docker cp chain-sequencer-1:/keys /srv/chain')
  const argv = ['evm', 'start', '--home=/root/.evm', '--evnode.signer.passphrase_file', '../pass']
  expect(view({ ...sequencer, argv }).secrets).toEqual([{ from: '/root/pass', to: '/etc/ev-node/pass' }])
  expect(cureOf(() => homeIn({ ...sequencer, argv, mounts: [] }))).toContain('chain-sequencer-1:/root/pass')
})

test('a member listens where the container published its ports', () => {
  const ports = [
    ...sequencer.ports,
    { inside: 7331, address: '0.0.0.0', port: 7331 },
    { inside: 9090, address: '192.0.2.11', port: 80 },
    { inside: 26660, address: '127.0.0.1', port: 9100 },
  ]
  const open = { ...sequencer, ports, argv: [...sequencer.argv, '--kv-endpoint', ':9090'] }
  const yaml = 'rpc: { address: "0.0.0.0:7331" }\ninstrumentation: { prometheus: true }'
  const { rpc, words } = view(open, { yaml, busy: [7331] })
  expect(rpc).toBe('127.0.0.1:7331')
  expect(words).toContain('--evnode.rpc.address=0.0.0.0:7331')
  expect(words).toContain('--evnode.instrumentation.prometheus_listen_addr=127.0.0.1:9100')
  expect(words.join(' ')).toContain('--kv-endpoint 192.0.2.11:80')
  // Docker does not forward to loopback, so this RPC was never public.
  expect(view(open, { busy: [7331] }).words).toContain('--evnode.rpc.address=127.0.0.1:17331')
})

test('ports that only Compose knows get a free port on loopback, or on the private address where members need them', () => {
  const flags = [
    '--evm.engine-url=http://ev-reth:8551',
    '--evnode.rpc.address=0.0.0.0:7331',
    '--evnode.instrumentation.prometheus_listen_addr=:26660',
  ]
  const closed = { ...sequencer, ports: [], argv: [...sequencer.argv, ...flags] }
  const ofAnotherNetwork = { ...service('local-da', 7980), names: { other: ['local-da'] } }
  const { words, ports, rpc } = view(closed, {
    others: [ofAnotherNetwork, ...others.slice(1).map((one) => ({ ...one, ports: [] }))],
    yaml: 'rpc: { address: "0.0.0.0:7331" }\nda: { address: "http://local-da:7980" }',
    busy: [7331, 8545],
    address: '10.0.0.1',
  })
  expect(rpc).toBe('127.0.0.1:17331')
  expect(words).toEqual(
    expect.arrayContaining([
      'http://127.0.0.1:18545',
      '--evm.engine-url=http://127.0.0.1:8551',
      '--evnode.da.address=http://10.0.0.1:7980',
      '--evnode.instrumentation.prometheus_listen_addr=127.0.0.1:26660',
    ]),
  )
  expect(words.filter((word) => word.includes('p2p'))).toEqual([
    '--evnode.p2p.listen_address=/ip4/10.0.0.1/tcp/7676',
  ])
  expect(ports).toEqual({
    reached: [
      { listen: '127.0.0.1:18545', container: 'chain-ev-reth-1', port: 8545 },
      { listen: '10.0.0.1:7980', container: 'chain-local-da-1', port: 7980 },
      { listen: '10.0.0.1:30303', container: 'chain-ev-reth-1', port: 30303 },
      { listen: '127.0.0.1:8551', container: 'chain-ev-reth-1', port: 8551 },
    ],
    forwarded: [
      { listen: '10.0.0.1:7676', inside: '127.0.0.1:7676' },
      { listen: '127.0.0.1:26660', inside: '127.0.0.1:26660' },
    ],
    named: [
      { port: 7331, target: '127.0.0.1:17331' },
      { port: 7676, target: '10.0.0.1:7676' },
      { port: 26660, target: '127.0.0.1:26660' },
    ],
  })
})

test('a DA service is found behind a user name', () => {
  const argv = [...sequencer.argv.slice(0, -1), '--evnode.da.address=http://poll@local-da:7980']
  expect(view({ ...sequencer, argv }).words).toContain('--evnode.da.address=http://poll@192.0.2.11:7980')
})
