import { memberNeverIn } from '../evnode/log/errors.ts'
import { killForGood, startAgain } from '../host/systemd/systemd.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { explainStatus, type MemberStatus, readLastFatalError } from './members.ts'
import { daWaitMs } from './start.ts'

/** After this many restarts a member is left to the operator. */
const curesMax = 2
/** systemd restarts a node one second after it exits; a node that is down for longer than this stays down. */
const downMs = 5_000
/**
 * A started node waits up to 30 s for headers over P2P before it serves or produces (node.md: P2P wait); a lazy chain
 * may rest one interval longer.
 */
const silentMs = 35_000
/**
 * A leader without a block for this long, plus a lazy chain's interval, has stalled silently (node.md: Silent stall).
 */
const stallMs = 40_000

/** The running process and the one before it, which has the reason for its exit. */
const invocationsMax = 2

interface MemberProgress {
  height: number
  /** When its head last rose, or when it was first seen or restarted. */
  roseMs: number
  /** When its unit stopped being active; null while it is active. */
  downSinceMs: number | null
  /** Its last processes since its head rose or it was restarted, oldest first. */
  invocations: readonly string[]
  cures: number
  why: string
  /** The last error of its process before the latest restart. */
  words: string
}

/** The cluster that a healer works on. */
export interface ToHeal {
  readonly quorum: number
  /** N: a member is in when its head is above it. */
  readonly last: number
  /** How long a lazy chain without transactions makes no block; 0 for any other chain. */
  readonly lazyMs: number
  /** What an answer of the slowest DA node takes; a node that waits for DA is not silent. */
  readonly daAnswerMs?: number | undefined
  /** Moves the Raft directory of a stopped member aside and makes one with which it can join. */
  bootstrapAgain(host: Host): Promise<void>
}

/**
 * Restarts members that do not come in by themselves: a unit that nobody restarts, a node that serves nothing, a late
 * joiner that exits at every start, a leader that makes no block. It restarts one at a time. Except for a stalled
 * leader, it does so only while a quorum of others is led and rises above N. After a limited number of attempts it
 * reports which members are missing and why.
 */
export class Healer {
  readonly #context: CommonContext
  readonly #cluster: ToHeal
  readonly #members = new Map<string, MemberProgress>()

  constructor(context: CommonContext, cluster: ToHeal) {
    this.#context = context
    this.#cluster = cluster
  }

  /** Why each member that is still out is not in, by name. */
  givenUp(): Record<string, string> {
    const nowMs = this.#context.now()
    return Object.fromEntries(
      [...this.#members]
        .filter(([, one]) => one.why !== '' && nowMs - one.roseMs > downMs)
        .map(([name, { why, cures, words }]) => {
          const tried = cures === 0 ? '' : `; restarted ${cures === 1 ? 'once' : `${cures} times`}`
          return [name, `${why}${tried}${words === '' ? '' : `; the node logged: ${words}`}`]
        }),
    )
  }

  /** Takes the latest look at all members and restarts at most one. */
  async round(seen: readonly MemberStatus[]): Promise<void> {
    for (const one of seen) this.#note(one)
    const well = seen.filter((one) => this.#isWell(one))
    for (const one of seen) if (well.includes(one)) this.#of(one).why = ''
    const sick = seen.find(
      (one) => !well.includes(one) && !mayLead(one) && this.#mayCure(one) && this.#isOverdue(one),
    )
    const others = well.filter((one) => one !== sick)
    if (sick !== undefined && others.length >= this.#cluster.quorum && this.#areLed(others))
      return this.#cure(sick)
    const leader = seen.find((one) => one.isLeader && this.#mayCure(one))
    if (leader !== undefined && this.#isStalled(seen)) await this.#cure(leader)
  }

  /** A node may be slow to say that it leads, but rising heads prove that somebody makes blocks. */
  #areLed(members: readonly MemberStatus[]): boolean {
    const roseMs = Math.max(...members.map((one) => this.#of(one).roseMs))
    return members.some(({ isLeader }) => isLeader) || this.#passed(roseMs) < downMs + this.#cluster.lazyMs
  }

  #of({ host }: MemberStatus): MemberProgress {
    const { name } = host.spec
    const known = this.#members.get(name)
    if (known !== undefined) return known
    const first = {
      height: 0,
      roseMs: this.#context.now(),
      downSinceMs: null,
      invocations: [],
      cures: 0,
      why: '',
      words: '',
    }
    this.#members.set(name, first)
    return first
  }

  #note(seen: MemberStatus): void {
    const one = this.#of(seen)
    const nowMs = this.#context.now()
    if ((seen.height ?? 0) > one.height) {
      one.height = seen.height ?? 0
      one.roseMs = nowMs
      one.invocations = []
    }
    const invocation = seen.unit?.invocation ?? ''
    if (invocation !== '' && invocation !== one.invocations.at(-1))
      one.invocations = [...one.invocations, invocation].slice(-invocationsMax)
    one.downSinceMs = seen.unit?.active === 'active' ? null : (one.downSinceMs ?? nowMs)
    one.why = explainStatus(seen, 'heal')
  }

  #isWell(seen: MemberStatus): boolean {
    const { height, roseMs } = this.#of(seen)
    return (
      seen.height !== null &&
      height > this.#cluster.last &&
      this.#passed(roseMs) < silentMs + this.#cluster.lazyMs
    )
  }

  #passed(sinceMs: number): number {
    return this.#context.now() - sinceMs
  }

  #mayCure(seen: MemberStatus): boolean {
    return seen.reason !== 'hostUnreachable' && this.#of(seen).cures < curesMax
  }

  #isOverdue(seen: MemberStatus): boolean {
    const { downSinceMs, roseMs } = this.#of(seen)
    if (downSinceMs !== null) return this.#passed(downSinceMs) >= downMs
    // The heads of a lazy chain may rest, but a node that reports no head is silent all the same.
    return (
      this.#passed(roseMs) >=
      silentMs + daWaitMs(this.#cluster.daAnswerMs) + (seen.height === null ? 0 : this.#cluster.lazyMs)
    )
  }

  /** No head rises although a member leads. */
  #isStalled(seen: readonly MemberStatus[]): boolean {
    const roseMs = Math.max(...seen.map((one) => this.#of(one).roseMs))
    return this.#passed(roseMs) >= stallMs + (this.#cluster.daAnswerMs ?? 0) + this.#cluster.lazyMs
  }

  async #cure(seen: MemberStatus): Promise<void> {
    const context = this.#context
    const { host } = seen
    const one = this.#of(seen)
    one.cures += 1
    // A member that exits at every start may be running at this moment.
    const exits = seen.reason === 'unitNotRunning' || one.invocations.length > 1
    const words = exits ? await readLastFatalError(context, host, one.invocations) : ''
    // Without last words in the journal, a member that exits after its first restart is taken for one that can never join.
    const isNeverIn = words === '' ? exits && one.cures > 1 : memberNeverIn(words)
    one.words = words
    context.tell(
      `${host.spec.name}: ${one.why || 'it leads and makes no block'}; ${isNeverIn ? 'evha makes a new Raft directory and starts it' : 'it is restarted'} (${one.cures} of ${curesMax})`,
    )
    await runOk(context, host, killForGood(host.spec.unit))
    if (isNeverIn) await this.#cluster.bootstrapAgain(host)
    await runOk(context, host, startAgain(host.spec.unit))
    one.roseMs = context.now()
    one.downSinceMs = null
    one.invocations = []
  }
}

/** A node that says it leads but reports no head may really lead; one whose head stays behind does not. */
const mayLead = ({ isLeader, height }: MemberStatus) => isLeader && height === null
