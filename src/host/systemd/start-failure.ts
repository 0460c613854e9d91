import { withoutAddressKeys } from '../../base/address-keys.ts'
import type { Advice } from '../../base/advice.ts'
import { reads, sh } from '../../base/command.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { parts } from '../inspect.ts'

/** Why systemd did not start a unit, in its own words. */
export interface StartFailure {
  readonly why: string
  /** What to do about it, when that is known. */
  readonly cure?: Advice
}

/** The setting behind each exit status of a process that systemd could not set up (systemd.exec(5)). */
const settings: Readonly<Record<number, string>> = {
  200: 'WorkingDirectory=',
  203: 'the path of the command',
  208: 'StandardInput=',
  209: 'StandardOutput= and StandardError=',
  210: 'RootDirectory=',
  216: 'Group= and SupplementaryGroups=',
  217: 'User=',
  222: 'StandardError=',
  226: 'ReadWritePaths=, BindPaths= and the like',
  233: 'RuntimeDirectory=',
  238: 'StateDirectory=',
  239: 'CacheDirectory=',
  240: 'LogsDirectory=',
  241: 'ConfigurationDirectory=',
  243: 'LoadCredential=',
}

/** The signals that end a program whose file is cut short, or was built for another processor. */
const crashes: Readonly<Record<number, string>> = { 4: 'SIGILL', 7: 'SIGBUS', 11: 'SIGSEGV' }

/** Finds out why a start failed; `said` is the output of systemctl. */
export async function whyNotStarted(
  context: CommonContext,
  host: Host,
  unit: string,
  said: string,
): Promise<StartFailure> {
  const asked = reads(`look why ${unit} did not start`, sh('inspect-failed-start.sh', { unit }))
  return readStartFailure(unit, said, `${await runOk(context, host, asked)}\n`)
}

export function readStartFailure(unit: string, said: string, inspected: string): StartFailure {
  const [shown = '', needed = '', log = ''] = parts(withoutAddressKeys(inspected))
  const lines = log.split('\n').filter(Boolean)
  if (/^A dependency job/.test(said)) {
    const down = needed.trim().split('\n')
    return {
      why: `a required unit did not start: ${down.join(', ')}`,
      cure: `find the cause: systemctl status ${down.join(' ')}`,
    }
  }
  const missing = /Unit (\S+) (not found|is masked)/.exec(said)
  if (missing !== null) return { why: missing[0], cure: have('Requires= or BindsTo=') }
  const ofSystemd = lines.flatMap((line) => (line.startsWith(`${unit}: `) ? line.slice(unit.length + 2) : []))
  const setUp = ofSystemd.find((line) => /^(Failed to (?!start|run)|Changing to)/.test(line))
  const ended = commandsIn(shown).filter((one) => one.status !== 0 && !one.ignored)
  // When another command of the unit fails, systemd kills the node, so the node is not the cause.
  const failed = ended.find((one) => !one.killed) ?? ended[0]
  if (failed === undefined) return { why: setUp ?? said.trim().split('\n')[0] ?? 'systemd gives no reason' }
  const { written, status } = failed
  if (/^Result=timeout$/m.test(shown))
    return { why: `${written} did not end in time`, cure: 'find out what it waits for' }
  if (failed.killed && crashes[status] !== undefined)
    return {
      why: `${written} crashed with ${crashes[status]}`,
      cure: 'install that program again, because its file may be incomplete or built for another processor',
    }
  if (settings[status] !== undefined) {
    const named = ofSystemd.join('\n').match(/status=\d+\/[A-Z_]+/)?.[0] ?? `status=${status}`
    return { why: `${setUp ?? written} (${named})`, cure: have(settings[status]) }
  }
  const last = lines.findLast(
    (line) => !line.startsWith(`${unit}: `) && !/^(Start|Stopp|Finish|Failed to start)/.test(line),
  )
  return {
    why: `${written} ended with status ${status}${last === undefined ? '' : `: ${last}`}`,
    cure: 'find out why it fails',
  }
}

const have = (setting: string) => `create or install everything that ${setting} names`

interface Ran {
  readonly key: string
  /** As the unit has it, without prefixes. */
  readonly written: string
  readonly ignored: boolean
  readonly killed: boolean
  readonly status: number
}

/** The commands of a unit from `systemctl show`, each with how it ended. */
function commandsIn(shown: string): readonly Ran[] {
  const listed =
    /^(Exec\w+)=\{ path=.*? ; argv\[\]=(.*?) ; ignore_errors=(\w+) ;.* code=(\S+) ; status=(\d+)/gm
  return [...shown.matchAll(listed)].map(([, key = '', argv = '', ignored, code, status]) => ({
    key: `${key}=`,
    // The node's flags may hold a token.
    written: `${key}=${key === 'ExecStart' ? argv.replace(/ --.*/, '') : argv}`,
    ignored: ignored === 'yes',
    killed: code !== 'exited',
    status: Number(status),
  }))
}
