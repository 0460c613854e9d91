// What each setting of the node is. Code that copies, prints or compares settings asks this table.

/** How the node decodes a value. `whole` and `signed` have 64 bits, and `whole` has no sign. */
export type SettingType = 'text' | 'switch' | 'whole' | 'signed' | 'fraction' | 'duration' | 'list'

export type SettingKind =
  /** It may be copied to any host, and printed. */
  | 'plain'
  | 'secret'
  /** A file or a directory on the node's host. */
  | 'path'
  /** An address of the node's own host, which is wrong on any other. */
  | 'ownAddress'
  /** The address of another service. It may hold a key. */
  | 'endpoint'
  /** evha writes each member's own value. */
  | 'evha'

/**
 * `mayDiffer`: it can be changed member by member. `together`: it is the pace of the chain, which all members change at
 * once. `mustAgree`: a member with another value would not continue the same chain. Absent: none of these.
 */
export type AmongMembers = 'mayDiffer' | 'together' | 'mustAgree'

export interface Setting {
  readonly type: SettingType
  readonly is: SettingKind
  readonly members?: AmongMembers
  /** The node's default, for a setting that evha compares; '' when it is not given. */
  readonly absent?: string
  /** A rehearsal has its own value of this plain setting. It takes no setting of another kind from production. */
  readonly staging?: 'own'
  /** This path is a directory, relative to the home. Any other is a file with a secret, relative to the working directory. */
  readonly isInHome?: true
  /** A node runs without this endpoint. Every member must reach any other. */
  readonly isOptional?: true
}

