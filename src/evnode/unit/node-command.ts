import { resolve } from 'node:path'
import { EvhaError } from '../../base/errors.ts'
import { Secret } from '../../base/secret.ts'
import type { FlagValues } from '../config/config.ts'
import { settings } from '../config/settings.ts'
import { type ExecStart, type ExecWord, parseExecLine } from './exec-start.ts'
import { type Unit, unitList, unitValue } from './file.ts'
import {
  type GivenWord,
  givenWords,
  hasUnknownSpecifier,
  needsVariables,
  type Surroundings,
} from './surroundings.ts'

/** A flag of the node's command line. */
export interface NodeFlag {
  /** Without dashes; `rollkit.` becomes `evnode.` (node.md: Precedence). */
  readonly name: string
  /** The key in evnode.yaml that it overrides; undefined for flags of the application. */
  readonly key: string | undefined
  /** `true` for a switch without a value; '' for a secret. */
  readonly value: string
  /** The value of a flag that holds a secret. */
  readonly secret?: Secret
  /** As written. */
  readonly words: readonly ExecWord[]
  /** A variable is in it, or it is in a variable. */
  readonly hasVariable: boolean
  /** It shares a variable with others (`$OPTIONS`), so the unit alone cannot drop it. */
  readonly isSplit: boolean
}

/** The node's start from ExecStart. Variables stay as written unless the unit's environment was read. */
export interface NodeCommand {
  readonly exec: ExecStart
  readonly binary: string
  /** The arguments of the process, with a NUL between them; one may be a token. */
  readonly given: Secret
  /** The binary and every argument; variables stay as written. */
  readonly argv: readonly [string, ...string[]]
  /** `start`, or one of its aliases. */
  readonly verb: string
  readonly flags: readonly NodeFlag[]
  /** Absolute, or as written; undefined when the flag is absent. */
  readonly home: string | undefined
  /** False when the values of flags contain variables. */
  readonly isFilled: boolean
}

const startVerbs = ['start', 'run', 'node']
/** Flags of the applications: those with a secret, and those that never take the next word as their value. */
const secretFlags = ['evm.jwt-secret']
const switches = ['solo-sequencer', 'help']
const shells = [
  'sh',
  'bash',
  'dash',
  'zsh',
  'ksh',
  'busybox',
  'env',
  'sudo',
  'su',
  'runuser',
  'setpriv',
  'nohup',
  'setsid',
  'nice',
  'taskset',
  'numactl',
  'python3',
  'perl',
]
const containers = [
  'docker',
  'podman',
  'nerdctl',
  'ctr',
  'runc',
  'crun',
  'systemd-nspawn',
  'machinectl',
  'kubectl',
  'snap',
  'flatpak',
]

/** The node's start in a unit. Throws EvhaError (blocked) unless ExecStart is one command that runs the node itself. */
export function nodeCommand(unit: Unit): NodeCommand {
  return commandOf(execStart(unit), unit.surroundings)
}

/** Whether a unit is unclear without its environment: its command line has variables, or starts at HOME. */
export const needsEnvironment = (unit: Unit): boolean =>
  unitList(unit, 'Service', 'ExecStart').some((line) => line.includes('$')) ||
  unitValue(unit, 'Service', 'WorkingDirectory') === '~'

function execStart(unit: Unit): ExecStart {
  const lines = unitList(unit, 'Service', 'ExecStart')
  const [line] = lines
  if (line === undefined) throw blocked('the unit has no ExecStart=')
  if (lines.length > 1) throw blocked(`the unit has ${lines.length} ExecStart= lines`)
  return parseExecLine(line)
}

