import { duration } from '../../base/time-words.ts'
import { type Finding, type ShownFinding, shown } from '../../step-kit/finding.ts'
import type { Absence } from '../roster.ts'
import { absences } from '../verdict.ts'
import { ageMs } from './readings.ts'
import { type ClusterView, isOut } from './view.ts'

export interface WatchEvent {
  readonly event: 'state' | 'leader' | 'member' | 'found' | 'gone' | 'repair' | 'note'
  readonly says: string
  readonly state?: ClusterView['state']
  readonly node?: string
  readonly oldLeader?: string
  readonly finding?: ShownFinding
  readonly run?: string
}

export const absenceInWords: Readonly<Record<Absence, string>> = {
  hostLost: 'its host does not answer',
  alone: 'it runs without Raft',
  refuses: 'a block does not match its state',
  stopped: 'its unit is stopped',
  restarts: 'its process has exited',
  silent: 'it does not answer',
  cutOff: 'the leader cannot reach it over Raft',
  stuck: 'its height does not rise',
}

export const forks: readonly Finding['id'][] = [
  'chain-forked',
  'member-forked',
  'da-contradicts',
  'signs-alone',
  'guard-leaked',
]

const memberOut: readonly Finding['id'][] = [...absences, 'member-state-broken', 'host-lost']
const ofStanding: readonly Finding['id'][] = [...memberOut, 'chain-down', 'leaders-lost', 'no-cluster']

/** A failover is over by then, and wakes nobody. */
const lastsMs = 10_000
const pauseMinMs = 4_000

/** A member that crashes in a loop is out for another reason at each inspection. */
const keyOf = ({ id, level, host }: Finding) => `${memberOut.includes(id) ? 'out' : id} ${level} ${host}`

interface Tracked {
  readonly finding: ShownFinding
  /** The case of the rule that made it. */
  readonly judgedIn: string | undefined
  readonly sinceMs: number
  readonly seenMs: number
  readonly isAnnounced: boolean
}

/** Turns successive views into events. */
export class EventTracker {
  leaderChanges = 0
  #leader: string | null = null
  #state: ClusterView['state'] | null = null
  #knownMs: number | null = null
  #pauseMs = 0
  readonly #out = new Set<string>()
  readonly #guardActions = new Map<string, number>()
  readonly #findings = new Map<string, Tracked>()

  next(view: ClusterView): WatchEvent[] {
    return [
      ...this.#ofMembers(view),
      ...this.#ofGuards(view),
      ...this.#ofPause(view),
      ...this.#ofLeader(view),
      ...this.#ofState(view),
      ...this.#found(view),
      ...this.#gone(view),
    ]
  }

  #ofMembers({ members }: ClusterView): WatchEvent[] {
    return members.flatMap(({ name, is, isRising }) => {
      if (isOut(is) === this.#out.has(name) || (is === 'unknown' && !isRising)) return []
      if (!this.#out.delete(name)) this.#out.add(name)
      const says =
        is === 'in'
          ? 'votes again'
          : is === 'unknown'
            ? 'follows again'
            : `does not vote: ${absenceInWords[is]}`
      return { event: 'member', node: name, says: `${name} ${says}` } as const
    })
  }

  #ofGuards({ members }: ClusterView): WatchEvent[] {
    return members.flatMap(({ name, guard }) => {
      if (guard === null) return []
      const before = this.#guardActions.get(name) ?? guard.actions
      this.#guardActions.set(name, guard.actions)
      if (guard.actions === before || guard.said === '') return []
      return { event: 'note', node: name, says: `the guard of ${name}: ${guard.said}` } as const
    })
  }

  /** A pause may be over before any inspection calls the chain down. */
  #ofPause({ produces, blockAgeMs }: ClusterView): WatchEvent[] {
    const pauseMs = this.#pauseMs
    this.#pauseMs = produces === true ? 0 : Math.max(pauseMs, blockAgeMs ?? 0)
    if (produces !== true || pauseMs < (blockAgeMs ?? pauseMs) + pauseMinMs) return []
    return [
      {
        event: 'note',
        says: `the chain makes blocks again, after at least ${duration(pauseMs)} of downtime`,
      },
    ]
  }

  #ofLeader({ leader: node }: ClusterView): WatchEvent[] {
    const oldLeader = this.#leader
    if (node === null || node === oldLeader) return []
    this.#leader = node
    if (oldLeader === null) return [{ event: 'leader', node, says: `${node} leads` }]
    this.leaderChanges += 1
    return [{ event: 'leader', node, oldLeader, says: `failover: ${node} leads in place of ${oldLeader}` }]
  }

  /** After each change the state is unknown for the moment that an inspection takes. */
  #ofState({ state, atMs }: ClusterView): WatchEvent[] {
    if (state !== 'unknown' || this.#knownMs === null) this.#knownMs = atMs
    if (state === this.#state || (state === 'unknown' && ageMs(this.#knownMs, atMs) < lastsMs)) return []
    this.#state = state
    return [
      { event: 'state', state, says: `the cluster${state === 'unknown' ? "'s state" : ''} is ${state}` },
    ]
  }

  #found(view: ClusterView): WatchEvent[] {
    const cases = [...(view.verdict?.cases ?? [])]
    return view.findings.flatMap(({ fix: _, ...found }) => {
      const finding = shown(found)
      if (finding.level === 'notes') return []
      const key = keyOf(finding)
      const { sinceMs = view.atMs, isAnnounced: wasAnnounced = false } = this.#findings.get(key) ?? {}
      const isAnnounced = wasAnnounced || isConfirmed(finding, sinceMs, view)
      const judgedIn = cases.find(([, found]) => found.some((one) => keyOf(one) === key))?.[0]
      this.#findings.set(key, { finding, judgedIn, sinceMs, seenMs: view.atMs, isAnnounced })
      if (isAnnounced === wasAnnounced) return []
      const { level, host, what, cure } = finding
      return {
        event: 'found',
        node: host,
        finding,
        says: `${level}: ${host}: ${what}; fix: ${cure}`,
      } as const
    })
  }

  #gone(view: ClusterView): WatchEvent[] {
    return [...this.#findings].flatMap(([key, tracked]) => {
      const { finding, seenMs, isAnnounced } = tracked
      if (ageMs(seenMs, view.atMs) < lastsMs || (isAnnounced && !isCured(tracked, view))) return []
      this.#findings.delete(key)
      const { host, what } = finding
      return isAnnounced
        ? ({ event: 'gone', node: host, finding, says: `resolved: ${host}: ${what}` } as const)
        : []
    })
  }
}

/** One inspection may have met an election, so a later one must agree. */
function isConfirmed({ id, level }: Finding, sinceMs: number, { inspectedMs, atMs }: ClusterView): boolean {
  if (forks.includes(id)) return true
  if (level !== 'blocks' && id !== 'not-checked') return atMs >= sinceMs + lastsMs
  const isQuick = ofStanding.includes(id) || inspectedMs.snapshot === 0
  return inspectedMs[isQuick ? 'standing' : 'snapshot'] >= sinceMs + lastsMs
}

/** A finding also vanishes when its rule cannot be checked. That is no cure. */
function isCured({ finding, judgedIn }: Tracked, { verdict, produces, members }: ClusterView): boolean {
  if (verdict === null || produces !== true) return false
  if (judgedIn === undefined || verdict.state === 'healthy') return true
  const member = members.find(({ name }) => name === finding.host)
  if (member !== undefined && isOut(member.is)) return false
  return verdict.cases.has(judgedIn) || (memberOut.includes(finding.id) && member?.isRising === true)
}