const table: Readonly<Record<string, Setting>> = {
  clear_cache: { type: 'switch', is: 'plain' },
  db_path: { type: 'text', is: 'path', isInHome: true },
  db_compactors: { type: 'signed', is: 'plain', members: 'mayDiffer', absent: '4' },
  db_value_threshold: { type: 'signed', is: 'plain', members: 'mayDiffer', absent: '1048576' },
  db_badger_options: { type: 'text', is: 'plain', members: 'mayDiffer' },

  'raft.enable': { type: 'switch', is: 'evha' },
  'raft.node_id': { type: 'text', is: 'evha' },
  'raft.raft_addr': { type: 'text', is: 'evha' },
  'raft.raft_dir': { type: 'text', is: 'evha' },
  'raft.peers': { type: 'text', is: 'evha' },
  'raft.bootstrap': { type: 'switch', is: 'evha' },
  'raft.heartbeat_timeout': { type: 'duration', is: 'evha', members: 'mayDiffer' },
  'raft.election_timeout': { type: 'duration', is: 'evha', members: 'mayDiffer' },
  'raft.leader_lease_timeout': { type: 'duration', is: 'evha', members: 'mayDiffer' },
  'raft.send_timeout': { type: 'duration', is: 'evha', members: 'mayDiffer' },
  'raft.snap_count': { type: 'whole', is: 'evha', members: 'mayDiffer' },
  'raft.snapshot_threshold': { type: 'whole', is: 'evha', members: 'mayDiffer' },
  'raft.trailing_logs': { type: 'whole', is: 'evha', members: 'mayDiffer' },

  'node.aggregator': { type: 'switch', is: 'plain', staging: 'own' },
  'node.based_sequencer': { type: 'switch', is: 'plain', members: 'mustAgree', absent: 'false' },
  'node.light': { type: 'switch', is: 'plain' },
  'node.promotable': { type: 'switch', is: 'plain' },
  'node.catchup_timeout': { type: 'duration', is: 'plain' },
  'node.block_time': { type: 'duration', is: 'plain', members: 'together', absent: '1s' },
  'node.lazy_mode': { type: 'switch', is: 'plain', members: 'together', absent: 'false' },
  'node.lazy_block_interval': { type: 'duration', is: 'plain', members: 'together', absent: '1m' },
  'node.scrape_interval': { type: 'duration', is: 'plain', members: 'together', absent: '1s' },
  'node.max_pending_headers_and_data': { type: 'whole', is: 'plain', members: 'mayDiffer' },
  'node.readiness_window_seconds': { type: 'whole', is: 'plain' },
  'node.readiness_max_blocks_behind': { type: 'whole', is: 'plain' },

  'da.address': { type: 'text', is: 'endpoint' },
  'da.auth_token': { type: 'text', is: 'secret' },
  'da.namespace': { type: 'text', is: 'plain', members: 'mustAgree', staging: 'own' },
  'da.data_namespace': { type: 'text', is: 'plain', members: 'mustAgree', staging: 'own' },
  'da.forced_inclusion_namespace': { type: 'text', is: 'plain', members: 'mustAgree', staging: 'own' },
  'da.signing_addresses': { type: 'list', is: 'plain', staging: 'own' },
  'da.submit_options': { type: 'text', is: 'plain', staging: 'own' },
  'da.start_height': { type: 'whole', is: 'plain', staging: 'own' },
  'da.block_time': { type: 'duration', is: 'plain' },
  'da.request_timeout': { type: 'duration', is: 'plain' },
  'da.mempool_ttl': { type: 'whole', is: 'plain' },
  'da.max_submit_attempts': { type: 'signed', is: 'plain' },
  'da.batching_strategy': { type: 'text', is: 'plain' },
  'da.batch_size_threshold': { type: 'fraction', is: 'plain' },
  'da.batch_max_delay': { type: 'duration', is: 'plain' },
  'da.batch_min_items': { type: 'whole', is: 'plain' },
  'da.tx_signer.enabled': { type: 'switch', is: 'plain', staging: 'own' },
  'da.tx_signer.grpc_address': { type: 'text', is: 'endpoint' },
  'da.tx_signer.grpc_auth_token': { type: 'text', is: 'secret' },
  'da.tx_signer.grpc_tls': { type: 'switch', is: 'plain', staging: 'own' },
  'da.tx_signer.key_name': { type: 'text', is: 'plain', staging: 'own' },
  'da.tx_signer.keyring_backend': { type: 'text', is: 'plain', staging: 'own' },
  'da.tx_signer.keyring_dir': { type: 'text', is: 'path', isInHome: true },
  'da.tx_signer.passphrase_file': { type: 'text', is: 'path' },

  'p2p.listen_address': { type: 'text', is: 'evha' },
  'p2p.peers': { type: 'text', is: 'evha' },
  'p2p.announce_addresses': { type: 'text', is: 'ownAddress' },
  'p2p.allowed_peers': { type: 'text', is: 'plain', staging: 'own' },
  'p2p.blocked_peers': { type: 'text', is: 'plain', staging: 'own' },
  'p2p.disable_connection_gater': { type: 'switch', is: 'plain', staging: 'own' },

  'rpc.address': { type: 'text', is: 'evha' },
  'rpc.enable_da_visualization': { type: 'switch', is: 'plain' },

  'signer.signer_type': { type: 'text', is: 'plain', staging: 'own' },
  'signer.signer_path': { type: 'text', is: 'evha' },
  'signer.passphrase_file': { type: 'text', is: 'path' },
  'signer.kms.provider': { type: 'text', is: 'plain', staging: 'own' },
  'signer.kms.aws.key_id': { type: 'text', is: 'plain', staging: 'own' },
  'signer.kms.aws.region': { type: 'text', is: 'plain', staging: 'own' },
  'signer.kms.aws.profile': { type: 'text', is: 'plain', staging: 'own' },
  'signer.kms.aws.timeout': { type: 'duration', is: 'plain', staging: 'own' },
  'signer.kms.aws.max_retries': { type: 'signed', is: 'plain', staging: 'own' },
  'signer.kms.gcp.key_name': { type: 'text', is: 'plain', staging: 'own' },
  'signer.kms.gcp.credentials_file': { type: 'text', is: 'path' },
  'signer.kms.gcp.timeout': { type: 'duration', is: 'plain', staging: 'own' },
  'signer.kms.gcp.max_retries': { type: 'signed', is: 'plain', staging: 'own' },

  'pruning.pruning_mode': { type: 'text', is: 'plain', members: 'mayDiffer' },
  'pruning.pruning_keep_recent': { type: 'whole', is: 'plain', members: 'mayDiffer' },
  'pruning.pruning_interval': { type: 'duration', is: 'plain', members: 'mayDiffer' },

  'log.level': { type: 'text', is: 'plain', members: 'mayDiffer' },
  'log.format': { type: 'text', is: 'plain', members: 'mayDiffer', staging: 'own' },
  'log.trace': { type: 'switch', is: 'plain', members: 'mayDiffer' },

  'instrumentation.namespace': { type: 'text', is: 'plain', staging: 'own' },
  'instrumentation.prometheus': { type: 'switch', is: 'plain', members: 'mayDiffer', staging: 'own' },
  'instrumentation.prometheus_listen_addr': { type: 'text', is: 'ownAddress' },
  'instrumentation.max_open_connections': {
    type: 'signed',
    is: 'plain',
    members: 'mayDiffer',
    staging: 'own',
  },
  'instrumentation.pprof': { type: 'switch', is: 'plain', members: 'mayDiffer', staging: 'own' },
  'instrumentation.pprof_listen_addr': { type: 'text', is: 'ownAddress' },
  'instrumentation.tracing': { type: 'switch', is: 'plain', staging: 'own' },
  'instrumentation.tracing_endpoint': { type: 'text', is: 'endpoint', isOptional: true },
  'instrumentation.tracing_service_name': { type: 'text', is: 'plain', staging: 'own' },
  'instrumentation.tracing_sample_rate': { type: 'fraction', is: 'plain', staging: 'own' },
}

/** The settings that evha knows, by dotted key. */
export const settings: ReadonlyMap<string, Setting> = new Map(Object.entries(table))

/** The keys of the settings that `fits` chooses, in the table's order. */
export const keysWhere = (fits: (setting: Setting) => boolean): string[] =>
  [...settings].flatMap(([key, setting]) => (fits(setting) ? key : []))

/** The key of the setting that a flag names, with or without its dashes; '' for a flag of the application. */
export const keyOfFlag = (flag: string): string => /^-{0,2}(?:evnode|rollkit)\.(.+)/.exec(flag)?.[1] ?? ''

export const isSecretFile = ({ is, isInHome }: Partial<Setting> = {}): boolean => is === 'path' && !isInHome

export const isNeededEndpoint = ({ is, isOptional }: Partial<Setting> = {}): boolean =>
  is === 'endpoint' && !isOptional

/** A setting that evha does not know may be a secret too. */
export const mayBeSecret = (key: string): boolean => (settings.get(key)?.is ?? 'secret') === 'secret'

/** What a runbook may say of a setting that the table lacks. */
export type Described = Readonly<Record<string, Exclude<SettingKind, 'evha'>>>

/** The keys that the runbook gives this kind. The table wins, because a later evha may know such a setting. */
export const describedAs = (kind: SettingKind, described: Described = {}): string[] =>
  Object.keys(described).filter((key) => described[key] === kind && !settings.has(key))
