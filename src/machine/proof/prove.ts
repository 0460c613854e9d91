import { type Edge, edges, states } from '../graph.ts'
import { withUsers } from '../users.ts'
import type { HostNeeds } from '../way-out.ts'
import type { ClusterProof } from './cluster/prove.ts'
import type { Beside } from './moves.ts'
import { Pilots } from './pilot.ts'
import { printedDeadEnds } from './printed.ts'
import { type Searched, search } from './search.ts'
import type { Subject } from './subject.ts'
import { type Ungated, ungatedEdges, unhandled, unreachable, withoutEffect, wrongApprovals } from './table.ts'
import { deadEnds, noWayBack, noWayForward, standstills } from './ways.ts'
import { sizeOf } from './world.ts'

/** An error in a machine, and the way to it. */
export interface Finding {
  readonly law: string
  readonly says: string
  /** The counter-example, one sentence for each event; empty when the table itself is wrong. */
  readonly path: readonly string[]
}

/** The size of one search. */
export interface Count {
  readonly nodes: number
  readonly beside: string
  readonly moments: number
  readonly moves: number
  readonly worlds: number
}

/** The result for one machine. */
export interface MachineProof {
  readonly name: string
  readonly states: number
  readonly edges: number
  readonly irreversibleEdges: readonly Edge[]
  readonly ungated: readonly Ungated[]
  readonly deadEnds: readonly string[]
  readonly unreachable: readonly string[]
  readonly unhandled: readonly string[]
  readonly withoutEffect: readonly string[]
  readonly searched: readonly Count[]
  readonly findings: readonly Finding[]
  readonly ok: boolean
}

export interface Proof {
  readonly machines: readonly MachineProof[]
  /** The running cluster with its guards; null when it was not searched. */
  readonly cluster: ClusterProof | null
  readonly ok: boolean
}

/** The cluster sizes that a runbook allows. */
export const sizes = [3, 5, 7] as const

/** A procedure that can be searched, whatever its hosts are like. */
export interface Provable {
  /** With `needs` it also follows the commands that evha prints for lost hosts. */
  prove(nodes: readonly number[], needs?: HostNeeds): MachineProof
}

export const provable = <W>(subject: Subject<W>): Provable => ({
  prove: (nodes, needs) => proveMachine(subject, nodes, needs),
})

/** Searches the machines for clusters of the given sizes. The function is pure: no host, no file, no clock. */
export function prove(all: readonly Provable[], nodes: readonly number[] = sizes): Proof {
  const machines = all.map((one) => one.prove(nodes))
  return { machines, cluster: null, ok: machines.every((one) => one.ok) }
}

export const withCluster = ({ machines, ok }: Proof, cluster: ClusterProof): Proof => ({
  machines,
  cluster,
  ok: ok && cluster.ok,
})

export function proveMachine<W>(
  subject: Subject<W>,
  nodes: readonly number[] = sizes,
  needs?: HostNeeds,
): MachineProof {
  const pilots = new Pilots(subject)
  const searches = searchAll(subject, pilots, nodes)
  const whole = searches.every(({ found }) => found.broken.length === 0)
  const ways = searches.map((one) => waysOf(subject, one))
  const all = edges(subject.machine)
  const table = {
    ungated: unique([...ungatedEdges(subject.machine), ...wrongApprovals(subject.machine, pilots.all)]),
    unreachable: unreachable(subject.machine, all, pilots.all, whole),
    unhandled: unhandled(subject.machine, pilots.all),
    withoutEffect: withoutEffect(subject, pilots.all),
  }
  const printed =
    whole && needs !== undefined
      ? printedDeadEnds([...pilots.all], { needs, needNoPeer: subject.needNoPeer ?? [] })
      : []
  const ofChain = [
    ...firstOfEach([
      ...searches.flatMap(({ found }) => found.broken),
      ...ways.flatMap((one) => one.findings),
      ...printed.map(({ state, says, path }) => ({ law: 'printedDeadEnd', says: `${state}: ${says}`, path })),
    ]),
    ...tableFindings(table),
  ]
  const { intake } = subject
  const users =
    intake === undefined || ofChain.length > 0
      ? []
      : nodes.slice(0, 1).map((count) => searchUsers(withUsers(subject, intake), count, pilots))
  const findings = [...ofChain, ...users.flatMap((one) => one.findings)]
  return {
    name: subject.name,
    states: states(subject.machine).length,
    edges: all.length,
    irreversibleEdges: all.filter((edge) => edge.irreversible !== null),
    ...table,
    ungated: [...table.ungated, ...searches.flatMap(({ found }) => ungatedIn(found))],
    deadEnds: [...new Set(ways.flatMap((one) => one.deadEnds))],
    searched: [
      ...searches.map(({ found, nodes: count, beside }) => countOf(found, count, besides[beside])),
      ...users.map((one) => one.searched),
    ],
    findings,
    ok: findings.length === 0,
  }
}

