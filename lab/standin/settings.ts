import { readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { isAbsolute, join, resolve } from 'node:path'
import { Secret } from '../../src/base/secret.ts'
import { type NodeConfig, readConfig } from '../../src/evnode/config/config.ts'
import { durationMs, durationText } from '../../src/evnode/config/go-duration.ts'
import { configDocument, valueAt } from '../../src/evnode/config/text.ts'
import { randomNamespace } from './default-config.ts'
import type { StandinEnvironment } from './environment.ts'
import { NodeFailure } from './failure.ts'
import type { Flags } from './flags.ts'
import { seenThrough } from './variables.ts'

/** The settings of a command: configuration file and flags, merged as in the node. */
export interface Settings {
  readonly home: string
  readonly config: NodeConfig
  /** Directory of the databases. */
  readonly dataDir: string
  readonly passphraseFile: string | undefined
  readonly signerDir: string
  readonly kvEndpoint: string
  /** As it is written; `config.rpc` has loopback for a wildcard. */
  readonly rpcAddress: string
  /** How often to ask the executor for new transactions. */
  readonly scrapeIntervalMs: number
  readonly logLevel: string
  readonly raftDir: string
  readonly snapCount: number
  readonly snapshotThreshold: number
  readonly trailingLogs: number
  /** The longest time that a DA batch is held back. */
  readonly daDelayMs: number
  /** How often a flush tries one submission. */
  readonly daAttempts: number
  /** Where a follower begins to read DA; 0 leaves it to the store. */
  readonly daStartHeight: number
  readonly txSignerKey: string
  readonly txSignerToken: Secret | undefined
}

/**
 * Reads `home/config/evnode.yaml` with the flags above it; without the file the node's defaults apply. Throws
 * NodeFailure.
 */
export function loadSettings(flags: Flags, environment: StandinEnvironment): Settings {
  const home = resolve(flags.given.get('home') ?? join(homedir(), `.${environment.app}`))
  const yaml = seenThrough(environment, textOf(join(home, 'config', 'evnode.yaml')))
  const config = read(yaml, flags)
  const document = configDocument(yaml)
  const value = (key: string, absent: string) => flags.config[key] ?? String(valueAt(document, key) ?? absent)
  const txSignerToken = value('da.tx_signer.grpc_auth_token', '')
  const delayMs = durationMs(value('da.batch_max_delay', '0s')) ?? 0
  return {
    home,
    config,
    dataDir: isAbsolute(config.dbPath) ? config.dbPath : join(home, config.dbPath),
    passphraseFile: flags.given.get('evnode.signer.passphrase_file'),
    signerDir: resolve(config.signerPath),
    scrapeIntervalMs: durationMs(value('node.scrape_interval', '1s')) || 1_000,
    kvEndpoint: flags.given.get('kv-endpoint') ?? '',
    rpcAddress: value('rpc.address', ''),
    logLevel: value('log.level', 'info'),
    raftDir: config.raft.dir === '' ? join(homedir(), '.evnode', 'raft') : config.raft.dir,
    snapCount: Number(value('raft.snap_count', '3')),
    snapshotThreshold: Number(value('raft.snapshot_threshold', '500')),
    trailingLogs: Number(value('raft.trailing_logs', '200')),
    daDelayMs: delayMs > 0 ? delayMs : config.daBlockTimeMs,
    daAttempts: Number(value('da.max_submit_attempts', '30')),
    daStartHeight: Number(value('da.start_height', '0')),
    txSignerKey: value('da.tx_signer.key_name', ''),
    txSignerToken: txSignerToken === '' ? undefined : new Secret(txSignerToken),
  }
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

function read(yaml: string, flags: Flags): NodeConfig {
  try {
    const config = readConfig(yaml, flags.config)
    // Without a configured namespace, every start uses a new one (node.md: DA namespace).
    return config.daNamespace === '' ? { ...config, daNamespace: randomNamespace() } : config
  } catch (thrown) {
    const why = thrown instanceof Error ? thrown.message : String(thrown)
    throw new NodeFailure(`failed to load node config: ${why}`)
  }
}

/** The checks a node makes before it opens anything (node.md: Refused settings). Throws NodeFailure. */
export function validate({ config }: Settings): void {
  const invalid = (why: string) => new NodeFailure(`failed to validate node config: ${why}`)
  if (!['disabled', 'all', 'metadata'].includes(config.pruningMode))
    throw invalid(`invalid pruning mode: ${config.pruningMode}`)
  if (config.catchupTimeoutMs > 0 && config.raft.enable)
    throw invalid('catchup timeout and Raft consensus are mutually exclusive; disable one of them')
  if (config.promotable && config.raft.enable)
    throw invalid('promotable mode cannot be combined with Raft consensus')
  const { heartbeatMs, electionMs } = config.raft
  if (config.raft.enable && electionMs < heartbeatMs)
    throw invalid(
      `election timeout (${durationText(electionMs)}) must be >= heartbeat timeout (${durationText(heartbeatMs)})`,
    )
  if (config.raft.enable && config.raft.nodeId === '') throw invalid('node ID is required')
  if (config.raft.enable && config.raft.address === '') throw invalid('raft address is required')
  if (!config.aggregator && config.raft.enable)
    throw new NodeFailure('failed to create node: raft config must be used in sequencer setup only')
  if (config.catchupTimeoutMs > 0 && !config.aggregator)
    throw invalid('catchup timeout requires aggregator mode to be enabled')
}
