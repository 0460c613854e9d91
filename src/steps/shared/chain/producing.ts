import { EvhaError } from '../../../base/errors.ts'
import { markCutOff } from '../cluster/raft-state.ts'
import { whoLeads } from '../cluster/who-leads.ts'
import { isUp, type UnitState } from '../host/systemd/systemd.ts'
import { unitStateOn } from '../host/systemd/unit-state.ts'
import { until } from '../run-command.ts'
import type { Host, StepContext } from '../step.ts'
import { heightOf } from './head.ts'

/** Who makes blocks, by the answers of the hosts at one moment. Plain JSON, because a journal keeps it. */
export interface Producing {
  /** ISO time by the clock of the workstation that asked. */
  readonly at: string
  /** `unknown`: too few hosts answered. */
  readonly by: 'single' | 'cluster' | 'nobody' | 'unknown'
  /** The single sequencer or the leader; null if absent or not seen. */
  readonly node: string | null
  /** The newest block seen. */
  readonly height: number | null
  /** The same as a clause: `node-1 produces as the single sequencer, block 120`. */
  readonly says: string
  /** Only when the votes of a cluster were counted; as in `check`. */
  readonly state?: 'healthy' | 'degraded' | 'down'
  readonly spare?: number
}

/** With this the question counts votes as `check` does, and takes some seconds more. */
export interface Counted {
  /** The chain is lazy or slow, so it may be healthy without a new block. */
  readonly mayRest: boolean
  /** The chain was last seen as a cluster, so it is down when too few members run. */
  readonly isCluster: boolean
}

/** How long to wait for a new block. A lazy chain may make none for minutes. */
const newBlockMs = 3_000
/** For one host, with the login. */
const pollMs = 4_000

/** One inspection of one node. `alone`: it answers and runs no Raft. */
interface ProducerInspection {
  readonly host: Host
  readonly unit: UnitState | null
  readonly role: 'leads' | 'member' | 'alone' | 'silent' | 'down' | 'unreached'
  readonly height: number | null
}

/** Asks the hosts that may answer, and waits for a new block. Reads only. */
export const whoProduces = (
  context: StepContext,
  reached = context.nodes,
  counted?: Counted,
): Promise<Producing> => round(context, reached, true, counted)

async function round(
  context: StepContext,
  reached: readonly Host[],
  isFirst: boolean,
  counted: Counted | undefined,
): Promise<Producing> {
  const ask = counted === undefined ? inspect : inspectTwice
  const inspections = await Promise.all(
    context.nodes.map((host) => (reached.includes(host) ? ask(context, host) : silent(host))),
  )
  const members = inspections.filter(({ role }) => role === 'leads' || role === 'member')
  const single = inspections.find(({ host, role }) => host === context.source && role === 'alone')
  const makers = members.length > 0 ? members : single === undefined ? [] : [single]
  const before = newest(makers)
  const [risen, voting] = await Promise.all([
    makers.length === 0 ? null : newBlock(context, makers, before),
    counted === undefined ? members : reachedByRaft(context, members),
  ])
  const height = risen ?? before
  const at = new Date(context.now()).toISOString()
  if (members.length > 0) {
    const leader = await leaderOf(context, members)
    // Somebody made that block. The leader was elected after the question, or its host was slow to answer.
    if (leader === null && risen !== null && isFirst) {
      const answered = inspections.flatMap(({ host, role }) => (role === 'unreached' ? [] : [host]))
      return round(context, counted === undefined ? reached : answered, false, counted)
    }
    const goesOn = risen !== null || (counted?.mayRest === true && leader !== null)
    return {
      at,
      height,
      ...cluster(context, voting, risen, leader),
      ...(counted === undefined ? {} : stateOf(context, goesOn, voting.length)),
    }
  }
  if (single !== undefined) {
    const { name } = single.host.spec
    return {
      at,
      height,
      by: 'single',
      node: name,
      says:
        risen === null
          ? `${name} runs as the single sequencer, and made no block in ${newBlockMs / 1_000} s: its last one is ${height}`
          : `${name} produces as the single sequencer, block ${risen}`,
    }
  }
  // A member whose RPC stays closed has no leader, so the hosts that evha cannot reach have none either.
  const count = (role: ProducerInspection['role']) => inspections.filter((one) => one.role === role).length
  const isDown = counted?.isCluster === true && (count('unreached') < context.quorum || count('silent') > 0)
  return {
    at,
    height: null,
    node: null,
    ...nobody(inspections),
    ...(isDown ? stateOf(context, false, 0) : {}),
  }
}

