import { portOf } from '../config/listeners.ts'
import { settings } from '../config/settings.ts'
import { type ExecutionPlaces, executionFlags } from '../execution.ts'
import { daStartEnvironment, daStartFlag, daStartWord } from './da-start.ts'
import { execQuote } from './exec-start.ts'
import { type Unit, unitEntries } from './file.ts'
import { type NodeFlag, nodeCommand, writtenWords } from './node-command.ts'
import { withoutPermit } from './permit.ts'
import { withoutReplaced } from './raft.ts'

/** The own settings of a plain full node beside a future member; the rest comes from the sequencer's unit. */
export interface FullNodeInput {
  /** Absolute; never the member's. */
  readonly home: string
  /** Absolute. */
  readonly binary: string
  /** A multiaddress. */
  readonly p2pListen: string
  /** Multiaddresses, the live sequencer's first. */
  readonly p2pPeers: readonly string[]
  /** host:port. */
  readonly rpcAddress: string
  /** Absolute; without this file the unit cannot start. */
  readonly permit: string
  readonly execution?: ExecutionPlaces
  /** The live unit is a member's, whose evnode.yaml enables Raft. */
  readonly besideRaft?: boolean
  /** The DA height from which it reads, in place of the member's. */
  readonly daStart?: number
  /** Its store was rolled back, so it must forget which blocks it has seen. */
  readonly isRolledBack?: boolean
  /** It only brings an execution client to the head, and its store is thrown away. */
  readonly isWarmUp?: boolean
}

/**
 * Once in each DA block time a second thread tells the client what is final, with a head that may be old. A client that
 * unwinds then loses or refuses a good block (node.md: ev-reth). With this time that thread stays idle.
 */
const withoutFinality = { 'evnode.da.block_time': '480h' }

/** Parts of the sequencer's command line that a full node must not have: it signs nothing, and needs its own ports. */
const dropped =
  /^(raft\..+|signer\..+|instrumentation\..+|db_path|clear_cache|node\.(aggregator|promotable|based_sequencer|catchup_timeout|light))$/
const droppedFlags = ['home', 'kv-endpoint', 'force-inclusion-server', 'solo-sequencer']

/** Commands besides the node itself, which may use the sequencer's own places, and settings that enable a unit. */
const others = /^Exec(Condition|StartPre|StartPost|Stop|StopPost|Reload)$/

/**
 * The unit of a plain full node that follows the live sequencer, made from that one's unit with its drop-ins merged. It
 * has no aggregator, no Raft and no key. Only evha starts it, and it is never enabled. Its settings are flags, which
 * override evnode.yaml, so that the file can be the sequencer's own. Throws EvhaError (blocked).
 */
export function fullNodeUnit(source: Unit, input: FullNodeInput): string {
  const kept = [source.text, ...source.dropIns.map(({ text }) => text)].map((text) =>
    withoutOthers(withoutPermit(text)),
  )
  const own = [
    '# Written by evha: a plain full node, so that the execution client of this host stands near the head. It signs nothing.',
    '[Unit]',
    `AssertPathExists=${input.permit.replaceAll('%', '%%')}`,
    'StartLimitIntervalSec=0',
    '[Service]',
    `ExecStart=${fullNodeCommand(source, input)}`,
    'Restart=always',
    'RestartSec=2s',
    'TimeoutStopSec=20s',
  ]
  return `${[...kept.map((text) => text.trimEnd()), own.join('\n')].filter(Boolean).join('\n\n')}\n`
}

/**
 * A drop-in with which a member's own unit runs as a full node on its own store. No start of it can sign, so it needs no permit.
 * `daStartDir` has the member's DA start height.
 */
export const followDropIn = (
  member: Unit,
  input: Omit<FullNodeInput, 'permit'>,
  daStartDir: string,
): string =>
  [
    '# Written by evha. The node runs as a full node, to fetch the blocks that its store lacks.',
    '[Unit]',
    'AssertPathExists=',
    '[Service]',
    'ExecStartPre=',
    'ExecStart=',
    `ExecStart=${fullNodeCommand(member, input)}${input.daStart === undefined ? daStartWord : ''}`,
    ...daStartEnvironment(daStartDir),
    '',
  ].join('\n')

function fullNodeCommand(source: Unit, input: Omit<FullNodeInput, 'permit'>): string {
  const { exec, verb, flags } = nodeCommand(source)
  const replaced = { ...executionFlags(input.execution ?? {}), ...(input.isWarmUp ? withoutFinality : {}) }
  const words = [
    `${exec.prefixes.replaceAll('-', '').replaceAll('@', '')}${execQuote(input.binary)}`,
    verb,
    '--home',
    execQuote(input.home),
    ...writtenWords(flags.filter((flag) => flag.isSplit || isKept(flag, replaced))),
    ...(flags.some(({ name, isSplit }) => isSplit && name === 'home')
      ? ['--home', execQuote(input.home)]
      : []),
    ...Object.entries({ ...replaced, ...ownFlags(input) }).map(([name, value]) =>
      execQuote(`--${name}=${value}`),
    ),
    ...(input.daStart === undefined ? [] : [`${daStartFlag}=${input.daStart}`]),
    ...(input.isRolledBack === true ? ['--evnode.clear_cache=true'] : []),
  ]
  return words.join(' ')
}

/** The word by which a container's launcher knows a start that is no member's. `followDropIn` writes it too. */
export const withoutRaftWord = '--evnode.raft.enable=false'

const ownFlags = ({
  p2pListen,
  p2pPeers,
  rpcAddress,
  besideRaft = false,
}: Omit<FullNodeInput, 'permit'>): Readonly<Record<string, string>> => ({
  'evnode.node.aggregator': 'false',
  // Only a node that makes blocks may have a catch-up timeout; a member's configuration has none. Flags of a promotable
  // node and of a based sequencer are omitted, because the node accepts only one of a group (pkg/config/config.go);
  // check refuses a sequencer that uses one of them.
  ...(besideRaft ? { 'evnode.raft.enable': 'false' } : { 'evnode.node.catchup_timeout': '0s' }),
  'evnode.instrumentation.prometheus': 'false',
  'evnode.instrumentation.pprof': 'false',
  'evnode.db_path': 'data',
  'evnode.p2p.listen_address': p2pListen,
  'evnode.p2p.peers': p2pPeers.join(','),
  'evnode.rpc.address': rpcAddress,
})

function isKept({ name, key = '', value }: NodeFlag, replaced: Readonly<Record<string, string>>): boolean {
  const { is } = settings.get(key) ?? {}
  const isSequencers =
    is === 'evha' || (is === 'ownAddress' && portOf(value) !== undefined) || dropped.test(key)
  return !isSequencers && !droppedFlags.includes(name) && replaced[name] === undefined
}

function withoutOthers(text: string): string {
  return unitEntries(withoutReplaced(text))
    .filter(({ section, key }) => section !== 'Install' && !(section === 'Service' && others.test(key)))
    .flatMap(({ lines }) => lines)
    .join('\n')
}
