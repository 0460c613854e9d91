import { spawn } from 'node:child_process'
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runFiles } from '../../src/journal/runs.ts'
import { evha, type Lab } from '../embedded/lab.ts'
import { outputOf } from '../output-of.ts'
import { isLater, isOnBareHosts } from '../sim/later.ts'
import type { Verb } from '../sim/operator.ts'
import { Witness } from '../site/witness.ts'
import { main, workstationIn } from './built.ts'
import type { Cell, Goal } from './cells.ts'
import { losesDisk, runbookBefore } from './cluster-before.ts'
import { passLease, setClocksRight } from './hosts.ts'
import { wrongAfter, wrongAtEnd } from './judged.ts'
import {
  afterCommit,
  confirmed,
  isAbort,
  opened,
  type Standing,
  standingIn,
  standingOfRun,
  verbFor,
} from './operator.ts'
import type { Plan, Strike } from './plan.ts'
import { textOf } from './points.ts'
import { takesRunbook, typed } from './typed.ts'

/** After this many commands without a strike a lab gives up its remaining cells. */
const idleMax = 3
/** The limit for commands until the run ends. */
const turnsMax = 12
/** Long enough for some dozens of strikes that hang, or wait for a second operator. */
const struckTimeoutMs = 15 * 60_000

/** The end of a lab: the commands with their results, and the violations. */
export interface Ended {
  readonly struck: readonly Cell[]
  readonly state: string
  readonly told: readonly string[]
  readonly broken: readonly string[]
}

interface Way {
  readonly goal: Goal
  /** Null for a run without faults, which records every point. */
  readonly cells: readonly Cell[] | null
  readonly exact: boolean
  readonly hungMs: number
  /** The directory of the compiled workstation. */
  readonly built: string
}

/** A lab whose run gets many faults and continues after each. The unchanged evha brings it to its end. */
export class StruckLab {
  readonly heard: string
  readonly #lab: Lab
  readonly #witness: Witness
  readonly #way: Way
  readonly #told: string[] = []
  readonly #broken: string[] = []
  readonly #struck: Cell[] = []
  readonly #over = new Set<string>()
  /** Workstations that were abandoned with the run on them. */
  readonly #left: string[] = []
  #waiting: readonly Cell[]
  /** The state directory of the workstation that drives the run. */
  #at: string
  #places = 0
  /** True when the run is on the hosts but not here, so that it must be adopted. */
  #isElsewhere = false
  #idle = 0
  #isStuck = false
  #last: Verb = 'migrate'

  constructor(lab: Lab, way: Way) {
    this.#lab = lab
    this.#witness = new Witness(lab)
    this.#way = way
    this.#waiting = way.cells ?? []
    this.heard = join(lab.stateDir, 'heard')
    this.#at = lab.stateDir
    rmSync(this.heard, { force: true })
  }

