import { splitHostPort } from '../../base/host-port.ts'
import { Secret } from '../../base/secret.ts'
import { remembering } from '../rpc/remembering.ts'
import { type AgreedValues, agreedValues } from './agreement.ts'
import { type DatabaseSettings, databaseSettings } from './database.ts'
import { durationMs } from './go-duration.ts'
import { type KmsSigner, kmsSigner } from './kms.ts'
import { configValues, givenText } from './text.ts'

export { type ConfigChanges, type ConfigValue, mergeConfig } from './text.ts'

/** The node's default P2P port (node.md: Ports). */
export const defaultP2pPort = 7676

/** The default `raft.raft_dir`, in the home directory of the node's user. */
export const defaultRaftDir = '.evnode/raft'

export const scrapeIntervalKey = 'node.scrape_interval'
/** How often a producer takes transactions from its application, by default (node.md: Queue). */
export const defaultScrapeIntervalMs = 1_000

/** How long a node waits for an answer of DA, by default (node.md: DA). */
export const defaultDaTimeoutMs = 60_000

export interface RaftConfig {
  readonly enable: boolean
  readonly nodeId: string
  readonly address: string
  readonly dir: string
  /** Entries `id@host:port`. */
  readonly peers: readonly string[]
  readonly heartbeatMs: number
  readonly electionMs: number
  readonly leaseMs: number
  readonly sendMs: number
  /** How many log entries stay behind a snapshot. */
  readonly trailingLogs: number
}

/** The node signs its submissions itself, and sends them to a consensus endpoint. */
export interface TxSigner {
  readonly address: string
  /** As written, relative to the home. */
  readonly keyringDir: string
  readonly backend: string
  /** '' when the keyring needs none, or a variable has it. */
  readonly passphraseFile: string
}

/** The settings of a node that evha needs. Absent keys have the node's defaults, or '' without one. */
export interface NodeConfig {
  readonly dbPath: string
  /** Absent while all have their defaults. */
  readonly database?: DatabaseSettings
  readonly rpc: { readonly host: string; readonly port: number }
  /** `rpc.address` as written: `rpc` has loopback for a wildcard. */
  readonly rpcListen: string
  /** host:port as written; '' when it is off. */
  readonly prometheusListen: string
  readonly pprofListen: string
  /** A multiaddress. */
  readonly p2pListen: string
  /** undefined when the listen address names no TCP port. */
  readonly p2pPort: number | undefined
  readonly p2pPeers: readonly string[]
  readonly daAddress: string
  /** '' when absent; the node then picks a new one at every start (node.md: DA namespace). */
  readonly daNamespace: string
  readonly daDataNamespace: string
  readonly forcedInclusionNamespace: string
  readonly daAuthToken: Secret | undefined
  /** The DA node's accounts that pay for submissions; empty for its default account. */
  readonly daSigningAddresses: readonly string[]
  /** Another account pays the fees of its submissions. */
  readonly daHasFeeGranter: boolean
  /** Absent while the DA node signs the submissions. */
  readonly txSigner?: TxSigner
  readonly daBlockTimeMs: number
  /** How long the node waits for an answer of DA. */
  readonly daTimeoutMs: number
  /** How long a leader collects blocks before it submits them; Infinity when it waits for a full blob. */
  readonly daBatchMs: number
  readonly blockTimeMs: number
  /** How often the node takes transactions from the application's pool into its queue. */
  readonly scrapeIntervalMs: number
  readonly lazyMode: boolean
  readonly lazyIntervalMs: number
  readonly aggregator: boolean
  readonly catchupTimeoutMs: number
  readonly promotable: boolean
  readonly basedSequencer: boolean
  readonly light: boolean
  /** 0: no limit. */
  readonly maxPending: number
  readonly signerType: string
  /** As written, relative to the node's working directory. */
  readonly signerPath: string
  /** null unless a KMS holds the key. */
  readonly kms: KmsSigner | null
  readonly pruningMode: string
  readonly logFormat: string
  readonly raft: RaftConfig
  /** The settings on which the members of a cluster must agree. */
  readonly agreed: AgreedValues
}

/** Values by dotted key that override those of the file: flags of the node's command line (node.md: Precedence). */
export type FlagValues = Readonly<Record<string, string | Secret>>

/**
 * Reads an evnode.yaml like a node that was started with `flags`: a flag overrides the file, and the file the node's
 * default. For a node with a unit use `effectiveConfig` instead. Throws EvhaError (usage).
 */
