import { heightOf } from '../chain/head.ts'
import type { Producing } from '../chain/producing.ts'
import { explainStatus, highestHead, isIn, type MemberStatus, markBehind } from '../cluster/members.ts'
import { blocks, type Finding, warns } from '../finding.ts'
import { until } from '../run-command.ts'
import type { StepContext } from '../step.ts'
import { everyNode } from './cluster-findings.ts'
import type { MemberInspection } from './inspect.ts'

/** The next block comes within two block times plus this. */
const newBlockMs = 3_000

/** Waits for a block above `head`. It does not wait on a lazy chain, which may make none for minutes. */
export async function goesOn(
  context: StepContext,
  head: number,
  member: MemberInspection | undefined,
): Promise<boolean> {
  const { lazyMode = false, blockTimeMs = 1_000 } = member?.config ?? {}
  if (lazyMode) return true
  const waits = { timeoutMs: newBlockMs + 2 * blockTimeMs, everyMs: 200 }
  const risen = await until(context, waits, async () => {
    const heights = await Promise.all(context.nodes.map((host) => heightOf(context, host).catch(() => null)))
    return heights.some((height) => (height ?? 0) > head) ? true : null
  })
  return risen !== null
}

export const standsStill = (
  { quorum, nodes }: StepContext,
  { says }: Producing,
  seen: readonly MemberStatus[],
): Finding =>
  blocks(
    everyNode,
    'the cluster makes no block',
    `${quorum} of ${nodes.length} nodes must vote, but only ${seen.filter(isIn).length} do`,
    "start the units that are down; then read the leader's log: evha explain-log FILE",
    says,
  )

/** Members that are missing or behind now. */
export function memberStandings(
  { quorum }: StepContext,
  seen: readonly MemberStatus[],
  blockTimeMs: number,
): Finding[] {
  const spare = seen.filter(isIn).length - quorum
  const found: Finding[] = []
  const head = highestHead(seen)
  for (const one of markBehind(seen, blockTimeMs)) {
    const { name, unit } = one.host.spec
    if (!isIn(one))
      found.push(
        blocks(
          name,
          'it is not in the cluster now',
          withoutIt(spare),
          `evha repair RUNBOOK ${name}`,
          explainStatus(one, 'check'),
        ),
      )
    else if (one.reason === 'behind')
      found.push(
        warns(
          name,
          `it is ${head - (one.height ?? 0)} blocks behind the others`,
          'it cannot lead while it lacks blocks',
          `check whether it catches up, and read its log: journalctl -u ${unit} > FILE; evha explain-log FILE`,
          `its head is ${one.height}, the highest is ${head}`,
        ),
      )
  }
  return found
}

/** The effect of its absence, by how many more members may fail. */
function withoutIt(spare: number): string {
  if (spare < 0) return 'the chain stands still until a quorum is back'
  if (spare === 0) return 'the chain stops when one more node fails'
  return `the chain keeps running, and survives the loss of ${spare} more ${spare === 1 ? 'node' : 'nodes'}`
}
