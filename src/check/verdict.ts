import { advice, andThen, evha, ifSo } from '../base/advice.ts'
import { withoutHost } from '../base/errors.ts'
import { blocks, everyNode, type Finding, notes, warns } from '../step-kit/finding.ts'
import { diskUseAfter } from './disk-growth.ts'
import { limitsAfter } from './kept-limits.ts'
import { ifKnown, known, NotChecked, type Unknown } from './measured.ts'
import { type Roster, rosterOf } from './roster.ts'
import { fencedOut, membersAgree, namespacesRecorded } from './rules/agreement.ts'
import { sameChain, sameOnDa } from './rules/chains.ts'
import { clockRules } from './rules/clock.ts'
import { daRules } from './rules/da.ts'
import { guardRules, onUnfitHosts } from './rules/guard.ts'
import { blocksCome, leadersLast, membersAreIn, raftPorts, volumes } from './rules/members.ts'
import { behindDisagreement, sameMembers, strangerFindings } from './rules/membership.ts'
import { movesLead, outcomeRules, restoresFiles } from './rules/outcomes.ts'
import { behindOversized, oversizedRules } from './rules/oversized.ts'
import { disksLast, placesCanBeWritten } from './rules/places.ts'
import { ofCluster, type Rule } from './rules/rule.ts'
import { settingsRules } from './rules/settings.ts'
import { upkeepRules } from './rules/upkeep.ts'
import type { ChainSnapshot, LastCheck, Snapshot } from './snapshot.ts'

/** evha's word about a cluster. */
export interface Verdict {
  /**
   * `healthy`: every rule that can block was checked, and passed. `degraded`: blocks come, and a finding blocks.
   * `down`: no block comes. `unknown`: a rule that can block was not checked.
   */
  readonly state: 'healthy' | 'degraded' | 'down' | 'unknown'
  /** How many more members may fail before the chain stops. */
  readonly spare: number
  readonly roster: Roster
  readonly findings: readonly Finding[]
  /** The finding to begin with; null when nothing blocks. */
  readonly cause: Finding | null
  /** The findings of each rule and subject that could be judged. An absent finding is cured only if its case is here. */
  readonly cases: ReadonlyMap<string, readonly Finding[]>
}

const chainRules: readonly Rule<ChainSnapshot>[] = [blocksCome, membersAreIn, sameChain, leadersLast]

const rules: readonly Rule[] = [
  ...chainRules,
  ...outcomeRules,
  ...oversizedRules,
  raftPorts,
  volumes,
  sameMembers,
  sameOnDa,
  ofCluster('the execution clients', 'canBlock', ({ clients }) => known(clients)),
  ...daRules,
  ...settingsRules,
  membersAgree,
  namespacesRecorded,
  ...upkeepRules,
  placesCanBeWritten,
  disksLast,
  ...guardRules,
  ...clockRules,
  ofCluster("the members' ports", 'onlyWarns', ({ ports }) => known(ports)),
  ofCluster("users' connections", 'onlyWarns', ({ users }) => known(users)),
  ofCluster("the hosts' updates", 'onlyWarns', ({ updates }) => known(updates)),
  ofCluster('the proxies', 'canBlock', ({ route }) => known(route)),
]

export function judge(whole: Snapshot): Verdict {
  const strangers = strangerFindings(whole, rosterOf(whole))
  const nodes = whole.nodes.filter(({ spec }) => !strangers.some(({ host }) => host === spec.name))
  return verdictOf({ ...whole, nodes }, rules, strangers, [...fencedOut(whole), ...onUnfitHosts(whole)])
}

/** The same by the rules that need only the chain's part of the snapshot. */
export const judgeChain = (snapshot: ChainSnapshot): Verdict => verdictOf(snapshot, chainRules, [])

/** The rules that an unknown value has kept from judging. */
interface Unchecked {
  readonly host: string
  readonly missing: Unknown
  readonly rules: Pick<Rule, 'checks' | 'canBlock'>[]
}

