import { blocked } from '../../base/errors.ts'
import type { ConfigChanges, FlagValues } from '../config/config.ts'
import { type Move, movedAddress, namesOwnAddress } from '../config/listeners.ts'
import { settings as known } from '../config/settings.ts'
import { type ExecutionPlaces, executionFlags } from '../execution.ts'
import { execQuote } from './exec-start.ts'
import { type Unit, unitEntries, unitList, unitValue } from './file.ts'
import { flagOverrides, type NodeCommand, type NodeFlag, nodeCommand, writtenWords } from './node-command.ts'

/** This node's own values for the unit that it shares with the sequencer. */
export interface RaftUnitInput {
  /** Absolute. */
  readonly home: string
  /** Absolute; without it the sequencer's. */
  readonly binary?: string
  /** Absolute; without it the sequencer's. */
  readonly passphraseFile?: string
  /** Listeners in flags (kv-endpoint, metrics) move from the sequencer's address to this node's. */
  readonly address?: Move
  /** This node's own; without it the sequencer's. */
  readonly user?: string
  /** This node's own execution client, if its place differs from the sequencer's. */
  readonly execution?: ExecutionPlaces
  /** Its future settings in evnode.yaml: a flag that cannot be removed from the command line is repeated with them. */
  readonly settings?: ConfigChanges
  /** Keys of DA for which this node has its own value in evnode.yaml. */
  readonly ownDa?: readonly string[]
}

export interface RaftUnit {
  readonly text: string
  /** Values of removed flags, which now belong in evnode.yaml. */
  readonly moved: FlagValues
  /**
   * Keys of DA that remain flags because variables set them: their values may be secret and must not go into another
   * file.
   */
  readonly stays: readonly string[]
}

/** Keys that evha manages in evnode.yaml, which a flag would override (node.md: Precedence). */
const isManagedKey = (key: string) => known.get(key)?.is === 'evha' || /^(raft|da)\./.test(key)

/** A stopping node needs up to 28 s (node.md: Stop). */
const stopSecondsMin = 40

/** Settings that decide how a member is restarted; all others stay as they are. */
const replaced: Readonly<Record<string, readonly string[]>> = {
  Unit: ['StartLimitIntervalSec', 'StartLimitInterval', 'StartLimitBurst'],
  Service: [
    'ExecStart',
    'Restart',
    'RestartSec',
    'RestartSteps',
    'RestartMaxDelaySec',
    'RestartPreventExitStatus',
    'RuntimeMaxSec',
    'SuccessExitStatus',
    'StartLimitInterval',
    'StartLimitBurst',
    'TimeoutStopSec',
  ],
}

/**
 * The unit of a cluster member, from the sequencer's with its drop-ins merged. A leader that loses its leadership exits
 * 1 by design, and a follower exits 0 after a signal (node.md: Lost leadership); systemd must restart both without a
 * limit. Throws EvhaError (blocked).
 */
export function raftUnit(source: Unit, input: RaftUnitInput): RaftUnit {
  const command = nodeCommand(source)
  const staying = command.flags.filter((flag) => staysFlag(flag, input)).map(({ key }) => key ?? '')
  const moved = Object.fromEntries(
    Object.entries(flagOverrides(command)).filter(([key]) => isManagedKey(key) && !staying.includes(key)),
  )
  const kept = [
    withoutReplaced(source.text),
    ...source.dropIns.map(({ name, text }) => `# From the drop-in ${name}.\n${withoutReplaced(text)}`),
  ].map((text) => withHome(text, command.home, input.home))
  const own = [
    '# Set by evha: a member is started again without end.',
    // Without a target the unit cannot be enabled, and no reboot would start the member.
    ...(['WantedBy', 'RequiredBy'].some((key) => unitList(source, 'Install', key).length > 0)
      ? []
      : ['[Install]', 'WantedBy=multi-user.target']),
    '[Unit]',
    'StartLimitIntervalSec=0',
    '[Service]',
    ...(input.user === undefined || input.user === unitValue(source, 'Service', 'User')
      ? []
      : [`User=${input.user}`]),
    `ExecStart=${execLine(command, input)}`,
    'Restart=always',
    'RestartSec=1s',
    `TimeoutStopSec=${stopSeconds(source)}`,
  ]
  return {
    text: `${[...kept.map((text) => text.trimEnd()), own.join('\n')].join('\n\n')}\n`,
    moved,
    stays: staying,
  }
}

/** Settings that let the node use its home; they change with the home's place. */
const followHome = /^(WorkingDirectory|ReadWrite(Paths|Directories)|RequiresMountsFor)$/

function withHome(text: string, from: string | undefined, to: string): string {
  if (from === undefined || from === to || !from.startsWith('/')) return text
  return unitEntries(text)
    .flatMap(({ key, value, lines }) =>
      followHome.test(key)
        ? `${key}=${value
            .split(' ')
            .map((word) => movedPath(word, from, to))
            .join(' ')}`
        : lines,
    )
    .join('\n')
}