function commandOf(exec: ExecStart, around: Surroundings): NodeCommand {
  const [program, ...rest] = exec.words
  // systemd fills no variables into the program's own path.
  const [{ text: binary } = { text: '' }] = givenWords([program], { specifiers: around.specifiers })
  const base = binary.split('/').at(-1) ?? ''
  if (containers.includes(base)) throw blocked(`ExecStart= runs a container (${base})`)
  if (shells.includes(base) || /\.(sh|bash|py|pl)$/.test(base)) {
    throw blocked(`ExecStart= runs a wrapper (${base}), not the node`)
  }
  const unknown = exec.words.find(hasUnknownSpecifier) ?? (needsVariables([program]) ? program : undefined)
  if (unknown !== undefined) {
    throw blocked(`ExecStart= has ${unknown.raw}, and evha cannot tell what systemd puts in its place`)
  }
  const args = givenWords(rest, around)
  // The meaning of such a word is unknown: it may hold flags, but is not the verb.
  const isOpen = ({ from }: GivenWord) => around.variables === undefined && /^\$[^{]/.test(from.value)
  const { flags, verbs: found } = flagsOf(args)
  const verbs = found.filter((word) => !isOpen(word))
  const [verb] = verbs
  if (verb === undefined || verbs.length > 1 || !startVerbs.includes(verb.text)) {
    throw blocked(
      `ExecStart= does not start a node: expected one of ${startVerbs.join(', ')}, found ${verbs.map(({ from }) => from.raw).join(' ') || 'nothing'}`,
    )
  }
  if (verb.isSplit) throw blocked(`ExecStart= has its ${verb.text} in ${verb.from.raw}`)
  return {
    exec,
    binary,
    given: new Secret(args.map(({ text }) => text).join('\0')),
    argv: [binary, ...givenWords(rest, { specifiers: around.specifiers }).map(({ text }) => text)],
    verb: verb.text,
    flags,
    home: flags.findLast((flag) => flag.name === 'home')?.value,
    isFilled: around.variables !== undefined || !needsVariables(rest),
  }
}

function flagsOf(words: readonly GivenWord[]): {
  flags: readonly NodeFlag[]
  verbs: readonly GivenWord[]
} {
  const flags: NodeFlag[] = []
  const verbs: GivenWord[] = []
  for (let at = 0; at < words.length; at += 1) {
    const word = words[at]
    if (word === undefined) break
    if (!word.text.startsWith('-')) {
      verbs.push(word)
      continue
    }
    const [, written = '', value] = /^--?([^=]+)(?:=([\s\S]*))?$/.exec(word.text) ?? []
    const name = written.replace(/^rollkit\./, 'evnode.')
    const next = words[at + 1]
    const takesNext = value === undefined && next !== undefined && takesWord(name, next.text)
    if (takesNext) at += 1
    flags.push(flagOf(name, value ?? (takesNext ? next.text : 'true'), takesNext ? [word, next] : [word]))
  }
  return { flags, verbs }
}

const keyOf = (flag: string) => (flag.startsWith('evnode.') ? flag.slice('evnode.'.length) : undefined)

/** A setting with a value takes any next word, even one with a dash. For other flags evha has to judge by that word. */
function takesWord(flag: string, next: string): boolean {
  const type = settings.get(keyOf(flag) ?? '')?.type
  return type === undefined ? !switches.includes(flag) && !next.startsWith('-') : type !== 'switch'
}

function flagOf(name: string, value: string, given: readonly GivenWord[]): NodeFlag {
  const key = keyOf(name)
  const isSecret = secretFlags.includes(name) || settings.get(key ?? '')?.is === 'secret'
  return {
    name,
    key,
    ...(isSecret ? { value: '', secret: new Secret(value) } : { value }),
    words: given.map(({ from }) => from),
    hasVariable: needsVariables(given.map(({ from }) => from)),
    isSplit: given.some(({ isSplit }) => isSplit),
  }
}

/**
 * The words of the unit for these flags, each only once, although one variable may hold several flags. `instead`
 * replaces the words of a flag that has its own.
 */
export function writtenWords(
  flags: readonly NodeFlag[],
  instead: (flag: NodeFlag) => readonly string[] | undefined = () => undefined,
): readonly string[] {
  const words = flags.flatMap((flag): readonly (ExecWord | string)[] => {
    const own = flag.isSplit ? undefined : instead(flag)
    return own ?? flag.words
  })
  // Each word of the unit is one object, because two texts may be equal.
  return words
    .filter((word, at) => typeof word === 'string' || words.indexOf(word) === at)
    .map((word) => (typeof word === 'string' ? word : word.raw))
}

/** Whether a process has the arguments of this start; an interpreter may come before the program's own words. */
export function isStartedAs({ given }: NodeCommand, argv: readonly string[]): boolean {
  const words = given.reveal().toString('utf8')
  return argv.slice(-words.split('\0').length).join('\0') === words
}

/**
 * The home of the node that a process with this argv runs: absolute, '' when no flag names one, null when it is no
 * node. A relative home starts at `workingDirectory`.
 */
export function homeOfStart(argv: readonly string[], workingDirectory: string): string | null {
  const words = argv.slice(1)
  if (!words.some((word) => startVerbs.includes(word))) return null
  const at = words.findLastIndex((word) => /^--?home(=|$)/.test(word))
  const written = words[at]
  if (written === undefined) return ''
  const home = written.includes('=') ? written.slice(written.indexOf('=') + 1) : (words[at + 1] ?? '')
  return resolve(workingDirectory, home)
}

/** ev-node's own programs, which need no flag with the default home and a KMS. */
const ownPrograms = /(^|\/)(testapp|evm|evm-single)$/

/**
 * True for words that start a node: one of its verbs, and a flag that only a node has, its home, or one of ev-node's
 * own programs.
 */
export function isNodeStart(argv: readonly string[]): boolean {
  const words = argv.slice(1)
  const hasVerb = words.some((word) => startVerbs.includes(word))
  // An interpreter comes before the path of a script.
  const [program = '', verb = ''] = argv[1]?.includes('/') ? words : argv
  if (ownPrograms.test(program) && startVerbs.includes(verb)) return true
  return hasVerb && words.some((word) => /^--?(evnode\.|rollkit\.|home(=|$))/.test(word))
}

/**
 * The passphrase file in the command line; '' when it names none. The file cannot be named anywhere else
 * (node.md: Signer file).
 */
export function passphraseFileIn(command: NodeCommand): string {
  return command.flags.findLast(({ key }) => key === 'signer.passphrase_file')?.value ?? ''
}

/** Values of the command line by yaml key; they override those of evnode.yaml (node.md: Precedence). */
export function flagOverrides({ flags, isFilled }: NodeCommand): FlagValues {
  if (!isFilled) throw blocked('ExecStart= has variables, and the environment of the unit was not read')
  // The last value of a repeated flag counts, but those of a list add up.
  const added = (key: string) => flags.flatMap((flag) => (flag.key === key && flag.value) || []).join(',')
  return Object.fromEntries(
    flags.flatMap(({ key, value, secret }) =>
      key === undefined ? [] : [[key, secret ?? (settings.get(key)?.type === 'list' ? added(key) : value)]],
    ),
  )
}

function blocked(problem: string): EvhaError {
  return new EvhaError({
    kind: 'blocked',
    message: problem,
    changedAnything: 'no',
    retryable: false,
    hint: 'let ExecStart= run the node itself, in one line: BINARY start --home DIR …; settings a wrapper made become flags or keys of evnode.yaml',
  })
}
