import { type RefusedBlock, refusedBlock } from '../../../evnode/log/state-seen.ts'
import { heightOf } from '../chain/head.ts'
import type { Producing } from '../chain/producing.ts'
import {
  explainStatus,
  highestHead,
  isIn,
  type MemberStatus,
  markBehind,
  probeMember,
  unreachable,
} from '../cluster/members.ts'
import { blocks, everyNode, type Finding, warns } from '../finding.ts'
import { eventsOfUnit } from '../host/systemd/log.ts'
import { raftLinkFindings } from '../preflight/links.ts'
import { mountFindings } from '../preflight/mounts.ts'
import { orNull, until } from '../run-command.ts'
import type { CommonContext, Host, StepContext } from '../step.ts'
import type { MemberInspection } from './inspect.ts'

/** The next block comes within two block times plus this. */
const newBlockMs = 3_000

/** One slow answer does not make a node absent. */
const doubtful: readonly MemberStatus['reason'][] = ['timeout', 'noHead', 'hostUnreachable']

/** Asks a node again when its first answer is doubtful. */
export async function probeTwice(
  context: StepContext,
  host: Host,
  isReached: boolean,
): Promise<MemberStatus> {
  if (!isReached) return unreachable(host)
  const first = await probeMember(context, host)
  return doubtful.includes(first.reason) ? probeMember(context, host) : first
}

/** With the block that ends it at every start, if there is one. */
export type MemberStanding = MemberStatus & { readonly refuses?: RefusedBlock }

/** Such a member answers as a healthy one for a moment at each start, so only its log tells. */
export async function markRefusing(context: CommonContext, one: MemberStatus): Promise<MemberStanding> {
  if (one.unit === null || one.reason === 'noRaft') return one
  const refuses = refusedBlock((await orNull(context, () => eventsOfUnit(context, one.host))) ?? [])
  if (refuses === null || (one.height ?? 0) >= refuses.height) return one
  return { ...one, isLeader: false, reason: 'unitNotRunning', refuses }
}

const cannotVote = (seen: readonly MemberStanding[]) => seen.filter(({ refuses }) => refuses !== undefined)

const computeAgain = "evha recover RUNBOOK; it computes the application's state again"

/** Waits for a block above the members' head. It does not wait on a lazy chain, which may make none for minutes. */
export async function goesOn(
  context: StepContext,
  members: readonly MemberStatus[],
  member: MemberInspection | undefined,
): Promise<boolean> {
  const { lazyMode = false, blockTimeMs = 1_000 } = member?.config ?? {}
  // A leader without a quorum ends, so a leader shows that members vote whose hosts evha cannot reach.
  if (lazyMode || members.length === 0)
    return members.length >= context.quorum || members.some(({ isLeader }) => isLeader)
  const head = highestHead(members)
  const waits = { timeoutMs: newBlockMs + 2 * blockTimeMs, everyMs: 200 }
  const risen = await until(context, waits, async () => {
    const heights = await Promise.all(members.map(({ host }) => heightOf(context, host).catch(() => null)))
    return heights.some((height) => (height ?? 0) > head) ? true : null
  })
  return risen !== null
}

export function standsStill(
  { quorum, nodes }: StepContext,
  { says }: Producing,
  seen: readonly MemberStanding[],
): Finding {
  const voting = seen.filter(isIn).length
  const bringBack =
    nodes.length - cannotVote(seen).length < quorum
      ? computeAgain
      : 'bring back the nodes that are named here; the chain continues when a quorum runs. If their disks are lost for good: evha recover RUNBOOK'
  return blocks(
    everyNode,
    'the cluster makes no block',
    voting < quorum
      ? `${quorum} of ${nodes.length} nodes must vote, but only ${voting} do`
      : `${voting} of ${nodes.length} nodes answer, but no leader makes a block`,
    voting < quorum ? bringBack : "read the leader's log: journalctl -u UNIT > FILE; evha explain-log FILE",
    says,
  )
}

