import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { mergeConfig, readConfig } from '../../src/evnode/config/config.ts'
import {
  ballastDir,
  plainSettings,
  settingsDigest,
  settingsOf,
  singleConfig,
  singleUnit,
} from '../../src/evnode/config/throwaway.ts'
import { executionClientOf } from '../../src/evnode/execution.ts'
import { raftUnit } from '../../src/evnode/unit/raft.ts'
import { likeProduction, rehearsable } from '../../src/evnode/unit/rehearsed.ts'
import { nodeCommand, parseUnit } from '../../src/evnode/unit/unit.ts'

const found = readFileSync(
  join(import.meta.dirname, '..', 'fixtures', 'evnode', 'homes', 'node-1', 'evnode.yaml'),
  'utf8',
)
const place = {
  binary: '/usr/local/bin/testapp',
  home: '/srv/stage',
  passphraseFile: '/srv/pass',
  rpc: '127.0.0.1:7331',
  address: '192.0.2.9',
  p2pPort: 7676,
  daAddress: 'http://da:7980',
  daNamespace: 'rehearsal-1',
}

test("a throwaway chain has production's settings, so that its digest is the same, and nothing else of it", () => {
  const settings = { ...plainSettings, blockTimeMs: 250, lazyMode: true, maxPending: 7 }
  const production = readConfig(
    mergeConfig(found, singleConfig({ ...place, daNamespace: 'production' }, settings)).text,
  )
  const made = readConfig(mergeConfig(found, singleConfig(place, settingsOf(production))).text)
  expect(settingsOf(made)).toEqual(settings)
  expect(settingsDigest(made)).toBe(settingsDigest(production))
  expect(made).toMatchObject({
    daNamespace: 'rehearsal-1',
    aggregator: true,
    p2pPort: 7676,
    signerPath: '/srv/stage/config',
  })
  expect(settingsDigest(readConfig(mergeConfig(found, singleConfig(place, plainSettings)).text))).not.toBe(
    settingsDigest(made),
  )
})

test('check can read its unit', () => {
  const unit = parseUnit(singleUnit(place, 'ev-node'))
  expect(nodeCommand(unit)).toMatchObject({ home: '/srv/stage', binary: '/usr/local/bin/testapp' })
  expect(singleUnit(place, '')).not.toContain('User=')
})

test("the unit of an EVM chain names its client in check's form", () => {
  const execution = {
    ethUrl: 'http://localhost:8545',
    engineUrl: 'http://localhost:8551',
    jwtSecretFile: '/etc/jwt',
    genesisHash: `0x${'a'.repeat(64)}`,
    feeRecipient: `0x${'b'.repeat(40)}`,
  }
  const of = (text: string) => executionClientOf(nodeCommand(parseUnit(text)))
  expect(of(singleUnit({ ...place, execution }, ''))).toEqual(execution)
  expect(of(singleUnit(place, ''))).toBeNull()
})

test('files to seed are outside the databases', () => {
  expect(ballastDir('/srv/stage')).toBe('/srv/stage/data/rehearsal-ballast')
})

const production = parseUnit(`[Service]
User=seq
LimitNOFILE=4096
ProtectSystem=strict
RuntimeMaxSec=2h
Environment=GOGC=77
Environment=OTEL_EXPORTER_OTLP_HEADERS=hidden
ExecStartPre=/bin/hidden
ExecStart=/bin/app start --home /hidden --kv-endpoint 10.0.0.1:9090 --evnode.node.block_time 100ms --cache 64 \\
  --evnode.da.auth_token hidden --evnode.da.namespace hidden --evnode.p2p.peers hidden --upstream hidden --api-key 1234
`)

test("a rehearsal gets production's settings and flags, and nothing that may be a secret or lead there", () => {
  const like = rehearsable(production)
  const own = { binary: '/b', home: '/h', passphraseFile: '', address: '127.0.0.41' }
  const text = likeProduction(singleUnit(own, like.user), like, own)
  expect(text).not.toMatch(/hidden|1234|10\.0\.0\.1/)
  expect(text).toMatch(/User=seq.*LimitNOFILE=4096.*GOGC=77\nReadWritePaths=\/h\n\[Install]/s)
  expect(nodeCommand(parseUnit(text)).argv.slice(-3)).toEqual([
    '--evnode.node.block_time=100ms',
    '--cache=64',
    '--kv-endpoint=127.0.0.41:9090',
  ])
  expect(like.leftOut).toEqual(['--upstream', '--api-key', 'Environment=', 'ExecStartPre='])
})

test('members get no time limit, which would end them together', () => {
  expect(raftUnit(production, { home: '/h' }).text).not.toContain('RuntimeMaxSec')
})
