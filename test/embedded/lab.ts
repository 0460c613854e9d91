import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import type { Readable } from 'node:stream'
import { labDown } from '../../lab/down.ts'
import type { LabInfo } from '../../lab/layout.ts'
import type { Gate, StepName } from '../../src/base/names.ts'
import type { DriveOptions, Report, RunEnd } from '../../src/run/api.ts'
import { resumeRun, startRun } from '../../src/run/drive/drive.ts'
import { silentObserver } from '../../src/run/drive/observer.ts'
import { migration } from '../../src/run/procedures/migrate.ts'
import type { MigrationContext, MigrationSteps } from '../../src/steps/migrate/facts.ts'
import { steps as realSteps } from '../../src/steps/migrate/steps.ts'
import { labEnvironment } from '../go-ethereum/as-ev-reth.ts'
import { heldToSchema } from '../json-held.ts'
import { heightsSignedTwice } from '../lab/witness.ts'
import { type Ended, outputOf, whileAtWork } from '../output-of.ts'
import { withAccount } from './account.ts'
import { SecretWatch } from './secret-watch.ts'

const main = join(import.meta.dirname, '..', '..', 'dist', 'cli', 'main.js')
/** Far more than any command needs, and less than a test has. */
export const evhaTimeoutMs = 200_000
const onHostTimeoutMs = 60_000