export const readConfig = remembering((yaml: string, flags: FlagValues = {}): NodeConfig => {
  const values = reader(configValues(yaml), flags)
  const { text, flag, ms } = values
  const token = text('da.auth_token', '')
  const p2pListen = text('p2p.listen_address', `/ip4/0.0.0.0/tcp/${defaultP2pPort}`)
  const rpcListen = text('rpc.address', '127.0.0.1:7331')
  const instrument = (name: string, absent: string) =>
    flag(`instrumentation.${name}`) ? text(`instrumentation.${name}_listen_addr`, absent) : ''
  const daBlockTimeMs = ms('da.block_time', 0) || 6_000
  const database = databaseSettings(text)
  return {
    dbPath: text('db_path', 'data'),
    ...(Object.keys(database).length === 0 ? {} : { database }),
    rpc: reachedAt(rpcListen),
    rpcListen,
    prometheusListen: instrument('prometheus', ':26660'),
    pprofListen: instrument('pprof', ':6060'),
    p2pListen,
    p2pPort: multiaddressPort(p2pListen),
    p2pPeers: list(text('p2p.peers', '')),
    daAddress: text('da.address', ''),
    daNamespace: text('da.namespace', ''),
    daDataNamespace: text('da.data_namespace', ''),
    forcedInclusionNamespace: text('da.forced_inclusion_namespace', ''),
    daAuthToken: token === '' ? undefined : new Secret(token),
    daSigningAddresses: list(text('da.signing_addresses', '')),
    daHasFeeGranter: text('da.submit_options', '').includes('fee_granter_address'),
    ...(flag('da.tx_signer.enabled') ? { txSigner: txSignerIn(values) } : {}),
    daBlockTimeMs,
    daTimeoutMs: ms('da.request_timeout', 0) || defaultDaTimeoutMs,
    daBatchMs:
      text('da.batching_strategy', 'time') === 'size'
        ? Number.POSITIVE_INFINITY
        : ms('da.batch_max_delay', 0) || daBlockTimeMs,
    blockTimeMs: ms('node.block_time', 1000),
    scrapeIntervalMs: ms(scrapeIntervalKey, defaultScrapeIntervalMs),
    lazyMode: flag('node.lazy_mode'),
    lazyIntervalMs: ms('node.lazy_block_interval', 60_000),
    aggregator: flag('node.aggregator'),
    catchupTimeoutMs: ms('node.catchup_timeout', 0),
    promotable: flag('node.promotable'),
    basedSequencer: flag('node.based_sequencer'),
    light: flag('node.light'),
    maxPending: count(text('node.max_pending_headers_and_data', '0')),
    signerType: text('signer.signer_type', 'file'),
    signerPath: text('signer.signer_path', 'config'),
    kms:
      text('signer.signer_type', '') === 'kms'
        ? kmsSigner(text('signer.kms.provider', ''), (key) => text(key, ''))
        : null,
    pruningMode: text('pruning.pruning_mode', 'disabled'),
    logFormat: text('log.format', 'text'),
    raft: raftIn(values),
    agreed: agreedValues(text),
  }
})

interface Reader {
  text(key: string, absent: string): string
  flag(key: string): boolean
  ms(key: string, absent: number): number
}

function reader(inFile: ReadonlyMap<string, string>, flags: FlagValues): Reader {
  const text = (key: string, absent: string) => {
    const given = flags[key]
    return given === undefined ? (inFile.get(key) ?? absent) : givenText(key, given)
  }
  return {
    text,
    flag: (key) => text(key, 'false') === 'true',
    ms: (key, absent) => {
      const value = text(key, '')
      // The node reads a bare number as nanoseconds.
      return value === '' ? absent : (durationMs(value) ?? Number(value) / 1e6)
    },
  }
}

function txSignerIn({ text }: Reader): TxSigner {
  const backend = text('da.tx_signer.keyring_backend', 'file')
  return {
    address: text('da.tx_signer.grpc_address', ''),
    keyringDir: text('da.tx_signer.keyring_dir', 'keys'),
    backend,
    passphraseFile: backend === 'file' ? text('da.tx_signer.passphrase_file', '') : '',
  }
}

function raftIn({ text, flag, ms }: Reader): RaftConfig {
  return {
    enable: flag('raft.enable'),
    nodeId: text('raft.node_id', ''),
    address: text('raft.raft_addr', ''),
    dir: text('raft.raft_dir', ''),
    peers: list(text('raft.peers', '')),
    heartbeatMs: ms('raft.heartbeat_timeout', 350),
    electionMs: ms('raft.election_timeout', 1000),
    leaseMs: ms('raft.leader_lease_timeout', 175),
    sendMs: ms('raft.send_timeout', 200),
    trailingLogs: count(text('raft.trailing_logs', '200')),
  }
}

/** A larger number would be printed with other digits, which the node may refuse. */
const count = (text: string) => Math.min(Number(text), Number.MAX_SAFE_INTEGER)

function list(text: string): readonly string[] {
  return text
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '')
}

/** `host:port`, `[v6]:port` or `:port`; for a host that means every address, loopback. */
function reachedAt(address: string): { host: string; port: number } {
  const { host, port } = splitHostPort(address) ?? { host: '', port: 7331 }
  return { host: ['', '0.0.0.0', '::'].includes(host) ? '127.0.0.1' : host, port }
}

function multiaddressPort(address: string): number | undefined {
  const [, port] = /\/tcp\/(\d+)/.exec(address) ?? []
  return port === undefined ? undefined : Number(port)
}
