import { hash } from 'node:crypto'
import type { NodeSpec } from '../../src/runbook/node-spec.ts'
import { Files } from './files.ts'
import type { Running } from './programs.ts'
import { type Soon, waits } from './shell/soon.ts'
import type { Sim } from './sim.ts'
import { Systemd } from './systemd.ts'
import type { Tool } from './tools/call.ts'

/** A detached job of src/remote/detached.ts. */
export interface Job {
  readonly argv: readonly string[]
  process: Running | null
  exit: string | null
}

/** Thrown to end a script early. */
const over = Symbol('over')

/** A script that takes this many steps at one moment is in an endless loop. */
const stepsMax = 100_000

/** One machine: its files, systemd, locks and clock, and whether it is up. */
export class SimHost {
  readonly sim: Sim
  readonly spec: NodeSpec
  readonly files: Files
  readonly jobs = new Map<string, Job>()
  /** Running commands that hold the lock of the lease. A takeover waits for them, and then ends them. */
  readonly guarded = new Set<{ end(): void }>()
  readonly systemd: Systemd
  bootId = ''
  clockOffsetMs = 0
  up = true
  /** A factor for the time of node processes and answers; 1 is normal. */
  slowness = 1
  /** Hosts without a link to this one. */
  readonly cutFrom = new Set<SimHost>()
  /** Pipes for streams from other hosts; null until something arrives. */
  readonly inlets = new Map<string, string | null>()
  /** The next copy writes nothing and reports success. */
  diskLies = false
  /** Another program listens on the Raft port. */
  isRaftPortTaken = false
  /** What an inspection finds free in each directory. */
  freeBytes = 1e12
  /** Programs that replace the usual ones. */
  readonly programs = new Map<string, Tool>()
  readonly #locks = new Map<string, object>()
  readonly #freedMs = new Map<string, number>()
  readonly #logs = new Map<string, string[]>()
  #boots = 0
  bootedMs = 0
  #pids = 100

  constructor(sim: Sim, spec: NodeSpec) {
    this.sim = sim
    this.spec = spec
    this.files = new Files(
      () => sim.timeline.now,
      (path, content) => sim.judge.fileChanged(this, path, content),
    )
    this.systemd = new Systemd(this)
    for (const dir of [
      spec.paths.units,
      '/etc/ev-node',
      '/run',
      '/tmp',
      '/usr/local/bin',
      '/proc',
      '/var/lib',
    ])
      this.files.makeDirs(dir)
    this.#newBoot()
  }

  get name(): string {
    return this.spec.name
  }

  /** Epoch ms by its own clock. */
  get now(): number {
    return this.sim.timeline.now + this.clockOffsetMs
  }

  /** True while a node with Raft runs here. */
  get hasMember(): boolean {
    return this.sim.nodes().some((node) => node.host === this && node.raft !== null)
  }

  nextPid(): number {
    return ++this.#pids
  }

  reaches(other: SimHost): boolean {
    return this.up && other.up && !this.cutFrom.has(other) && !other.cutFrom.has(this)
  }

  /** Runs something later, unless the host goes down first. */
  in(ms: number, run: () => void): () => void {
    const boot = this.#boots
    return this.sim.timeline.inside(ms, () => {
      if (this.#boots === boot) run()
    })
  }

  /**
   * Runs a script to its end in simulated time. The returned function or a reboot stops it. `begin` gets the function
   * that the script calls between two commands, and `step` is called there too. Throws when the script never waits.
   */
  drive(
    begin: (border: () => void) => Soon<number>,
    ended: (code: number) => void,
    step?: () => void,
  ): () => void {
    let stopped = false
    let steps = 0
    const boot = this.#boots
    const isOver = (): boolean => stopped || this.#boots !== boot
    const border = (): void => {
      if (++steps > stepsMax)
        throw new Error(`a script on ${this.name} turns in a circle and waits for nothing`)
      step?.()
      if (isOver()) throw over
    }
    const goOn = (soon: Soon<number>): void => {
      if (!waits(soon)) {
        ended(soon)
        return
      }
      const next = soon.next()
      if (next.done === true) ended(next.value)
      else this.in(next.value, () => upToWait(() => soon))
    }
    const upToWait = (work: () => Soon<number>): void => {
      if (isOver()) return
      steps = 0
      try {
        goOn(work())
      } catch (thrown) {
        if (thrown !== over) throw thrown
      }
    }
    upToWait(() => begin(border))
    return () => {
      stopped = true
    }
  }

  lock(path: string, holder: object): boolean {
    const now = this.#locks.get(path)
    if (now !== undefined && now !== holder) return false
    this.#locks.set(path, holder)
    return true
  }

  /** Releases one lock, or all locks of the holder. */
  unlock(holder: object, only?: string): void {
    for (const [path, one] of this.#locks)
      if (one === holder && (only === undefined || only === path)) {
        this.#locks.delete(path)
        this.#freedMs.set(path, this.sim.timeline.now)
      }
  }

  isLocked(path: string): boolean {
    return this.#locks.has(path)
  }

  /** True when the lock is held now or was held within this time. */
  wasLocked(path: string, withinMs: number): boolean {
    return (
      this.isLocked(path) ||
      this.sim.timeline.now - (this.#freedMs.get(path) ?? Number.NEGATIVE_INFINITY) <= withinMs
    )
  }

  log(invocation: string, text: string): void {
    const lines = this.#logs.get(invocation) ?? []
    lines.push(`${(this.now / 1000).toFixed(6)} ${this.name} ${text}`)
    this.#logs.set(invocation, lines)
  }

  allLogs(): readonly string[] {
    return [...this.#logs.values()].flat().sort()
  }

  logOf(invocation: string): readonly string[] {
    return this.#logs.get(invocation) ?? []
  }

  /** Power failure: running processes vanish without a message, and so does everything below /run. */
  down(): void {
    this.up = false
    for (const path of this.#locks.keys()) this.#freedMs.set(path, this.sim.timeline.now)
    this.#boots++
    this.#locks.clear()
    this.inlets.clear()
    this.guarded.clear()
    this.systemd.vanish()
    for (const job of this.jobs.values()) {
      job.process?.vanish()
      job.process = null
    }
    for (const path of this.files.below('/run')) if (path !== '/run') this.files.remove(path)
    for (const path of this.files.below('/tmp')) if (path !== '/tmp') this.files.remove(path)
    this.sim.cluster.changed({ host: this })
  }

  boot(): void {
    this.up = true
    this.bootedMs = this.sim.timeline.now
    this.#newBoot()
    this.systemd.boot()
  }

  #newBoot(): void {
    this.#boots++
    this.bootId = hash('sha256', `${this.name} ${this.#boots}`).slice(0, 32)
  }
}