/** Runs the built evha without a terminal. `onStart` gets the process, for signals, and its output. */
export function evha(
  args: readonly string[],
  onStart: (kill: (signal: NodeJS.Signals) => void, stdout: Readable, stderr: Readable) => void = () =>
    undefined,
  env: Readonly<Record<string, string>> = {},
  timeoutMs = evhaTimeoutMs,
): Promise<Ended> {
  const child = spawn(process.execPath, [main, ...args], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  onStart((signal) => child.kill(signal), child.stdout, child.stderr)
  return outputOf(child, { says: `evha ${args.join(' ')}`, timeoutMs }).then((ended) => {
    // An evha that was killed in the middle of a line promises no valid output.
    if (ended.code !== null) heldToSchema(args, ended.stdout)
    return ended
  })
}

/** An `onStart` that sends evha the signal once, as soon as `isTime` holds. */
export const killedWhen =
  (isTime: () => boolean, signal: NodeJS.Signals = 'SIGKILL') =>
  (kill: (signal: NodeJS.Signals) => void, stdout: Readable) => {
    const look = setInterval(() => {
      if (!isTime()) return
      clearInterval(look)
      kill(signal)
    }, 20)
    stdout.once('close', () => clearInterval(look))
  }

export interface Lab extends LabInfo {
  /** evha with this lab's state directory. */
  evha(...args: string[]): Promise<Ended>
  signedTwice(): number[]
  /** Runs a command on a host of the lab as root would, with the lab's programs first in PATH. */
  on(host: string, command: string): Promise<Ended>
}

/** A fast lab for one test, which is always taken down and removed. */
export async function withLab(
  nodes: 3 | 5 | 7,
  work: (lab: Lab) => Promise<void>,
  ...options: string[]
): Promise<void> {
  const [lab, down] = await labForAll(nodes, ...options)
  let worked = false
  try {
    await work(lab)
    worked = true
  } catch (thrown) {
    throw withAccount(thrown, lab)
  } finally {
    // The test's own failure is reported first.
    await down().catch((leak: unknown) => {
      if (worked) throw leak
    })
  }
}

/** The option for a lab with its proxy. Other labs have none, because each process costs the tests time. */
export const withProxy = 'with its proxy'

/**
 * A fast lab for several tests, and the function that takes it down. That function throws when a secret was left
 * anywhere.
 */
export async function labForAll(
  nodes: 3 | 5 | 7,
  ...options: string[]
): Promise<[lab: Lab, down: () => Promise<void>]> {
  const stateDir = mkdtempSync(join(tmpdir(), 'evha-embedded-'))
  const gone = async () => {
    await labDown({ stateDir })
    rmSync(stateDir, { recursive: true, force: true })
  }
  const flags = options.includes(withProxy)
    ? options.filter((one) => one !== withProxy)
    : [...options, '--no-proxy']
  const up = await evha(
    ['lab', 'up', '--fast', '--nodes', String(nodes), '--state-dir', stateDir, '--json', ...flags],
    undefined,
    labEnvironment(stateDir),
  )
  if (up.code !== 0) {
    await gone()
    throw new Error(`lab up: ${up.stderr}`)
  }
  const info = JSON.parse(up.stdout) as LabInfo
  // A busy machine is slow, and only tests that set a budget are about its overrun.
  const runbook = readFileSync(info.runbook, 'utf8')
  writeFileSync(info.runbook, runbook.replace('budgetSeconds: 30', 'budgetSeconds: 120'))
  const watch = new SecretWatch(info)
  const down = async () => {
    let leaked: string[]
    try {
      leaked = watch.end()
    } finally {
      await gone()
    }
    if (leaked.length > 0) throw new Error(`secrets were left behind:\n${leaked.join('\n')}`)
  }
  const lab: Lab = {
    ...info,
    evha: async (...args) => {
      const ended = await evha([...args, '--state-dir', stateDir])
      watch.heard(`what evha ${args[0]} printed`, `${ended.stdout}${ended.stderr}`)
      return ended
    },
    signedTwice: () => heightsSignedTwice(info.root),
    on: (host, command) => onHost(join(info.root, host), command),
  }
  return [lab, down]
}

/**
 * Configs, units and the like by content. Data, Raft directories and logs are left out, because they change while the
 * chain runs.
 */
export function filesOf(lab: LabInfo): Map<string, string> {
  return new Map(
    [...allFilesOf(lab)].filter(([path]) => !/\/(data|raft)\//.test(path) && !path.endsWith('.log')),
  )
}

/** Null for a file that a running node renamed or removed after it was listed. */
export function readUnlessGone(path: string): string | null {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

/** Every file below the lab's root by its content, and preallocated ones by size and time. */
export function allFilesOf(lab: LabInfo): Map<string, string> {
  const found = new Map<string, string>()
  for (const entry of readdirSync(lab.root, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    const seen = statSync(path, { throwIfNoEntry: false })
    if (seen?.isFile() !== true) continue
    const content = seen.size > 1_000_000 ? `${seen.size} ${seen.mtimeMs}` : readUnlessGone(path)
    if (content !== null) found.set(relative(lab.root, path), content)
  }
  return found
}

/**
 * The whole file system of every host, as `what mode owner mtime content` by path. It shows everything that was
 * created, written, touched or removed, and by its directory also a file that came and went. It leaves out the chain's
 * own files and everything below /var/log and /run. It never reads a path that matches `changing`, because such a file
 * may be gone a moment after it was listed.
 */
export function worldOf(lab: LabInfo, changing?: RegExp): Map<string, string> {
  const found = new Map<string, string>()
  for (const entry of readdirSync(lab.root, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name)
    const path = relative(lab.root, file)
    if (/^[^/]+\/(var\/log|run|var\/lib\/ev-node\/data)(\/|$)/.test(path)) continue
    if (changing?.test(path)) continue
    const { mode, uid, gid, mtimeMs } = lstatSync(file)
    const content = entry.isFile()
      ? createHash('sha256').update(readFileSync(file)).digest('hex')
      : entry.isSymbolicLink()
        ? readlinkSync(file)
        : ''
    found.set(path, `${mode.toString(8)} ${uid}:${gid} ${mtimeMs} ${content}`)
  }
  return found
}

function onHost(dir: string, command: string): Promise<Ended> {
  return outputOf(
    spawn('sh', ['-c', `. ./bin/host-env\n${command}`], { cwd: dir, stdio: ['ignore', 'pipe', 'pipe'] }),
    { timeoutMs: onHostTimeoutMs },
  )
}

/** Runs a command on a host of the lab, and throws when it fails. */
export async function does(lab: Lab, host: string, command: string): Promise<void> {
  const { code, stderr } = await lab.on(host, command)
  if (code !== 0) throw new Error(`${host}: ${command}: exit ${code}: ${stderr}`)
}

export const confirm = (lab: LabInfo, ...gates: string[]): string[] =>
  gates.flatMap((gate) => ['--confirm', `${gate}=${lab.chain}`])

/** The migration, as `evha migrate --json` reports it. */
export async function migrate(
  lab: Lab,
  ...gates: Gate[]
): Promise<{ code: number | null; report: Report; stderr: string }> {
  const ended = await lab.evha('migrate', lab.runbook, '--json', ...confirm(lab, ...gates))
  return { code: ended.code, report: JSON.parse(ended.stdout) as Report, stderr: ended.stderr }
}

export type Replaced = { readonly [K in StepName]?: Partial<MigrationSteps[K]> }

/**
 * The same drive in this process, with parts of steps removed, to test without a guard. No flag can do that. It stops
 * as soon as a height is signed twice, because the harm is done then.
 */
export function driveWith(
  lab: Lab,
  replaced: Replaced,
  onProgress: (text: string) => void = () => undefined,
  gates: readonly Gate[] = ['cutover', 'commit'],
): Promise<RunEnd> {
  return untilHarm(lab, onProgress, gates, (options) =>
    startRun(migration, lab.runbook, options, withParts(replaced)),
  )
}

/** The same, but it continues whatever harm it does. */
export function driveAlong(lab: Lab, replaced: Replaced): Promise<RunEnd> {
  return startRun(
    migration,
    lab.runbook,
    optionsFor(lab, () => undefined, ['cutover', 'commit'], new AbortController().signal),
    withParts(replaced),
  )
}

/** `evha resume` in this process, with the same replacements. */
export function resumeWith(lab: Lab, replaced: Replaced, gates: readonly Gate[]): Promise<RunEnd> {
  return untilHarm(
    lab,
    () => undefined,
    gates,
    (options) => resumeRun(undefined, options, withParts(replaced)),
  )
}

const withParts = (replaced: Replaced) =>
  Object.fromEntries(
    Object.entries(realSteps).map(([name, step]) => [name, { ...step, ...replaced[name as StepName] }]),
  ) as unknown as MigrationSteps

function untilHarm(
  lab: Lab,
  onProgress: (text: string) => void,
  gates: readonly Gate[],
  drive: (options: DriveOptions) => Promise<RunEnd>,
): Promise<RunEnd> {
  const harm = new AbortController()
  const watch = setInterval(() => {
    if (lab.signedTwice().length > 0) harm.abort()
  }, 500)
  const progress: string[] = []
  const heard = (text: string) => {
    progress.push(text)
    onProgress(text)
  }
  return whileAtWork(
    () => `a run in the test's own process, so far: ${progress.join('; ')}`,
    drive(optionsFor(lab, heard, gates, harm.signal)),
  ).finally(() => clearInterval(watch))
}

const optionsFor = (
  lab: Lab,
  onProgress: (text: string) => void,
  gates: readonly Gate[],
  stopNow: AbortSignal,
): DriveOptions => ({
  stateDir: lab.stateDir,
  confirms: new Map(gates.map((gate) => [gate, lab.chain])),
  approver: { ask: () => Promise.resolve('later') },
  observer: {
    ...silentObserver,
    entered: (state) => onProgress(state.path),
    failed: (_state, failure) => onProgress(failure.message),
  },
  stopNow,
  stopSoon: () => false,
})

/** Does what the real part of a step does, and then something else. */
export function andThen<T>(
  real: (context: MigrationContext) => Promise<T>,
  more: (context: MigrationContext) => Promise<void>,
) {
  return async (context: MigrationContext): Promise<T> => {
    const result = await real(context)
    await more(context)
    return result
  }
}

export const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms))
