import { readFileSync } from 'node:fs'
import type { Failure } from '../../base/errors.ts'
import { outdated } from '../../base/release.ts'
import { whoDrives } from '../../host/who.ts'
import { JournalCopies } from '../../journal/copies/copies.ts'
import { leaseDir, renewLease } from '../../journal/lease/commands.ts'
import { Lease } from '../../journal/lease/lease.ts'
import { inStateDirectory } from '../../journal/private-directory.ts'
import type { JournalRecord } from '../../journal/record.ts'
import { replaceFile } from '../../journal/write-file.ts'
import { type StateView, viewOf } from '../../machine/decider.ts'
import { abortNeedsOneHost } from '../../machine/way-out.ts'
import type { LeaseCheck } from '../../remote/under-lease.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { commandOn } from '../command-on.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import type { OpenRun } from '../state/open-run.ts'
import { snapshotOf } from '../state/rebuild.ts'
import { Heartbeat } from '../window/heartbeat.ts'
import type { World } from '../world.ts'
import type { LeasedHost } from './leased-host.ts'

/** The run's directory on a host. */
export const runDirOn = ({ paths }: Pick<NodeSpec, 'paths'>, run: string) => `${paths.evha}/runs/${run}`

/** How many hosts must have a run's lease and its journal. */
export function hostsNeeded(
  records: readonly JournalRecord[],
  runbook: Pick<LoadedRunbook, 'quorum' | 'source' | 'chain' | 'nodes'>,
  isAbort: boolean,
): number {
  const procedure = procedureIn(records)
  const needsOne =
    procedure.rank === 'lastResort' ||
    (isAbort && abortNeedsOneHost(procedure, viewOf(snapshotOf({ records, runbook }))))
  return needsOne ? 1 : runbook.quorum
}

/** How long the last lines may take to arrive when the process ends. */
const settleMs = 3_000
/** The interval of the holder's sign of life, by which another process knows whether it is alive. */
const renewEveryMs = 3_000
/** How many holds a workstation remembers; each killed process leaves one. */
const holdsMax = 50

/** This process's hold over the run on the hosts: the lease, and the copies of the journal under it. */
export class RunLease {
  readonly #run: OpenRun
  readonly #doors: readonly LeasedHost[]
  readonly #leaseCheck: LeaseCheck
  readonly #lease: Lease
  readonly #quorum: number
  readonly #world: Pick<World, 'clock' | 'random'>
  readonly #tell: (text: string) => void
  readonly #onNewer: (release: string) => void
  #heartbeat: Heartbeat | null = null
  readonly #known: ReadonlyMap<string, number>
  #copies: JournalCopies | null = null
  /** A majority of the hosts has a copy of the journal. */
  #isFound: boolean
  #epoch = 0
  #isQuiet = false

