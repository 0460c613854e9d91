import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { createInterface } from 'node:readline'
import { unitList, unitValue } from '../../src/evnode/unit/unit.ts'
import { kill, processesWith } from '../marked-processes.ts'
import { spanMs } from '../span.ts'
import {
  environmentOf,
  notSetUp,
  type RanCommand,
  runOnce,
  signalNumbers,
  startProcess,
  wordsOf,
} from './unit-process.ts'
import { type ActiveState, afterExit, pathsHold } from './unit-rules.ts'
import type { LoadedUnit } from './unit-text.ts'

export type StartAnswer = 'started' | 'running' | 'assertionFailed' | 'conditionFailed' | 'limited' | 'failed'

interface Surroundings {
  readonly env: Readonly<Record<string, string>>
  readonly cwd: string
  log(line: { invocation: string; pid: number; tag: string; message: string }): void
}

/** systemd's default: after five starts in ten seconds the unit has failed for good (node.md: Lost leadership). */
const startLimit = { burst: 5, intervalMs: 10_000 }
const restartMs = 100
const stopTimeoutMs = 90_000

/** One service of one host, which behaves like systemd's as far as a node and evha can see. */
export class Service {
  readonly name: string
  loaded: LoadedUnit
  active: ActiveState = 'inactive'
  sub = 'dead'
  result = 'success'
  mainPid = 0
  restarts = 0
  execCode = 0
  execStatus = 0
  invocation = ''
  assertResult = 'no'
  startedAt = ''
  exitedAt = ''
  /** The unit's other commands in the last start. */
  ran: RanCommand[] = []
  readonly #around: Surroundings
  #child: ChildProcess | undefined
  #starts: number[] = []
  #stopping = false
  #timer: NodeJS.Timeout | undefined
  #waiting: (() => void)[] = []
  /** The present start, while the commands before the node run; other callers wait for the same one. */
  #starting: Promise<boolean> | undefined

  constructor(name: string, loaded: LoadedUnit, around: Surroundings) {
    this.name = name
    this.loaded = loaded
    this.#around = around
  }

