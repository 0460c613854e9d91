import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { mergeConfig, readConfig } from '../../src/evnode/config/config.ts'
import { configDocument } from '../../src/evnode/config/text.ts'
import { proposerAddressOf, readSigner } from '../../src/evnode/signer.ts'
import { defaultConfig } from './default-config.ts'
import { NodeFailure } from './failure.ts'
import type { Program } from './flag-specs.ts'
import type { Flags } from './flags.ts'
import { newNodeKeyJson, newSignerJson, openKms, readPassphrase } from './keys.ts'

/** Keys of evnode.yaml that init sets from its flags. */
const taken = /^(raft|node|da)\.|^(p2p\.listen_address|p2p\.peers|rpc\.address|signer\.signer_path)$/

/**
 * `init`: makes the four files of a home, with mode 0600 in a directory of 0750. It writes evnode.yaml each time, in
 * the test application with a block time of 100 ms. An older release also resets `node.aggregator`. The file's other
 * keys, existing keys and an existing genesis stay (node.md: Init). Throws NodeFailure.
 */
export function init(flags: Flags, { app, release }: Program): void {
  const home = resolve(flags.given.get('home') ?? join(homedir(), `.${app}`))
  const config = join(home, 'config')
  const passphraseFile = flags.given.get('evnode.signer.passphrase_file')
  const yaml = join(config, 'evnode.yaml')
  const before = existsSync(yaml)
    ? readFileSync(yaml, 'utf8')
    : defaultConfig(home, join(homedir(), '.evnode', 'raft'), release)
  const { kms, aggregator } = readConfig(before, {
    ...(release.has('initKeepsAggregator') ? {} : { 'node.aggregator': 'false' }),
    ...flags.config,
  })
  const ofKms = aggregator && kms !== null ? proposerAddressOf(openKms(kms, true).publicKey) : ''
  if (aggregator && kms === null && !passphraseFile)
    throw new NodeFailure(
      'failed to initialize signer via factory: passphrase is required when using local file signer',
    )
  const passphrase = aggregator && kms === null ? readPassphrase(passphraseFile) : undefined
  mkdirSync(config, { recursive: true, mode: 0o750 })
  const changes = Object.entries(flags.config).filter(([key]) => taken.test(key))
  const forced = {
    'node.aggregator': String(aggregator),
    ...(app === 'testapp' ? { 'node.block_time': '100ms' } : {}),
  }
  const { text } = mergeConfig(before, { ...Object.fromEntries(changes), ...forced })
  const document = configDocument(text)
  for (const [key, value] of Object.entries(kms?.settings ?? {})) document.setIn(key.split('.'), value)
  write(yaml, kms === null ? text : String(document))
  writeNew(join(config, 'node_key.json'), newNodeKeyJson)
  if (passphrase !== undefined) writeNew(join(config, 'signer.json'), () => newSignerJson(passphrase).json)
  writeNew(join(config, 'genesis.json'), () =>
    genesisJson(flags.given.get('chain_id') ?? 'evolve-test', config, ofKms),
  )
}

function genesisJson(chainId: string, config: string, ofKms: string): string {
  const signer = join(config, 'signer.json')
  const proposer = existsSync(signer) ? readSigner(readFileSync(signer, 'utf8')).proposerAddress : ofKms
  const genesis = {
    chain_id: chainId,
    start_time: new Date().toISOString(),
    initial_height: 1,
    proposer_address: proposer || proposerAddressOf(Buffer.alloc(32)),
    da_start_height: 0,
    da_epoch_forced_inclusion: 50,
  }
  return JSON.stringify(genesis, undefined, 2)
}

function write(path: string, text: string): void {
  writeFileSync(path, text, { mode: 0o600 })
}

function writeNew(path: string, text: () => string): void {
  if (!existsSync(path)) write(path, text())
}