  /** `known`: how many lines of the journal each host already had. */
  constructor(
    run: OpenRun,
    doors: readonly LeasedHost[],
    leaseCheck: LeaseCheck,
    world: Pick<World, 'clock' | 'random'>,
    tell: (text: string) => void,
    known: ReadonlyMap<string, number>,
    isAbort = false,
    mayDowngrade = false,
  ) {
    this.#onNewer = (newer) => {
      const command = commandOn(isAbort ? 'abort' : 'resume', run.files.run, run.stateDir)
      if (!mayDowngrade) throw outdated(newer, command)
    }
    this.#known = known
    this.#quorum = hostsNeeded(run.journal.records, run.runbook, isAbort)
    this.#isFound = known.size >= this.#quorum
    this.#run = run
    this.#doors = doors
    this.#leaseCheck = leaseCheck
    this.#tell = tell
    this.#world = world
    this.#lease = new Lease(this.#places(), this.#quorum, leaseCheck, world.clock)
  }

  /** 0 before the process holds the run. */
  get epoch(): number {
    return this.#epoch
  }

  /** Why this process may no longer change anything; null while it may. */
  get lost(): Failure | null {
    return this.#leaseCheck.lost
  }

  /** Aborts once another process has taken the run. */
  get signal(): AbortSignal {
    return this.#leaseCheck.signal
  }

  /**
   * Prepares a step: before any step that may change hosts, this process must hold the run. Throws EvhaError 'locked'
   * when another one holds it.
   */
  async before({ tags }: StateView, signal?: AbortSignal): Promise<void> {
    if (tags.has('untouched')) return
    if (this.#epoch === 0) await this.take(signal)
    if (!this.#isFound) {
      // The run must be on the hosts before its first change there. An earlier process may have died after it took the
      // lease and before it wrote a copy.
      await this.kept(signal)
      this.#isFound = true
    }
    if (tags.has('leaves-hosts')) await this.#leaveHosts(signal)
  }

  /** Takes the lease, records it, and starts the copies of the journal. */
  async take(signal?: AbortSignal): Promise<void> {
    const { files, journal, runbook, procedure } = this.#run
    const holder = Math.floor(this.#world.random() * 2 ** 48).toString(16)
    const { facts } = snapshotOf({ records: journal.records, runbook }).context
    // A run that needs a majority asks every host, because a lost one may be back.
    const lost = procedure.rank === 'lastResort' ? (procedure.lost?.(facts) ?? []) : []
    const doors = this.#doors.filter(({ spec }) => !lost.includes(spec.name))
    const { epoch, by } = await this.#lease.take(
      {
        run: files.run,
        onCluster: procedure.worksOn === 'cluster',
        ...(procedure.rank === undefined
          ? {}
          : { ignores: procedure.rank === 'upkeep' ? 'committedClaim' : 'anyClaim' }),
        without: lost,
        onNewer: this.#onNewer,
        by: whoDrives(),
        holder,
        dead: this.#remember(holder),
        waiting: (other, seconds) =>
          this.#tell(
            `${other.by} has held the run since ${other.since} and may be gone: taking the run over in ${seconds} s, unless it answers`,
          ),
      },
      signal,
    )
    this.#epoch = epoch
    this.#heartbeat = this.#keepAlive(doors)
    // This record comes before any copy: if hosts knew of a run whose journal has no lease, a later process could not
    // find out whether the run was ended.
    journal.append({ type: 'lease', epoch, by })
    const places = doors.map(({ spec, remote }) => ({ remote, dir: runDirOn(spec, files.run) }))
    this.#copies = new JournalCopies(
      journal,
      runbook.text,
      places,
      this.#quorum,
      this.#known,
      this.#world.clock,
    )
  }

  /** Returns when a majority of the hosts has the whole journal. */
  async kept(signal?: AbortSignal): Promise<void> {
    await this.#copies?.kept(signal)
  }

  /** While the chain is down, lines are copied only when a step waits for them. */
  quiet(isQuiet: boolean): void {
    if (this.#isQuiet === isQuiet) return
    this.#isQuiet = isQuiet
    this.#copies?.quiet(isQuiet)
  }

  /** Sends the last lines and gives the lease back. */
  async end(): Promise<void> {
    if (this.lost === null) await this.#copies?.settle(settleMs)
    await this.#copies?.stop()
    await this.#heartbeat?.stop()
    await this.#lease.end()
  }

  /** evha's directory is about to be removed from every host, so this process must write nothing there any more. */
  async #leaveHosts(signal?: AbortSignal): Promise<void> {
    await this.#copies?.kept(signal).catch(() => undefined)
    await this.#copies?.stop()
    await this.#heartbeat?.stop()
    this.#heartbeat = null
  }

  /** From now on the holder sends a sign of life to every host. The steps report a host that does not answer. */
  #keepAlive(doors: readonly LeasedHost[]): Heartbeat {
    const listeners = doors.map(({ spec, remote }) => ({
      remote,
      command: renewLease(leaseDir(spec.paths)),
    }))
    return new Heartbeat(listeners, {
      clock: this.#world.clock,
      everyMs: renewEveryMs,
      heard: (host, answer) => this.#lease.heard(host, answer),
      silent: () => undefined,
    })
  }

  #places() {
    return this.#doors.map(({ spec, unchecked }) => ({ remote: unchecked, dir: leaseDir(spec.paths) }))
  }

  /**
   * Records the new hold before taking it, and returns the earlier ones of this workstation. Their processes are dead,
   * because this one has the lock of the state directory.
   */
  #remember(holder: string): string[] {
    const { holds } = this.#run.files
    const before = readLines(holds)
    const text = `${[...before, holder].slice(-holdsMax).join('\n')}\n`
    inStateDirectory(() => replaceFile(holds, text))
    return before
  }
}

function readLines(path: string): string[] {
  try {
    return readFileSync(path, 'utf8').split('\n').filter(Boolean)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
}