function verdictOf<S extends ChainSnapshot>(
  snapshot: S,
  all: readonly Rule<S>[],
  more: readonly Finding[],
  /** Members whose fence or guard refuses their start. Their findings say why, and no repair would help. */
  fenced: readonly string[] = [],
): Verdict {
  const roster = rosterOf(snapshot)
  const judged: Finding[] = []
  const cases = new Map<string, readonly Finding[]>()
  const unchecked: Unchecked[] = []
  for (const rule of all)
    for (const { host, judge } of rule.cases(snapshot, roster)) {
      try {
        const findings = judge()
        cases.set(`${host}: ${rule.checks}`, findings)
        judged.push(...findings)
      } catch (thrown) {
        if (!(thrown instanceof NotChecked)) throw thrown
        if (thrown.missing.isWaived) continue
        const owner = snapshot.nodes.find((node) => Object.values(node).includes(thrown.missing))
        const at = host === everyNode ? (owner?.spec.name ?? host) : host
        // A refused login is the reason for all that is unknown of its host.
        const ofSeat = roster.seats.find(({ spec }) => spec.name === at)?.missing
        const missing = ofSeat?.cure === undefined ? thrown.missing : ofSeat
        const same = unchecked.find((one) => one.host === at && one.missing.unknown === missing.unknown)
        if (same === undefined) unchecked.push({ host: at, missing, rules: [rule] })
        else if (!same.rules.includes(rule)) same.rules.push(rule)
      }
    }
  const found = behindOversized(withCauses(behindDisagreement([...judged, ...more]), roster, fenced))
  const isBlocked = found.some(({ level }) => level === 'blocks')
  const hasTask = found.some(({ level, id }) => level === 'blocks' && id !== 'member-waits')
  const findings = [...found, ...unchecked.map((one) => notChecked(one, hasTask))]
  const cause = causeAmong(findings)
  const cannotRestart = roster.voting.filter(({ spec }) =>
    findings.some(({ id, host }) => id === 'start-files-lost' && host === spec.name),
  ).length
  return {
    state: stateOf(roster, isBlocked, cause),
    spare: Math.max(0, roster.voting.length - cannotRestart - roster.quorum),
    roster,
    findings,
    cause,
    cases,
  }
}

function stateOf({ produces }: Roster, isBlocked: boolean, cause: Finding | null): Verdict['state'] {
  if (produces === false) return 'down'
  if (produces === true && isBlocked) return 'degraded'
  return cause === null && produces === true ? 'healthy' : 'unknown'
}

/** Beside a finding that blocks it is a warning, so that the blockers are the things to do. */
function notChecked({ host, missing, rules: left }: Unchecked, isBlocked: boolean): Finding {
  const level = !left.some(({ canBlock }) => canBlock) ? notes : isBlocked ? warns : blocks
  return level('not-checked', host, {
    what: `not checked: ${withoutHost(host, missing.unknown)}`,
    why: 'evha could not measure this, and does not assume that it is fine',
    cure:
      missing.cure ??
      `see what keeps ${host === everyNode ? 'the hosts' : host} from answering: uptime; df -h; journalctl -p err -n 20`,
    evidence: `evha therefore could not check ${left.map(({ checks }) => checks).join('; ')}`,
  })
}

export const absences: readonly Finding['id'][] = [
  'member-stopped',
  'member-restarts',
  'member-silent',
  'member-stuck',
  'member-waits',
]

/** A repair refuses a host with one of these, so such a finding takes the place of the member's absence. */
export const hostCauses: readonly Finding['id'][] = [
  'volume-unmounted',
  'raft-port-closed',
  'disk-full',
  'read-only',
  'guard-leaked',
]