  async through(): Promise<Ended> {
    if (isLater(this.#way.goal) && !isOnBareHosts(this.#way.goal)) await this.#makesCluster()
    let alone = 0
    for (;;) {
      if (this.#isThrough()) break
      if (this.#waiting.length === 0 && ++alone > turnsMax) {
        this.#broken.push(`no final state is reached after ${turnsMax} commands`)
        break
      }
      await this.#turn()
    }
    const ended = this.#standing
    await this.#wakesUp()
    await this.#again(ended)
    this.#broken.push(...(await wrongAtEnd(this.#lab, this.#witness, this.#way.goal, ended)))
    return {
      struck: this.#struck,
      state: ended?.state ?? 'nothing',
      told: this.#told,
      broken: this.#broken,
    }
  }

  /** Commands for a cluster need a migration first. */
  async #makesCluster(): Promise<void> {
    const said = await this.#evha('migrate', this.#at, null)
    const made = this.#standing
    if (made?.state !== 'done') throw new Error(`there is no cluster to begin with: ${said}`)
    this.#over.add(made.run)
    if (this.#way.goal === 'repair') await losesDisk(this.#lab)
  }

  get #standing(): Standing | null {
    return standingIn(this.#at, this.#over)
  }

  /**
   * After an abort a migration begins again while cells are left for it. An aborted replacement always begins again.
   */
  #isThrough(): boolean {
    const { goal } = this.#way
    const standing = this.#standing
    if (standing === null) return false
    const tooLate = isAbort(goal) && afterCommit.test(standing.state)
    if (!standing.final && !tooLate) return false
    const isOver = goal === 'replace' ? false : !isAbort(goal) || this.#waiting.length === 0
    if (isOver || standing.state !== 'aborted') return true
    this.#over.add(standing.run)
    this.#isElsewhere = false
    return false
  }

  async #turn(): Promise<void> {
    const { goal } = this.#way
    const standing = this.#standing
    const verb = this.#isStuck ? 'abort' : verbFor(goal, standing, this.#isElsewhere, this.#waiting)
    const before = this.#struck.length
    const startedMs = performance.now()
    setClocksRight(this.#lab)
    this.#last = verb
    const isFirst = goal.startsWith('go on') && verb === 'migrate'
    const type = () =>
      this.#isHeard && !isFirst ? this.#workstation(verb, standing) : this.#evha(verb, this.#at, standing)
    const said = await type()
    // A switch with too many faults must be aborted, as evha says, and begins again.
    this.#isStuck = /the switch to the new members failed \d+ times/.test(said)
    // The earlier command did nothing.
    const isEarlier = isLater(goal) && this.#standing === null
    if (verb === 'adopt' && (isEarlier || /no host of .* keeps a run/.test(said))) this.#isElsewhere = false
    if (/no host knows the run/.test(said) && standing !== null) this.#looksAtSecond(standing.run)
    const [, unfinished] = /the run (\S+) of this chain is not finished/.exec(said) ?? []
    if (unfinished !== undefined && this.#over.has(unfinished)) this.#putAway(unfinished)
    // Its host was rebooted before anything prevented its start, and the member came in by itself.
    if (goal === 'repair' && /needs no repair/.test(said)) await losesDisk(this.#lab)
    const seconds = ((performance.now() - startedMs) / 1_000).toFixed(1)
    const strikes = this.#struck.slice(before)
    const state = this.#standing?.state ?? 'nothing'
    for (const { kind, point } of strikes) this.#told.push(`  ${kind} at ${textOf(point)}`)
    this.#told.push(`${verb} at ${this.#place}, ${seconds} s: ${said}; in ${state}`)
    await this.#witness.read()
    this.#broken.push(...wrongAfter(verb, this.#at, this.#standing))
    this.#idle = strikes.length > 0 ? 0 : this.#idle + 1
    if (this.#idle >= idleMax) this.#givesUp()
    const elsewhere = goal === 'go on elsewhere' && this.#isHeard
    if (elsewhere || strikes.at(-1)?.place === 'another workstation') this.#movesOn()
  }

  /**
   * Drops the cells that no command reached. If the run only continued to reach them, an abort may still reach the
   * others.
   */
  #givesUp(): void {
    const byAbort = this.#waiting.filter(({ goal, point }) => isAbort(goal) && point.by === 'abort')
    const isForward = byAbort.length < this.#waiting.length
    this.#waiting = isForward ? byAbort : []
    this.#idle = 0
  }

  /** True while points are recorded or struck. */
  get #isHeard(): boolean {
    return this.#waiting.length > 0 || this.#way.cells === null
  }

  get #place(): string {
    return this.#places === 0 ? 'the first workstation' : `workstation ${this.#places + 1}`
  }

  /** Leaves the laptop as it is, unless the run is over, and ends the wait for the silent holder. */
  #movesOn(): void {
    const standing = this.#standing
    if (standing?.final === true) return
    if (standing !== null) this.#left.push(this.#at)
    this.#at = join(this.#lab.stateDir, `elsewhere-${++this.#places}`)
    this.#isElsewhere = true
    passLease(this.#lab)
  }

  /** The second operator may have taken over the run and finished it while the first one was too slow to be heard. */
  #looksAtSecond(run: string): void {
    if (standingOfRun(this.#secondDir, run)?.final === true) this.#at = this.#secondDir
  }

  /** A finished run that was ended elsewhere prevents the next one, so it is put away, as evha says. */
  #putAway(run: string): void {
    const { dir } = runFiles(this.#at, run)
    renameSync(dir, `${dir}.ended`)
    this.#isElsewhere = false
  }

  get #secondDir(): string {
    return join(this.#lab.stateDir, 'second')
  }

  async #workstation(verb: Verb, standing: Standing | null): Promise<string> {
    const { chain, runbook, stateDir } = this.#lab
    const { goal, cells, exact, hungMs, built } = this.#way
    const waiting = this.#waiting
    const plan: Plan = {
      verb,
      procedure: isLater(goal) ? goal : 'migrate',
      runbook,
      stateDir: this.#at,
      run: verb === 'adopt' ? undefined : standing?.run,
      labDir: stateDir,
      chain,
      confirms: this.#staysAtGate ? [] : opened(goal, waiting),
      answer: isAbort(goal) ? 'declined' : 'later',
      faults:
        cells === null ? null : waiting.map(({ kind, point }, number) => ({ number, kind, point, exact })),
      hungMs,
      heard: this.heard,
      main,
      second: waiting.map((cell) => this.#secondTypes(cell, verb)),
    }
    const file = join(stateDir, 'plan.json')
    writeFileSync(file, JSON.stringify(plan))
    if (cells !== null) rmSync(this.heard, { force: true })
    const child = spawn(process.execPath, [workstationIn(built), file], { stdio: ['ignore', 'pipe', 'pipe'] })
    const ended = await outputOf(child, { says: `${verb}, struck`, timeoutMs: struckTimeoutMs })
    if (cells !== null) this.#hear(waiting)
    if (ended.code === null) return 'killed'
    if (ended.code !== 0) throw new Error(`the workstation itself fails with ${ended.code}: ${ended.stderr}`)
    return ended.stdout.trim()
  }

  /**
   * At the same workstation the second operator types the same command, and at another one adopts the run. Neither
   * approves a gate.
   */
  #secondTypes({ kind, place }: Cell, verb: Verb): readonly string[] {
    if (kind !== 'a second operator') return []
    return place === 'another workstation'
      ? typed(this.#lab, 'adopt', [], this.#secondDir)
      : typed(this.#lab, verb, [], this.#at)
  }

  /** These cells strike before the run continues, so it must stay at the gate until all have struck. */
  get #staysAtGate(): boolean {
    return this.#way.goal.startsWith('go on') && this.#waiting.length > 0
  }

  #hear(waiting: readonly Cell[]): void {
    if (!existsSync(this.heard)) return
    const lines = readFileSync(this.heard, 'utf8').trim().split('\n')
    const strikes = lines.map((line) => JSON.parse(line) as Strike)
    const numbers = new Set(strikes.map(({ number }) => number))
    for (const { number, point } of strikes) {
      const cell = waiting[number]
      if (cell !== undefined) this.#struck.push({ ...cell, point })
    }
    this.#waiting = waiting.filter((_, number) => !numbers.has(number))
  }

  async #evha(verb: Verb, stateDir: string, standing: Standing | null): Promise<string> {
    const { goal } = this.#way
    const stays = goal.startsWith('go on') && verb === 'migrate'
    const isBefore = isLater(goal) && verb === 'migrate'
    const gates = isBefore ? confirmed.migrate : confirmed[goal]
    const lab = isBefore ? { ...this.#lab, runbook: runbookBefore(this.#lab, goal) } : this.#lab
    const words = typed(lab, verb, stays ? [] : gates, stateDir)
    const run = standing === null || takesRunbook(verb) ? [] : [standing.run]
    const { code, stdout, stderr } = await evha([...words, ...run, '--json'])
    const last = stderr.trimEnd().split('\n').slice(-3).join(' ').replaceAll(/\s+/g, ' ')
    return `exit ${code}: ${failureIn(stdout) ?? last.slice(-200)}`
  }

  /** After the end an abandoned laptop wakes up, and must change nothing. */
  async #wakesUp(): Promise<void> {
    for (const stateDir of new Set([this.#left[0], this.#left.at(-1)])) {
      if (stateDir === undefined || stateDir === this.#at) continue
      const standing = standingIn(stateDir, this.#over)
      this.#told.push(`one that was left wakes up: ${await this.#evha('resume', stateDir, standing)}`)
    }
  }

  /** The same command is typed again after its end, and must change nothing either. */
  async #again(ended: Standing | null): Promise<void> {
    // A second restart or drill is a new run. A bootstrap does not begin again on an existing chain.
    if (ended?.final !== true || (isLater(this.#last) && !isOnBareHosts(this.#last))) return
    this.#told.push(`${this.#last} again: ${await this.#evha(this.#last, this.#at, ended)}`)
    const state = this.#standing?.state
    if (state !== ended.state)
      this.#broken.push(`typed again, ${this.#last} leads from ${ended.state} to ${state}`)
  }
}

/** The message of a failed command; null for a successful one, or without output. */
function failureIn(stdout: string): string | null {
  if (stdout.trim() === '') return null
  const { failure } = JSON.parse(stdout) as { readonly failure?: { readonly message: string } | null }
  return failure?.message ?? null
}