/** Members that are missing or behind now. `withoutRaft` names those whose files have Raft off. */
export async function memberStandings(
  context: StepContext,
  seen: readonly MemberStanding[],
  blockTimeMs: number,
  withoutRaft: readonly string[] = [],
): Promise<Finding[]> {
  const members = seen.filter(isIn)
  const head = highestHead(members)
  const out = seen.filter((one) => !isIn(one))
  const absent = await Promise.all(
    out.map(async (one) => {
      const others = members.map(({ host }) => host)
      const barred = one.reason === 'cutOff' ? await raftLinkFindings(context, others, one.host) : []
      const unmounted = one.reason === 'unitNotRunning' ? await mountFindings(context, one.host) : []
      const spare = members.length - context.quorum
      const hasNoQuorum = seen.length - cannotVote(seen).length < context.quorum
      const hasRaftOff = withoutRaft.includes(one.host.spec.name)
      return barred[0] ?? unmounted[0] ?? absence(one, out, spare, { hasRaftOff, hasNoQuorum })
    }),
  )
  const behind = markBehind(members, blockTimeMs)
    .filter(({ reason }) => reason === 'behind')
    .map(({ host: { spec }, height }) =>
      warns(
        spec.name,
        `it is ${head - (height ?? 0)} blocks behind the others`,
        'it cannot lead while it lacks blocks',
        `check whether it catches up, and read its log: journalctl -u ${spec.unit} > FILE; evha explain-log FILE`,
        `its head is ${height}, the highest is ${head}`,
      ),
    )
  return [...absent, ...behind]
}

function absence(
  one: MemberStanding,
  out: readonly MemberStatus[],
  spare: number,
  { hasRaftOff, hasNoQuorum }: { readonly hasRaftOff: boolean; readonly hasNoQuorum: boolean },
): Finding {
  const { name, unit } = one.host.spec
  const without = out.filter((other) => other !== one).map(({ host }) => ` --without ${host.spec.name}`)
  const repair = `evha repair RUNBOOK ${name}${without.join('')}`
  if (one.reason === 'noRaft' && one.height !== null)
    return blocks(
      name,
      'EMERGENCY: it runs without Raft beside the cluster',
      "it has the chain's key and signs other blocks than the cluster; full nodes and DA may take them",
      `at once, on ${name}: systemctl stop ${unit}; then: ${repair}`,
      `its RPC answers as a single node's, at block ${one.height}`,
    )
  const cure = () => {
    if (one.reason === 'hostUnreachable')
      return spare < 0
        ? 'bring its host back, with its disk'
        : 'bring its host back; if it is lost for good, write another host into the runbook, then: evha replace RUNBOOK'
    if (spare >= 0) return repair
    if (hasNoQuorum) return computeAgain
    if (one.refuses !== undefined)
      return `bring the other nodes back first, then: evha repair RUNBOOK ${name}`
    if (hasRaftOff)
      return `do not start it, because its files have Raft off. Bring the other nodes back, then: evha repair RUNBOOK ${name}; if they are lost: evha recover RUNBOOK`
    // A repair needs a quorum of the others. The RPC of a member may stay closed while there is no leader.
    return one.reason === 'unitNotRunning'
      ? `on ${name}: systemctl start ${unit}`
      : 'it waits for a quorum: bring the other nodes back first'
  }
  if (one.refuses !== undefined)
    return blocks(
      name,
      `it ends at every start: block ${one.refuses.height} does not fit its state`,
      withoutIt(spare),
      cure(),
      `it said: ${one.refuses.error}`,
    )
  return blocks(name, 'it is not in the cluster now', withoutIt(spare), cure(), explainStatus(one, 'check'))
}

/** The effect of its absence, by how many more members may fail. */
function withoutIt(spare: number): string {
  if (spare < 0) return 'the chain is down until a quorum is back'
  if (spare === 0) return 'the chain stops when one more node fails'
  return `the chain keeps running, and survives the loss of ${spare} more ${spare === 1 ? 'node' : 'nodes'}`
}