/** A silent host must not hold up the answer about the others. */
const inspect = (context: StepContext, host: Host): Promise<ProducerInspection> =>
  Promise.race([asked(context, host), context.sleep(pollMs).then(() => silent(host))])

/** One slow answer does not make a member absent. */
const inspectTwice = (context: StepContext, host: Host): Promise<ProducerInspection> =>
  Promise.race([
    asked(context, host).then((first) => (first.role === 'silent' ? asked(context, host) : first)),
    context.sleep(2 * pollMs).then(() => silent(host)),
  ])

async function reachedByRaft(
  context: StepContext,
  members: readonly ProducerInspection[],
): Promise<ProducerInspection[]> {
  const seen = members.map(({ role, ...one }) => ({ ...one, isLeader: role === 'leads', reason: null }))
  const marked = await markCutOff(context, seen)
  return members.filter((_, k) => marked[k]?.reason === null)
}

/** `voting` of the cluster's `nodes` vote. */
export const stateOf = (
  { nodes, quorum }: Pick<StepContext, 'nodes' | 'quorum'>,
  produces: boolean,
  voting: number,
): Required<Pick<Producing, 'state' | 'spare'>> => ({
  state: produces ? (voting === nodes.length ? 'healthy' : 'degraded') : 'down',
  spare: Math.max(0, voting - quorum),
})

const silent = (host: Host): ProducerInspection => ({ host, unit: null, role: 'unreached', height: null })

async function asked(context: StepContext, host: Host): Promise<ProducerInspection> {
  try {
    const unit = await unitStateOn(context, host)
    if (!isUp(unit)) return { host, unit, role: 'down', height: null }
    const [height, raft] = await Promise.all([heightOf(context, host), context.rpc(host).raftNode()])
    if (raft.kind === 'ok') return { host, unit, role: raft.value.isLeader ? 'leads' : 'member', height }
    return { host, unit, role: raft.kind === 'noRaft' && height !== null ? 'alone' : 'silent', height }
  } catch (thrown) {
    if (!(thrown instanceof EvhaError)) throw thrown
    return silent(host)
  }
}

const newest = (inspections: readonly Pick<ProducerInspection, 'height'>[]): number =>
  Math.max(0, ...inspections.map(({ height }) => height ?? 0))

const newBlock = (
  context: StepContext,
  makers: readonly ProducerInspection[],
  before: number,
): Promise<number | null> =>
  until(context, { timeoutMs: newBlockMs, everyMs: 200 }, async () => {
    const heights = await Promise.all(makers.map(({ host }) => heightOf(context, host)))
    const now = newest(heights.map((height) => ({ height })))
    return now > before ? now : null
  })

/** The leader by its blocks; null when that is unclear now. */
async function leaderOf(
  context: StepContext,
  members: readonly ProducerInspection[],
): Promise<string | null> {
  const seen = members.map((one) => ({ ...one, isLeader: one.role === 'leads' }))
  try {
    return (await whoLeads(context, seen)) || null
  } catch (thrown) {
    if (!(thrown instanceof EvhaError)) throw thrown
    return null
  }
}

function cluster(
  { nodes, quorum }: StepContext,
  members: readonly ProducerInspection[],
  risen: number | null,
  leader: string | null,
): Pick<Producing, 'by' | 'node' | 'says'> {
  const led = leader === null ? 'who leads is not clear' : `${leader} leads`
  const of = `${members.length} of ${nodes.length} nodes answer as members, ${led}`
  const out = nodes.filter((host) => !members.some((one) => one.host === host)).map(({ spec }) => spec.name)
  const spare = members.length - quorum
  const mayFail = spare < 0 ? `a quorum needs ${quorum}` : `${spare === 0 ? 'no' : spare} more may fail`
  const degraded = out.length === 0 ? '' : `; out: ${out.join(', ')}; ${mayFail}`
  return {
    by: 'cluster',
    node: leader,
    says:
      risen === null
        ? `the cluster runs and made no block in ${newBlockMs / 1_000} s: ${of}, its last block is ${newest(members)}${degraded}`
        : `the cluster produces, block ${risen}: ${of}${degraded}`,
  }
}

function nobody(inspections: readonly ProducerInspection[]): Pick<Producing, 'by' | 'says'> {
  const named = (role: ProducerInspection['role']) =>
    inspections
      .filter((one) => one.role === role)
      .map(({ host }) => host.spec.name)
      .join(', ')
  const [unreached, waiting] = [named('unreached'), named('silent')]
  const waits = waiting === '' ? '' : `; ${waiting}: the node runs and does not answer yet`
  return unreached === ''
    ? { by: 'nobody', says: `nobody produces${waits}` }
    : { by: 'unknown', says: `who produces is not known: no answer from ${unreached}${waits}` }
}
