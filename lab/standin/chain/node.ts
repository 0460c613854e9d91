import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Genesis, readGenesis } from '../../../src/evnode/genesis.ts'
import { peerIdOf } from '../../../src/evnode/peer-id.ts'
import { proposerAddressOf } from '../../../src/evnode/signer.ts'
import type { StandinEnvironment } from '../environment.ts'
import { ClientExecutor } from '../execution/client-executor.ts'
import { clientFlags } from '../execution/client-flags.ts'
import type { Executor } from '../execution/executor.ts'
import { NodeFailure } from '../failure.ts'
import type { Flags } from '../flags.ts'
import { noKey, openKms, openSigner, readPassphrase, type SigningKey } from '../keys.ts'
import type { Logger } from '../logger.ts'
import { type Settings, validate } from '../settings.ts'
import type { BatchQueue } from './batch-queue.ts'
import { ChainStore } from './chain-store.ts'
import { KvState } from './kv-state.ts'

/** The parts that both kinds of node share. */
export interface Node {
  readonly settings: Settings
  readonly environment: StandinEnvironment
  readonly log: Logger
  readonly genesis: Genesis
  readonly key: SigningKey
  readonly peerId: string
  readonly store: ChainStore
  readonly executor: Executor
  /** Only in the test application. */
  readonly kv: KvState | undefined
  readonly queue: BatchQueue
}

/** Opens everything that a node needs before it listens, in the real node's order. Throws NodeFailure in its words. */
export function openNode(
  flags: Flags,
  settings: Settings,
  environment: StandinEnvironment,
  log: Logger,
): Node {
  validate(settings)
  // The databases come first, and the executor's before the store, as in the real application. So the store's lock
  // keeps a second process from signing, but not from writing the executor's files again.
  const kv =
    environment.app === 'testapp'
      ? new KvState(settings.dataDir, !environment.lenient, environment.stateVersion)
      : undefined
  const store = new ChainStore(join(settings.dataDir, environment.db))
  try {
    const executor = kv ?? new ClientExecutor(clientFlags(flags), store, log, environment)
    const { aggregator, daAddress } = settings.config
    if (aggregator && daAddress === '')
      throw new NodeFailure('DA address is required when aggregator or promotable mode is enabled')
    const key = aggregator ? signerOf(settings, environment) : noKey
    const genesis = genesisOf(settings.home)
    const peerId = peerIdOf(readFileSync(join(settings.home, 'config', 'node_key.json'), 'utf8'))
    return {
      settings,
      environment,
      log,
      genesis,
      key,
      peerId,
      store,
      executor,
      kv,
      queue: store.loadQueue(),
    }
  } catch (thrown) {
    store.close()
    throw thrown
  }
}

const signerOf = ({ config, signerDir, passphraseFile }: Settings, { privateNetwork }: StandinEnvironment) =>
  config.kms === null
    ? openSigner(signerDir, readPassphrase(passphraseFile))
    : openKms(config.kms, !privateNetwork)

function genesisOf(home: string): Genesis {
  const path = join(home, 'config', 'genesis.json')
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch {
    throw new NodeFailure(`failed to load genesis: genesis file not found at path: ${path}`)
  }
  return readGenesis(text)
}

/** The signer must be the chain's proposer, or the node refuses to lead (node.md: Proposer). Throws NodeFailure. */
export function assertProposer({ key, genesis }: Pick<Node, 'key' | 'genesis'>): void {
  if (proposerAddressOf(key.publicKey) !== genesis.proposerAddress)
    throw new NodeFailure(
      'components started with error: failed to start executor: failed to initialize state: not a proposer',
    )
}
