import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { Secret } from '../../src/base/secret.ts'
import { environmentFiles, variablesOf } from '../../src/evnode/unit/environment.ts'
import { parseExecLine } from '../../src/evnode/unit/exec-start.ts'
import { givenWords } from '../../src/evnode/unit/surroundings.ts'
import { type Unit, unitValue } from '../../src/evnode/unit/unit.ts'
import { guardProgramName } from '../../src/host/guard/member-guard.ts'

/** The host's values for a unit's process. */
export interface Around {
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
}

/** A command of a unit and its result. */
export interface RanCommand {
  readonly key: string
  readonly line: string
  readonly status: number
}

/**
 * Starts the process of a unit in its own group. Its output goes to the files of `StandardOutput=` and
 * `StandardError=`, or through pipes to the journal; without a value for the second, the first applies to both
 * (systemd.exec(5)).
 */
export function startProcess(
  unit: Unit,
  argv: readonly [program: string, ...args: string[]],
  around: Around,
): ChildProcess {
  const out = unitValue(unit, 'Service', 'StandardOutput')
  const outputs = [out, unitValue(unit, 'Service', 'StandardError') ?? out].map(opened)
  const [program, ...args] = argv
  const child = spawn(program, args, { ...around, detached: true, stdio: ['ignore', ...outputs] })
  for (const file of outputs) if (file !== 'pipe') closeSync(file)
  return child
}

const fileIn = (written: string | undefined) =>
  /^(append|file|truncate):(\/.*)$/.exec(written ?? '')?.slice(1) ?? []

function opened(written: string | undefined): number | 'pipe' {
  const [how, path = ''] = fileIn(written)
  return how === undefined ? 'pipe' : openSync(path, how === 'truncate' ? 'w' : 'a', 0o644)
}

/**
 * The exit status of a process that systemd cannot set up, and the setting behind it (systemd.exec(5)); null when it
 * can. Users and groups are not checked, because a lab's hosts have those of this machine.
 */
export function notSetUp(unit: Unit): { readonly status: number; readonly written: string } | null {
  const directory = unitValue(unit, 'Service', 'WorkingDirectory')
  if (directory !== undefined && !/^[-~]/.test(directory) && !existsSync(directory))
    return { status: 200, written: '200/CHDIR' }
  const [, output] = fileIn(unitValue(unit, 'Service', 'StandardOutput'))
  return output === undefined || existsSync(dirname(output)) ? null : { status: 209, written: '209/STDOUT' }
}

/** Runs a command before or after the start, with systemd's prefixes `+` and `-`. Returns its exit status. */
export function runOnce(
  unit: Unit,
  line: string,
  around: Around,
  read: (child: ChildProcess, program: string) => void,
): Promise<number> {
  const tolerant = parseExecLine(line).prefixes.includes('-')
  const [program = '', ...args] = wordsOf(line, unit, around.env)
  return new Promise((resolve) => {
    const child = spawn(program, args, { ...around, stdio: ['ignore', 'pipe', 'pipe'] })
    read(child, program)
    child.once('error', () => resolve(tolerant ? 0 : 203))
    child.once('exit', (code) => resolve(tolerant ? 0 : (code ?? 1)))
  })
}

/** The environment of the unit's process, besides the host's own. */
export function environmentOf(unit: Unit, host: Around['env']): Record<string, string> {
  const texts = environmentFiles(unit).map(({ path }) => (existsSync(path) ? readFileSync(path, 'utf8') : ''))
  const variables = variablesOf(unit, host, texts)
  const env = Object.fromEntries([...variables].map(([name, value]) => [name, value.reveal().toString()]))
  if (unitValue(unit, 'Service', 'PrivateNetwork') === 'yes') env['EVHA_STANDIN_PRIVATE_NETWORK'] = '1'
  return env
}

/** The arguments of a command line after systemd's replacements. */
export function wordsOf(line: string, unit: Unit, env: Around['env']): string[] {
  if (line === '') return []
  // The guard of a member would filter this machine's own packets, so only the test hosts run it.
  if (line.includes(guardProgramName) || line.includes(' start evha-guard-')) return ['true']
  const variables = new Map(Object.entries(env).map(([name, value]) => [name, new Secret(value)]))
  return givenWords(parseExecLine(line).words, { ...unit.surroundings, variables }).map(({ text }) => text)
}

export const signalNumbers: Readonly<Record<string, number>> = {
  SIGHUP: 1,
  SIGINT: 2,
  SIGKILL: 9,
  SIGSEGV: 11,
  SIGTERM: 15,
}
