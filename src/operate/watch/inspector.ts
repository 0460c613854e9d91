import { join } from 'node:path'
import { advice, cited } from '../../base/advice.ts'
import { failureOf } from '../../base/errors.ts'
import { submitWithinMs } from '../../chain/da/progress.ts'
import { comparedMax } from '../../check/inspect/chains.ts'
import { paceAmong } from '../../check/inspect/cluster.ts'
import { readPulse } from '../../check/inspect/pulse.ts'
import { inspectStanding, usualPace } from '../../check/inspect/standing.ts'
import { ifKnown } from '../../check/measured.ts'
import { restingLagMax } from '../../check/roster.ts'
import type { LastCheck, Snapshot, Standing } from '../../check/snapshot.ts'
import { judge, lastCheckAfter, type Verdict } from '../../check/verdict.ts'
import { ageMs, everyMs, type Reading, type Readings } from '../../check/watch/readings.ts'
import { type ClusterView, isOut, judgeReadings, viewOf } from '../../check/watch/view.ts'
import { withRunbook } from '../../run/with-runbook.ts'
import { everyNode, type Finding, shown, warns } from '../../step-kit/finding.ts'
import { orNull } from '../../step-kit/run-command.ts'
import { proxiesOf, tellProxy } from '../../traffic/proxies.ts'
import { askProxy } from '../../traffic/proxy-socket.ts'
import { afterLogins, snapshotOf } from '../check/check.ts'
import { keepLastCheck, readLastCheck } from '../check/last-check.ts'
import { repeat, type Session } from './session.ts'

/** What outlives an edit of the runbook. */
export interface Memory {
  lastCheck?: LastCheck
  /** When an inspection last ended in which every rule that can block was checked. */
  completeMs?: number
}

/** One of the slower inspections. */
interface Schedule {
  /** What the quicker readings show. A change makes the inspection due. */
  picture(view: ClusterView): string
  pauseMs(view: ClusterView): number
  readonly pauseMinMs: number
  inspect(): Promise<void>
}

const tickMs = 500
/** The pause while something is wrong. */
const troubleMs = 12_000

/** Keeps the readings of one runbook's cluster fresh. Each reading has its own loop, so a slow one delays no other. */
export class Inspector {
  readonly #session: Session
  readonly #stateDir: string
  readonly #memory: Memory
  readonly #readings: Readings
  #judged: { standing: Standing; snapshot: Snapshot | undefined; verdict: Verdict } | null = null
  #blockers = { ids: '', sinceMs: 0 }