function movedPath(word: string, from: string, to: string): string {
  const [, sign = '', path = ''] = /^([-+]*)(.*)$/.exec(word) ?? []
  return path === from || path.startsWith(`${from}/`) ? `${sign}${to}${path.slice(from.length)}` : word
}

/** A unit's text without the settings that evha writes itself. */
export function withoutReplaced(text: string): string {
  return unitEntries(text)
    .filter(({ section, key }) => replaced[section]?.includes(key) !== true)
    .flatMap(({ lines }) => lines)
    .join('\n')
}

const isManaged = ({ key }: NodeFlag) => key !== undefined && isManagedKey(key)
/** The same value on every node, so it can come from the same environment file. */
const staysFlag = ({ hasVariable, key = '' }: NodeFlag, { ownDa = [] }: RaftUnitInput) =>
  hasVariable && key.startsWith('da.') && !ownDa.includes(key)

function execLine(command: NodeCommand, input: RaftUnitInput): string {
  const { exec, verb } = command
  const own = executionFlags(input.execution ?? {})
  const isOurs = (flag: NodeFlag) =>
    flag.name === 'home' || own[flag.name] !== undefined || (isManaged(flag) && !staysFlag(flag, input))
  const kept = command.flags.filter((flag) => flag.isSplit || !isOurs(flag))
  // A flag that shares a variable with others is repeated, because the last value of a repeated flag counts.
  const overruled = command.flags
    .filter(({ isSplit }) => isSplit)
    .flatMap((flag) => (isOurs(flag) ? settingWords(flag, input) : (ownWords(flag, input) ?? [])))
  // With `-` systemd would take exit 1 for success and not restart the node.
  const prefixes = exec.prefixes.replaceAll('-', '')
  const program = input.binary === undefined ? exec.words[0].raw : execQuote(input.binary)
  return [
    `${prefixes}${program}`,
    ...(exec.displayed === undefined ? [] : [exec.displayed.raw]),
    verb,
    '--home',
    execQuote(input.home),
    ...writtenWords(kept, (flag) => ownWords(flag, input)),
    ...overruled,
    ...Object.entries(own).flatMap(([name, value]) => [`--${name}`, execQuote(value)]),
  ].join(' ')
}

/** A managed flag with this node's value. A flag without one here belongs to the execution client and follows later. */
function settingWords(
  { name, key, secret, words }: NodeFlag,
  { home, settings }: RaftUnitInput,
): readonly string[] {
  if (name === 'home') return ['--home', execQuote(home)]
  // Everybody can read a unit, so it cannot overrule a secret.
  if (secret !== undefined && key !== undefined)
    throw blocked(
      `--${name} shares ${words[0]?.raw} with other flags, so a node cannot have its own value in evnode.yaml`,
      "take da.tokenFile out of the runbook, and write each host's token into its own copy of the unit's environment file",
    )
  const value = settings?.[key ?? '']
  return value === undefined ? [] : [execQuote(`--${name}=${String(value)}`)]
}

/** This node's own value for a flag that it shares with the sequencer; undefined when it has none. */
function ownWords(flag: NodeFlag, { passphraseFile, address }: RaftUnitInput): readonly string[] | undefined {
  if (flag.key === 'signer.passphrase_file' && passphraseFile !== undefined) {
    return ['--evnode.signer.passphrase_file', execQuote(passphraseFile)]
  }
  if (address === undefined || !namesOwnAddress(flag.name, address)) return undefined
  const moved = movedAddress(flag.name, flag.value, address)
  if (moved === flag.value) return undefined
  return moved === '' ? [`--${flag.name}=`] : [`--${flag.name}`, execQuote(moved)]
}

function stopSeconds(source: Unit): string {
  const written = unitValue(source, 'Service', 'TimeoutStopSec') ?? unitValue(source, 'Service', 'TimeoutSec')
  const seconds = written === undefined ? 0 : spanSeconds(written)
  return written !== undefined && seconds >= stopSecondsMin ? written : `${stopSecondsMin}s`
}

const spanUnits: Readonly<Record<string, number>> = {
  '': 1,
  ms: 0.001,
  s: 1,
  sec: 1,
  second: 1,
  seconds: 1,
  m: 60,
  min: 60,
  minute: 60,
  minutes: 60,
  h: 3600,
  hr: 3600,
  hour: 3600,
  hours: 3600,
}

/** Seconds of a systemd time span; 0 when it cannot be read, Infinity for no limit. */
function spanSeconds(text: string): number {
  // Zero means no limit here.
  if (text === 'infinity' || text === '0') return Number.POSITIVE_INFINITY
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)\s*([a-z]*)/g)]
  return (
    parts.reduce((sum, [, amount, unit = '']) => sum + Number(amount) * (spanUnits[unit] ?? Number.NaN), 0) ||
    0
  )
}
