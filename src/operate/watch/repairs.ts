import { type Advice, advice, evha } from '../../base/advice.ts'
import { changes, sh } from '../../base/command.ts'
import { failureOf } from '../../base/errors.ts'
import { outdatedInWords } from '../../base/release.ts'
import { WhyNot } from '../../base/why-not.ts'
import type { WatchEvent } from '../../check/watch/events.ts'
import { ageMs } from '../../check/watch/readings.ts'
import { graceMs, whyNoRepair } from '../../check/watch/repair-rule.ts'
import { type ClusterView, isOut } from '../../check/watch/view.ts'
import { newerOn } from '../../cluster/member/noted-release.ts'
import { readLock } from '../../journal/lock.ts'
import { putAwayMark } from '../../journal/put-away.ts'
import { readJournal } from '../../journal/read-journal.ts'
import { runFiles } from '../../journal/runs.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import type { DriveOptions } from '../../run/api.ts'
import { commandOn } from '../../run/command-on.ts'
import { abortRun, startRun } from '../../run/drive/drive.ts'
import { openRunOn } from '../../run/hold/lock-of.ts'
import { silentObserver } from '../../run/observer.ts'
import { repair } from '../../run/procedures/repair.ts'
import { unfinishedBeside } from '../../run/state/other-runs.ts'
import { withRunbook } from '../../run/with-runbook.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import type { AskedRepair } from '../../steps/repair/facts.ts'
import { repeat } from './session.ts'

export interface RepairOptions {
  readonly stateDir: string
  readonly ask: PassphraseOf
  /** How many repairs have ended in each way. */
  readonly counts: { repaired: number; failed: number }
  view(): ClusterView
  emit(event: WatchEvent): void
}

const [tickMs, againMs] = [1_000, 30_000]
/** Another watcher's repair has its lease by then. */
const apartSeconds = 300

const unclaimed: Readonly<Record<string, string>> = {
  recent: `a watcher already began to repair it in the last ${apartSeconds / 60} minutes`,
  spent: 'watchers already began to repair it twice in the last 24 hours',
}

/** Starts the ordinary `repair` for members that stay out, one at a time. */
export class Repairs {
  readonly #context: StepContext
  readonly #options: RepairOptions
  readonly #outSinceMs = new Map<string, number>()
  readonly #lastSaid = new Map<string, string>()
  #triedMs = 0
  #mayHaveOpenRun = true

  constructor(context: StepContext, options: RepairOptions) {
    this.#context = context
    this.#options = options
  }