  /** Starts the service after checking its assertions, as for a manual start or a restart. */
  async start(): Promise<StartAnswer> {
    if (this.active === 'deactivating') await this.#ended()
    if (this.active === 'active') return 'running'
    if (this.#starting !== undefined) return (await this.#starting) ? 'running' : 'failed'
    clearTimeout(this.#timer)
    if (!pathsHold(this.loaded.unit, 'AssertPathExists', existsSync)) {
      this.assertResult = 'no'
      if (this.active === 'activating') this.#settle('inactive', 'dead', this.result)
      return 'assertionFailed'
    }
    this.assertResult = 'yes'
    if (!pathsHold(this.loaded.unit, 'ConditionPathExists', existsSync)) return 'conditionFailed'
    if (this.#overLimit()) {
      this.#settle('failed', 'failed', 'start-limit-hit')
      return 'limited'
    }
    const starting = this.#spawn()
    this.#starting = starting
    const isUp = await starting
    if (this.#starting === starting) this.#starting = undefined
    return isUp ? 'started' : 'failed'
  }

  /** Resolves when the process is gone, and a start that was under way has ended. */
  async stop(): Promise<void> {
    await this.#terminate()
    await this.#starting
  }

  /** Sends SIGTERM to the group, then SIGKILL after the time limit. */
  async #terminate(): Promise<void> {
    clearTimeout(this.#timer)
    this.#stopping = true
    if (this.#child === undefined) {
      if (this.active !== 'failed') this.#settle('inactive', 'dead', 'success')
      return
    }
    this.active = 'deactivating'
    this.sub = 'stop-sigterm'
    this.kill('SIGTERM')
    const timeoutMs = spanMs(unitValue(this.loaded.unit, 'Service', 'TimeoutStopSec')) ?? stopTimeoutMs
    const timer = setTimeout(() => this.kill('SIGKILL'), timeoutMs)
    await this.#ended()
    clearTimeout(timer)
  }

  kill(signal: NodeJS.Signals): void {
    const pid = this.#child?.pid
    if (pid === undefined) return
    try {
      process.kill(-pid, signal)
    } catch {
      // The process was gone already.
    }
  }

  resetFailed(): void {
    this.#starts = []
    this.restarts = 0
    if (this.active === 'failed') this.#settle('inactive', 'dead', 'success')
  }

  /** A power failure of the host: no restart, no clean stop, and the state of a new boot. */
  async powerOff(): Promise<void> {
    clearTimeout(this.#timer)
    this.#stopping = true
    this.kill('SIGKILL')
    if (this.#child !== undefined) await this.#ended()
    this.#settle('inactive', 'dead', 'success')
    this.invocation = ''
    this.#starts = []
  }

  #ended(): Promise<void> {
    return this.#child === undefined
      ? Promise.resolve()
      : new Promise((resolve) => this.#waiting.push(resolve))
  }

  #settle(active: ActiveState, sub: string, result: string): void {
    this.active = active
    this.sub = sub
    this.result = result
  }

  #overLimit(): boolean {
    const { unit } = this.loaded
    const burst = Number(unitValue(unit, 'Unit', 'StartLimitBurst') ?? startLimit.burst)
    const interval = unitValue(unit, 'Unit', 'StartLimitIntervalSec')
    const intervalMs =
      interval === undefined ? startLimit.intervalMs : (spanMs(interval) ?? startLimit.intervalMs)
    if (intervalMs === 0) return false
    const now = Date.now()
    this.#starts = this.#starts.filter((at) => now - at < intervalMs)
    if (this.#starts.length >= burst) return true
    this.#starts.push(now)
    return false
  }

  async #spawn(): Promise<boolean> {
    const { unit } = this.loaded
    this.invocation = randomBytes(16).toString('hex')
    this.#stopping = false
    this.ran = []
    this.#settle('activating', 'start-pre', 'success')
    if (!(await this.#runAll('ExecStartPre'))) return this.#notStarted()
    const around = this.#own
    const [program, ...args] = wordsOf(unitList(unit, 'Service', 'ExecStart')[0] ?? '', unit, around.env)
    if (program === undefined) {
      this.#settle('failed', 'failed', 'resources')
      return false
    }
    const wrong = notSetUp(unit)
    if (wrong !== null) {
      this.execStatus = wrong.status
      this.#log(0, `${this.name}: Main process exited, code=exited, status=${wrong.written}`)
      return this.#notStarted()
    }
    const child = startProcess(unit, [program, ...args], around)
    this.#child = child
    this.mainPid = child.pid ?? 0
    this.execCode = 0
    this.execStatus = 0
    this.startedAt = new Date().toUTCString()
    this.#settle('active', 'running', 'success')
    this.#log(0, `Started ${this.name} - ${unitValue(unit, 'Unit', 'Description') ?? this.name}.`)
    this.#read(child, basename(program))
    const ended = this.invocation
    child.once('error', () => this.#exited(ended, 203, null))
    child.once('close', (code, signal) => this.#exited(ended, code, signal))
    this.#limitRuntime(ended)
    if (unitValue(unit, 'Service', 'Type') === 'oneshot') {
      await this.#ended()
      return this.result === 'success'
    }
    if (await this.#runAll('ExecStartPost')) return true
    // `stop` would wait for this very start.
    await this.#terminate()
    return this.#notStarted()
  }

  /** A stop during the start is no failure, because the rest was cancelled on purpose. */
  #notStarted(): false {
    if (!this.#stopping || this.ran.some(({ status }) => status !== 0))
      this.#settle('failed', 'failed', 'exit-code')
    return false
  }

  #limitRuntime(invocation: string): void {
    const limitMs = spanMs(unitValue(this.loaded.unit, 'Service', 'RuntimeMaxSec'))
    if (limitMs === undefined) return
    setTimeout(() => {
      if (this.invocation === invocation && this.#child !== undefined) {
        this.result = 'timeout'
        this.kill('SIGKILL')
      }
    }, limitMs).unref()
  }

  #read(child: ChildProcess, program: string): void {
    for (const stream of [child.stdout, child.stderr]) {
      if (stream === null) continue
      const { invocation } = this
      createInterface({ input: stream }).on('line', (message) =>
        this.#around.log({ invocation, pid: child.pid ?? 0, tag: `${program}[${child.pid ?? 0}]`, message }),
      )
    }
  }

  #log(pid: number, message: string): void {
    this.#around.log({ invocation: this.invocation, pid, tag: 'systemd[1]', message })
  }

  /**
   * Runs the commands of a setting one after the other; false when one fails, or when the unit is stopped meanwhile.
   */
  async #runAll(key: 'ExecStartPre' | 'ExecStartPost'): Promise<boolean> {
    const { unit } = this.loaded
    for (const line of unitList(unit, 'Service', key)) {
      const wrong = notSetUp(unit)
      const status =
        wrong?.status ??
        (await runOnce(unit, line, this.#own, (child, program) => this.#read(child, basename(program))))
      this.ran.push({ key, line, status })
      if (this.#stopping) return false
      if (status === 0) continue
      this.#log(0, `${this.name}: Control process exited, code=exited, status=${wrong?.written ?? status}`)
      return false
    }
    return true
  }

  /** What its processes get from the host and the unit. */
  get #own() {
    const { unit } = this.loaded
    return {
      cwd: unitValue(unit, 'Service', 'WorkingDirectory')?.replace(/^-/, '') ?? this.#around.cwd,
      env: environmentOf(unit, {
        ...this.#around.env,
        INVOCATION_ID: this.invocation,
        ...(this.mainPid === 0 ? {} : { MAINPID: String(this.mainPid) }),
      }),
    }
  }

  #exited(invocation: string, code: number | null, signal: NodeJS.Signals | null): void {
    if (this.invocation !== invocation || this.#child === undefined) return
    this.#child = undefined
    // What ExecStartPost= has left in the unit's control group ends with the unit.
    if (unitList(this.loaded.unit, 'Service', 'ExecStartPost').length > 0)
      for (const pid of processesWith([`INVOCATION_ID=${invocation}`, `MAINPID=${this.mainPid}`])) kill(pid)
    this.mainPid = 0
    this.exitedAt = new Date().toUTCString()
    this.execCode = signal === null ? 1 : 2
    this.execStatus = code ?? signalNumbers[signal ?? ''] ?? 0
    const isLate = this.result === 'timeout'
    const after = afterExit(this.loaded.unit, { code, signal, isAsked: this.#stopping, isLate })
    this.#settle(after.active, after.sub, after.result)
    this.#log(
      0,
      `${this.name}: Main process exited, code=${signal === null ? 'exited' : 'killed'}, status=${this.execStatus}`,
    )
    for (const resolve of this.#waiting.splice(0)) resolve()
    if (after.restarts) this.#restartLater()
  }

  #restartLater(): void {
    const waitMs = spanMs(unitValue(this.loaded.unit, 'Service', 'RestartSec')) ?? restartMs
    this.#settle('activating', 'auto-restart', this.result)
    this.#timer = setTimeout(() => {
      this.restarts += 1
      void this.start()
    }, waitMs)
  }
}