  constructor(session: Session, stateDir: string, memory: Memory) {
    this.#session = session
    this.#stateDir = stateDir
    this.#memory = memory
    const names = session.context.nodes.map(({ spec }) => spec.name)
    this.#readings = {
      names,
      pace: null,
      pulses: new Map(),
      proxies: new Map(),
      standing: null,
      snapshot: null,
    }
  }

  view(): ClusterView {
    return viewOf(this.#readings, this.#session.context.now(), (standing, snapshot) => {
      if (this.#judged?.standing !== standing || this.#judged.snapshot !== snapshot)
        this.#judged = { standing, snapshot, verdict: this.#withCommands(judgeReadings(standing, snapshot)) }
      return this.#judged.verdict
    })
  }

  /** Returns when the session ends. */
  async run(tell: (text: string) => void): Promise<void> {
    const { context } = this.#session
    const { pulses, proxies } = this.#readings
    await Promise.all([
      ...context.nodes.map((host) =>
        repeat(context, everyMs.pulse, async () => {
          pulses.set(host.spec.name, await readPulse(context, host, pulses.get(host.spec.name) ?? null))
        }),
      ),
      ...proxiesOf(context).map((host) =>
        repeat(context, everyMs.proxy, async () => {
          proxies.set(
            host.spec.name,
            await orNull(context, () => this.#timed(() => tellProxy(context, host, askProxy))),
          )
        }),
      ),
      this.#follow(this.#standing, tell),
      this.#follow(this.#snapshot, tell),
    ])
  }

  readonly #standing: Schedule = {
    pauseMinMs: 1_000,
    picture: ({ members }) => {
      const head = Math.max(...members.map(({ pulse }) => pulse?.height ?? 0))
      const mayRest = this.#readings.pace?.mayRest === true
      const each = members.map(({ pulse, isRising }) => [
        pulse?.role,
        mayRest ? (pulse?.height ?? 0) >= head - restingLagMax : isRising,
      ])
      return `${each} ${this.#session.kept.map(({ access }) => access)}`
    },
    pauseMs: ({ produces, voting, members }) => {
      if (produces !== true) return everyMs.pulse
      return voting === members.length ? everyMs.standing : troubleMs
    },
    inspect: async () => {
      const { context } = this.#session
      this.#readings.pace ??= await paceAmong(context, context.nodes)
      const pace = this.#readings.pace ?? { ...usualPace, mayRest: true }
      this.#readings.standing = await this.#timed(() => inspectStanding(context, pace))
    },
  }

  readonly #snapshot: Schedule = {
    pauseMinMs: 5_000,
    picture: (view) =>
      [
        view.members.map(({ is }) => isOut(is)),
        view.verdict?.roster.leader,
        view.produces === false,
        view.proxies.map(({ status }) => status.open.length),
        this.#session.kept.map(({ access }) => access),
        this.#isDaLate(view),
      ].join(' '),
    pauseMs: ({ state, atMs }) => {
      // Each block is compared, however fast the chain is.
      const blocksMs = 0.8 * comparedMax.blocks * (this.#readings.pace ?? usualPace).blockTimeMs
      // A blocker that stays for days must not keep the hosts busy.
      const dueMs = state === 'healthy' ? Infinity : ageMs(this.#blockers.sinceMs, atMs) / 4
      return Math.max(troubleMs, Math.min(everyMs.snapshot, blocksMs, dueMs))
    },
    inspect: () => this.#takeSnapshot(),
  }

  async #takeSnapshot(): Promise<void> {
    const { context } = this.#session
    const { chain } = context.runbook
    // A record of its own, because a contradiction on DA blocks only the first check that sees it.
    const dir = join(this.#stateDir, 'watch')
    const last = this.#memory.lastCheck ?? readLastCheck(dir, chain)
    const reading = await this.#timed(() =>
      afterLogins(context, (reached, logins) => snapshotOf(context, reached, logins, last)),
    )
    const { value: snapshot, atMs } = reading
    this.#readings.snapshot = reading
    if (snapshot.nodes.some(({ settings }) => 'value' in settings)) this.#readings.pace = snapshot.pace
    const { roster, findings } = judge(snapshot)
    const heights = roster.seats.map(({ is, height }) => (is === 'in' ? height : null))
    this.#memory.lastCheck = lastCheckAfter(snapshot, heights, last)
    // Nothing takes a header back from DA, so the operator ends that alert by restarting the watcher.
    keepLastCheck(dir, chain, { ...this.#memory.lastCheck, contradicted: [] })
    if (!findings.some(({ id, level }) => id === 'host-lost' || (id === 'not-checked' && level !== 'notes')))
      this.#memory.completeMs = atMs
    const ids = findings.flatMap(({ id, level, host }) => (level === 'blocks' ? `${host} ${id}` : [])).join()
    if (ids !== this.#blockers.ids) this.#blockers = { ids, sinceMs: atMs }
  }

  #isDaLate({ members, atMs }: ClusterView): boolean {
    const [settings] =
      this.#readings.snapshot?.value.nodes.flatMap((node) => ifKnown(node.settings) ?? []) ?? []
    const sinceMs = members.find(({ role }) => role === 'leader')?.pulse?.unsubmittedSinceMs ?? atMs
    return settings !== undefined && atMs - sinceMs > submitWithinMs(settings.config) + everyMs.pulse
  }

  /** An inspection that fails leaves its last value to expire; the watcher goes on. */
  #follow({ picture, pauseMs, pauseMinMs, inspect }: Schedule, tell: (text: string) => void): Promise<void> {
    const { context } = this.#session
    let last = { picture: '', endedMs: 0, error: '' }
    return repeat(context, tickMs, async () => {
      const view = this.view()
      const now = picture(view)
      if (ageMs(last.endedMs, view.atMs) < (now === last.picture ? pauseMs(view) : pauseMinMs)) return
      const error = await inspect().then(
        () => '',
        (thrown: unknown) => failureOf(thrown).message,
      )
      if (error !== '' && error !== last.error && !context.signal.aborted)
        tell(`an inspection has failed: ${error}`)
      last = { picture: error === '' ? now : '', endedMs: context.now(), error }
    })
  }

  async #timed<T>(read: () => Promise<T>): Promise<Reading<T>> {
    const { now, signal } = this.#session.context
    const beganMs = now()
    const value = await read()
    // The questions that the end of the session has cut short look like faults of the hosts.
    signal.throwIfAborted()
    return { value, beganMs, atMs: now() }
  }

  /** Makes the cures ready to paste. A host without sudo gets one warning in place of a finding for each rule. */
  #withCommands(verdict: Verdict): Verdict {
    const { context, kept } = this.#session
    const limited = kept.flatMap(({ access, host }) => (access === 'without sudo' ? host.spec.name : []))
    const isLimit = ({ id, host }: Finding) =>
      id === 'not-checked' && (limited.includes(host) || (host === everyNode && limited.length > 0))
    const findings = [...verdict.findings.filter((one) => !isLimit(one)), ...limited.map(withoutSudo)].map(
      (one) => shown(one, withRunbook(one.cure, context.runbook.path, this.#stateDir)),
    )
    const isBlocked = findings.some(({ level }) => level === 'blocks')
    const state = limited.length > 0 && !isBlocked ? 'unknown' : verdict.state
    return { ...verdict, state, findings }
  }
}

const withoutSudo = (host: string): Finding =>
  warns('no-sudo', host, {
    what: 'the login has no sudo, so evha sees only its unit and its RPC',
    why: 'its vote, its disks, its settings and its access to DA are unknown',
    cure: advice`give the login sudo, or type ${cited('check')} from time to time with one that has it`,
    evidence: 'sudo refused a command',
  })