const countOf = <W>({ moments, moves, worlds }: Searched<W>, nodes: number, beside: string): Count => ({
  nodes,
  beside,
  moments: moments.length,
  moves,
  worlds,
})

/** Searches a subject of `withUsers`. The proxies know nothing of the cluster's size, so one size is enough. */
export function searchUsers<W>(
  subject: Subject<W>,
  nodes: number,
  pilots = new Pilots(subject),
): { readonly searched: Count; readonly findings: readonly Finding[] } {
  const found = search(subject, pilots, sizeOf(nodes), 'hosts')
  const held = found.broken.length > 0 ? [] : standstills(found).slice(0, 1)
  const says =
    "with the workstation lost here, the proxies hold users' requests until somebody types a command"
  return {
    searched: countOf(found, nodes, 'users and their proxies'),
    findings: firstOfEach([
      ...found.broken,
      ...held.map(({ state, path }) => ({ law: 'heldForGood', says: `${state}: ${says}`, path })),
    ]),
  }
}

interface OneSearch<W> {
  readonly nodes: number
  readonly beside: Beside
  readonly found: Searched<W>
}

const besides: Readonly<Record<Beside, string>> = {
  hosts: 'hosts and dead-man switches',
  otherRun: 'a second operator with a run of his own',
}

/** Searches each size, then once with a second operator; stops at the first broken law. */
function searchAll<W>(subject: Subject<W>, pilots: Pilots, nodes: readonly number[]): OneSearch<W>[] {
  const wanted = [
    ...nodes.map((count) => ({ nodes: count, beside: 'hosts' as const })),
    ...nodes.slice(0, 1).map((count) => ({ nodes: count, beside: 'otherRun' as const })),
  ]
  const searches: OneSearch<W>[] = []
  for (const one of wanted) {
    const found = search(subject, pilots, sizeOf(one.nodes), one.beside)
    searches.push({ ...one, found })
    if (found.broken.length > 0) break
  }
  return searches
}

function unique(all: readonly Ungated[]): Ungated[] {
  return [...new Map(all.map((one) => [`${one.from} ${one.event} ${one.says}`, one])).values()]
}

/** A search that stopped at a broken law has not seen all ways, so only that law is reported. */
function waysOf<W>(
  subject: Subject<W>,
  { found, beside }: OneSearch<W>,
): { readonly deadEnds: string[]; readonly findings: Finding[] } {
  if (beside !== 'hosts' || found.broken.length > 0) return { deadEnds: [], findings: [] }
  const ends = deadEnds(found)
  const forward = noWayForward(found, subject)
  const alone = subject.needsWorkstation === true ? [] : standstills(found)
  const finding = (law: string, [first]: typeof ends): Finding[] =>
    first === undefined ? [] : [{ law, says: `${first.state}: ${first.says}`, path: first.path }]
  return {
    deadEnds: ends.map(({ state }) => state),
    findings: [
      ...finding('deadEnd', ends),
      ...finding('noWayForward', forward),
      ...finding('standstill', alone),
      ...finding('noWayBack', noWayBack(found)),
    ],
  }
}

function ungatedIn({ broken }: Pick<Searched<unknown>, 'broken'>): Ungated[] {
  return broken
    .filter(({ law }) => law === 'ungatedEffect')
    .map(({ state, says }) => ({ from: state, event: 'effect', to: null, says }))
}

function tableFindings(table: {
  readonly ungated: readonly Ungated[]
  readonly unreachable: readonly string[]
  readonly unhandled: readonly string[]
  readonly withoutEffect: readonly string[]
}): Finding[] {
  const finding = (law: string, says: string): Finding => ({ law, says, path: [] })
  return [
    ...table.ungated.map(({ from, event, says }) => finding('ungated', `${from}, ${event}: ${says}`)),
    ...table.unreachable.map((state) => finding('unreachable', `no run comes to the state ${state}`)),
    ...table.unhandled.map((what) => finding('unhandled', `there is no edge for ${what}`)),
    ...table.withoutEffect.map((step) =>
      finding('withoutEffect', `what ${step} does to the hosts is not stated`),
    ),
  ]
}

/** A law that several searches broke is reported once, by the first. */
function firstOfEach(findings: readonly Finding[]): Finding[] {
  const seen = new Map<string, Finding>()
  for (const { law, says, path } of findings) if (!seen.has(law)) seen.set(law, { law, says, path })
  return [...seen.values()]
}