function withCauses(
  findings: readonly Finding[],
  { voting, quorum }: Roster,
  fenced: readonly string[],
): Finding[] {
  const has = (host: string, ids: readonly Finding['id'][]) =>
    findings.some((one) => one.host === host && ids.includes(one.id))
  return findings.flatMap((one) => {
    if (hostCauses.includes(one.id)) return [withAbsence(one, findings)]
    if (!absences.includes(one.id)) return [one]
    if (has(one.host, hostCauses) || fenced.includes(one.host)) return []
    if (voting.length >= quorum || !has(one.host, ['raft-off'])) return [one]
    const cure = advice`do not start it, because Raft is switched off in its files. Bring the other nodes back, ${andThen(evha('repair', { node: one.host }))}; if they are lost: ${ifSo(evha('recover'))}`
    return [{ ...one, id: 'member-waits' as const, cure }]
  })
}

/** The member's last words stay in sight, because they may tell of a second fault. */
function withAbsence(cause: Finding, findings: readonly Finding[]): Finding {
  const absence = findings.find(({ id, host }) => host === cause.host && absences.includes(id))
  if (absence === undefined) return cause
  return { ...cause, evidence: `${cause.evidence}. The member is out: ${absence.evidence}` }
}

/** What does harm first, then what makes other fixes fail, then the members, and last what only follows from those. */
const order: readonly (Finding['id'] | 'restores files' | 'moves the lead' | 'any other')[] = [
  'signs-alone',
  'chain-forked',
  'chain-gone-back',
  'chain-waits-for-clock',
  'members-unlisted',
  'not-a-member',
  ...hostCauses,
  'block-too-large',
  'restores files',
  'da-token-expired',
  'da-unreachable',
  'client-rules-differ',
  'client-silent',
  'member-forked',
  'member-state-broken',
  'member-stopped',
  'member-restarts',
  'member-stuck',
  'member-silent',
  'host-lost',
  'guard-in-doubt',
  'chain-down',
  'settings-differ',
  'start-files-lost',
  'moves the lead',
  'any other',
  'users-unserved',
  'blocks-slow',
  'da-not-submitted',
  'da-inclusion-stuck',
  'not-checked',
  'member-waits',
]

function causeAmong(findings: readonly Finding[]): Finding | null {
  function rank(one: Finding): number {
    if (movesLead(one)) return order.indexOf('moves the lead')
    if (restoresFiles(one)) return order.indexOf('restores files')
    return order.indexOf(order.includes(one.id) ? one.id : 'any other')
  }
  return findings.filter(({ level }) => level === 'blocks').sort((a, b) => rank(a) - rank(b))[0] ?? null
}

/** The place from which the next check continues. Heights count as compared only when every node took part. */
export function lastCheckAfter(
  {
    chains,
    onDa,
    nodes = [],
    spending,
    atMs = 0,
  }: Pick<Snapshot, 'chains' | 'onDa'> & Partial<Pick<Snapshot, 'nodes' | 'spending' | 'atMs'>>,
  heights: readonly (number | null)[],
  before: LastCheck | undefined,
): LastCheck {
  const [compared, read] = [ifKnown(chains), ifKnown(onDa)]
  const isComplete = compared !== undefined && !heights.includes(null)
  const differences = compared?.differences.map(({ height }) => height) ?? []
  return {
    height: isComplete ? Math.min(...heights.map((height) => height ?? 0)) : (before?.height ?? 0),
    differences: isComplete ? differences : [...new Set([...differences, ...(before?.differences ?? [])])],
    daHeight: read?.to ?? before?.daHeight ?? 0,
    contradicted:
      read === undefined
        ? (before?.contradicted ?? [])
        : [...read.earlier, ...read.contradicted].sort((a, b) => a - b).slice(0, contradictionsKept),
    limits: limitsAfter(nodes, before),
    spending: spending ?? before?.spending,
    diskUse: diskUseAfter(nodes, atMs, before?.diskUse),
  }
}

const contradictionsKept = 256