  run(): Promise<void> {
    const context = this.#context
    return repeat(context, tickMs, async () => {
      const due = this.#due()
      if ((due.length === 0 && !this.#mayHaveOpenRun) || ageMs(this.#triedMs, context.now()) < againMs) return
      try {
        await this.#abortOwnRuns()
        for (const host of due) if (await this.#tryRepair(host)) break
        await this.#abortOwnRuns()
      } catch (thrown) {
        context.signal.throwIfAborted()
        this.#say(`no repair can begin: ${failureOf(thrown).message}`)
      }
      this.#triedMs = context.now()
    })
  }

  /** A host that returns gets the full grace again. */
  #due(): Host[] {
    const { members, atMs } = this.#options.view()
    for (const { name, is } of members) {
      if (is === 'in') this.#lastSaid.delete(name)
      if (is === 'in' || is === 'hostLost') this.#outSinceMs.delete(name)
      else if (isOut(is) && !this.#outSinceMs.has(name)) this.#outSinceMs.set(name, atMs)
    }
    return this.#context.nodes.filter(
      ({ spec }) => atMs - (this.#outSinceMs.get(spec.name) ?? atMs) >= graceMs,
    )
  }

  /** False when no repair was begun. */
  async #tryRepair(host: Host): Promise<boolean> {
    const node = host.spec.name
    const view = this.#options.view()
    const why =
      whyNoRepair(view, node, this.#outSinceMs.get(node) ?? view.atMs) ??
      (await this.#outdated()) ??
      (await this.#otherRun()) ??
      (await this.#claim(host))?.why
    if (why !== undefined) {
      this.#say(advice`${node} is not repaired: ${why}. Type: ${evha('check')}`, { node })
      return false
    }
    const without = view.members.flatMap(({ name, is }) => (name === node || is === 'in' ? [] : name))
    await this.#repair({ node, without, isUnattended: true })
    this.#outSinceMs.delete(node)
    return true
  }

  /** The run would refuse too, but only after it has been counted and opened. */
  async #outdated(): Promise<string | null> {
    const newer = await newerOn(this.#context)
    return newer === null ? null : `${outdatedInWords(newer)}; install that version for the watcher`
  }

  async #otherRun(): Promise<string | null> {
    const { runbook, nodes } = this.#context
    const { stateDir } = this.#options
    if (this.#isLocked()) return 'another evha process is working on the chain'
    const [here] = this.#openRuns()
    if (here !== undefined) return `the run ${here.files.run} is not finished`
    const there = await openRunOn(runbook, nodes)
    if (there === null || putAwayMark(runFiles(stateDir, there.run)) !== null) return null
    return `the run ${there.run} of ${there.by} is not finished`
  }

  async #claim(host: Host): Promise<WhyNot | null> {
    const claim = sh('claim-repair.sh', { evha: host.spec.paths.evha, apartSeconds: String(apartSeconds) })
    const answer = await runOk(this.#context, host, changes('count a repair by a watcher', claim))
    return answer === 'claimed' ? null : new WhyNot(unclaimed[answer] ?? 'its repairs cannot be counted')
  }

  async #repair(asked: AskedRepair): Promise<void> {
    const { stateDir, counts } = this.#options
    const { node } = asked
    const about: { node: string; run?: string } = { node }
    const options = this.#driveOptions((run) => {
      about.run = run
      this.#say(`repairing ${node}: ${commandOn('status --watch', run, stateDir)}`, about)
    })
    this.#mayHaveOpenRun = true
    const failure = await startRun(repair, this.#context.runbook.path, { ...options, asked }).then(
      (end) => (end.exitCode === 0 ? null : (end.failure?.message ?? `it is ${end.outcome}`)),
      (thrown: unknown) => failureOf(thrown).message,
    )
    counts[failure === null ? 'repaired' : 'failed'] += 1
    const verb = failure !== null && this.#context.signal.aborted ? 'resume' : 'report'
    const next = about.run === undefined ? evha('check') : commandOn(verb, about.run, stateDir)
    this.#say(
      failure === null
        ? advice`${node} is repaired: ${next}`
        : advice`the repair of ${node} has failed: ${failure}. Type: ${next}`,
      about,
    )
  }

  /** An open run would refuse the operator's next command. A run that waits for a person stays as it is. */
  async #abortOwnRuns(): Promise<void> {
    if (this.#isLocked() || this.#context.signal.aborted) return
    for (const { files, needsPerson } of this.#openRuns()) {
      if (needsPerson) continue
      const asked = readJournal(files.dir).header.asked as Partial<AskedRepair> | null | undefined
      if (asked?.isUnattended !== true) continue
      const { run, outcome } = await abortRun(files.run, this.#driveOptions())
      this.#say(`the watcher's unfinished repair ${run} is ${outcome}`, { run })
    }
    this.#mayHaveOpenRun = false
  }

  #openRuns() {
    return unfinishedBeside(this.#options.stateDir, { chain: this.#context.runbook.chain, run: '' })
  }

  #isLocked(): boolean {
    return (readLock(this.#options.stateDir, this.#context.runbook.chain)?.liveness ?? 'dead') !== 'dead'
  }

  #driveOptions(opened?: (run: string) => void): DriveOptions {
    const { signal, runbook } = this.#context
    return {
      stateDir: this.#options.stateDir,
      confirms: new Map([['repair', runbook.chain]]),
      approver: { isNobody: () => true, ask: () => Promise.resolve('later') },
      observer: { ...silentObserver, opened: ({ id }) => opened?.(id) },
      passphraseOf: this.#options.ask,
      stopNow: signal,
      stopSoon: () => signal.aborted,
    }
  }

  /** Says each reason once. */
  #say(said: Advice, about: { readonly node?: string; readonly run?: string } = {}): void {
    const says = withRunbook(said, this.#context.runbook.path, this.#options.stateDir)
    if (this.#lastSaid.get(about.node ?? '') === says) return
    this.#lastSaid.set(about.node ?? '', says)
    this.#options.emit({ event: 'repair', says, ...about })
  }
}
