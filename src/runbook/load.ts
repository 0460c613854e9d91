import { hash } from 'node:crypto'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { usage } from '../base/errors.ts'
import { type AnyHookName, allHookNames } from '../base/names.ts'
import { quorumOf } from '../base/quorum.ts'
import { checkConsistency, countOfNodes } from './check-together.ts'
import { defaults, runbookLimits } from './defaults.ts'
import { fileStart, fileText } from './file-text.ts'
import type { NodeSpec } from './node-spec.ts'
import { problemsOf } from './problems.ts'
import {
  clusterSchema,
  runbookSchema,
  type WrittenCluster,
  type WrittenNode,
  type WrittenRunbook,
} from './schema.ts'
import { example, parseSource } from './source-text.ts'
import type { SshLogin } from './ssh-login.ts'
import { type Traffic, trafficOf } from './traffic.ts'

export interface RaftTiming {
  readonly heartbeatMs: number
  readonly electionMs: number
  readonly leaseMs: number
  readonly sendMs: number
}

/** A checked runbook with all defaults filled in. */
export interface LoadedRunbook {
  readonly path: string
  readonly text: string
  /** sha256 of the text, hex. */
  readonly digest: string
  readonly chain: string
  /** In runbook order. */
  readonly nodes: readonly NodeSpec[]
  /** The live single sequencer; for a new chain, the node that makes its key and genesis. */
  readonly source: NodeSpec
  /** All nodes except the source. */
  readonly peers: readonly NodeSpec[]
  /** floor(n/2) + 1. */
  readonly quorum: number
  readonly raft: {
    readonly port: number
    readonly dir: string
    readonly timing: 'auto' | RaftTiming
    /** Who accepts that the cluster makes fewer blocks than the sequencer. */
    readonly waiveSlowerBlocks?: string
  }
  readonly p2p: { readonly port?: number; readonly fullNodes: readonly string[] }
  readonly traffic: Traffic
  /** The settings of a new chain; null when a live sequencer has them. */
  readonly newChain: (NonNullable<WrittenRunbook['newChain']> & { readonly blockTimeMs: number }) | null
  readonly da: {
    /** For a new chain and a rehearsal; a live chain has its own. */
    readonly address?: string
    readonly namespace?: string
    /** Who accepts the downtime that forced inclusion brings to a cluster. */
    readonly waiveForcedInclusion?: string
  }
  readonly copy: {
    readonly binary: boolean
    /** evha may copy the passphrase to a host that lacks it. */
    readonly passphrase?: boolean
    /** The limit for data from the source while the chain runs. */
    readonly bandwidthKiBps?: number
    /** The way of the data: from host to host, through the workstation, or chosen by its size. */
    readonly via: 'auto' | 'direct' | 'relay'
  }
  readonly window: {
    readonly budgetSeconds: number
    readonly soakSeconds: number
    /** This long after the last heartbeat the hosts go back by themselves. */
    readonly deadManSeconds: number
  }
  readonly hooks: Hooks
  readonly staging: boolean
  /** Digest of the rehearsal for this migration, or its first digits. */
  readonly rehearsal?: string
}

/** The operator's own programs on the workstation, by the point at which they run. */
export interface Hooks {
  /** How long each may take before it is killed. */
  readonly timeoutSeconds: number
  /** Program, absolute, and its arguments. */
  readonly commands: Readonly<Partial<Record<AnyHookName, readonly [string, ...string[]]>>>
}

/** Reads a runbook file. Throws EvhaError 'usage', one sentence with file and line, when anything is wrong. */
export function loadRunbook(path: string): LoadedRunbook {
  let bytes: Buffer
  try {
    // Enough for the parser to refuse a text that is too long, also in UTF-16.
    bytes = fileStart(path, 2 * (runbookLimits.textBytesMax + 1))
  } catch (cause) {
    throw usage(
      `the runbook ${path} cannot be read: ${reasonOf(cause)}`,
      'give the path of a runbook; `evha init --example` writes one to start from',
    )
  }
  return runbookFromText(fileText(bytes), path)
}

/** A process reads the runbook of its run, and the hosts' copies of it, several times. */
const loadedMax = 8
const loaded = new Map<string, LoadedRunbook>()

/** The same for a text in memory; `path` only appears in messages. */
export function runbookFromText(text: string, path: string): LoadedRunbook {
  const known = loaded.get(text) ?? loadedFrom(text, path)
  if (loaded.size >= loadedMax) loaded.clear()
  loaded.set(text, known)
  return { ...known, path }
}

function loadedFrom(text: string, path: string): LoadedRunbook {
  const source = parseSource(text, path)
  const read = runbookSchema.safeParse(source.value, { reportInput: true })
  const cluster = read.success ? read : clusterSchema.safeParse(source.value)
  const [first, ...rest] = [
    ...source.problems,
    ...problemsOf(read.success ? [] : read.error.issues, source),
    ...(cluster.success ? checkConsistency(cluster.data, nodesOf(cluster.data)) : countOfNodes(source.value)),
  ]
  if (first !== undefined) throw source.refuse([first, ...rest])
  if (!read.success) throw usage(`${path}: ${read.error.message}`, example)
  const resolved = resolve(read.data, text, path)
  return { ...resolved, ...roles(resolved.nodes, read.data.source ?? resolved.nodes[0]?.name ?? '') }
}

type Resolved = Omit<LoadedRunbook, 'source' | 'peers' | 'quorum'>

function resolve(written: WrittenRunbook, text: string, path: string): Resolved {
  const raft = { ...defaults.raft, ...written.raft }
  const p2p = { fullNodes: [], ...written.p2p }
  return {
    path,
    text,
    digest: hash('sha256', text),
    chain: written.chain,
    nodes: nodesOf(written),
    raft,
    p2p,
    traffic: trafficOf(written, (host) => resolveNode(written, host)),
    newChain: written.newChain === undefined ? null : { ...defaults.newChain, ...written.newChain },
    da: { ...written.da },
    copy: { ...defaults.copy, ...written.copy },
    window: { ...defaults.window, ...written.window },
    hooks: hooksOf(written.hooks),
    staging: written.staging ?? defaults.staging,
    ...(written.rehearsal === undefined ? {} : { rehearsal: written.rehearsal }),
  }
}

const nodesOf = (written: WrittenCluster): NodeSpec[] =>
  written.nodes.map((node) => resolveNode(written, node))

function resolveNode(written: WrittenCluster, node: WrittenNode): NodeSpec {
  const raft = { ...defaults.raft, ...written.raft }
  const common = { home: defaults.home, unit: defaults.unit, rpc: defaults.rpc, ...written.node, ...node }
  const p2pPort = node.p2pPort ?? written.p2p?.port
  const da = { ...written.node?.da, ...node.da }
  const passphraseFile =
    common.passphraseFile ??
    (written.newChain === undefined || written.newChain.kms !== undefined
      ? undefined
      : defaults.passphraseFile)
  return {
    name: node.name,
    ssh: withHome(node.ssh),
    address: node.address,
    // checkTogether refuses missing ones before the result is used.
    binary: common.binary ?? '',
    home: common.home,
    unit: common.unit,
    ...(common.user === undefined ? {} : { user: common.user }),
    ...(common.runs === undefined ? {} : { runs: common.runs }),
    db: common.db ?? '',
    ...(passphraseFile === undefined ? {} : { passphraseFile }),
    rpc: common.rpc,
    raftDir: raft.dir.startsWith('/') ? raft.dir : `${common.home}/${raft.dir}`,
    raftPort: node.raftPort ?? raft.port,
    ...(p2pPort === undefined ? {} : { p2pPort }),
    paths: { ...defaults.paths, ...written.paths, ...written.node?.paths, ...node.paths },
    ...executionOf(written, node),
    ...(Object.keys(da).length === 0 ? {} : { da }),
    ...(written.settings === undefined ? {} : { settings: written.settings }),
    ...(common.remedies === false ? { remedies: false } : {}),
  }
}

function executionOf(written: WrittenCluster, node: WrittenNode): Pick<NodeSpec, 'execution'> {
  const execution = { ...written.execution, ...written.node?.execution, ...node.execution }
  return Object.keys(execution).length === 0 ? {} : { execution }
}

/** `~/` is the home directory of the operator who types the command. */
function withHome(ssh: SshLogin): SshLogin {
  const { identityFile, knownHostsFile } = ssh
  return {
    ...ssh,
    ...(identityFile === undefined ? {} : { identityFile: expanded(identityFile) }),
    ...(knownHostsFile === undefined ? {} : { knownHostsFile: expanded(knownHostsFile) }),
  }
}

const expanded = (path: string): string => (path.startsWith('~/') ? join(homedir(), path.slice(2)) : path)

function hooksOf(written: WrittenRunbook['hooks']): Hooks {
  const commands = allHookNames.flatMap((name) => {
    const [program, ...words] = written?.[name] ?? []
    return program === undefined ? [] : [[name, [expanded(program), ...words]] as const]
  })
  return {
    timeoutSeconds: written?.timeoutSeconds ?? defaults.hooks.timeoutSeconds,
    commands: Object.fromEntries(commands),
  }
}

function roles(nodes: readonly NodeSpec[], name: string): Pick<LoadedRunbook, 'source' | 'peers' | 'quorum'> {
  const source = nodes.find((node) => node.name === name)
  if (source === undefined) throw usage(`source ${name} is not a node of the runbook`, 'name a node')
  return {
    source,
    peers: nodes.filter((node) => node !== source),
    quorum: quorumOf(nodes.length),
  }
}

function reasonOf(cause: unknown): string {
  const code = (cause as NodeJS.ErrnoException).code
  if (code === 'ENOENT') return 'there is no such file'
  if (code === 'EISDIR') return 'it is a directory'
  if (code === 'EACCES') return 'permission denied'
  return cause instanceof Error ? cause.message : String(cause)
}
