// A block that no blob can hold. Each node that submits it exits, and logs its size but not its height (node.md: Blob limit).
import { largerBuild, sizesIn } from '../../evnode/blob-limit.ts'
import type { LogEvent } from '../../evnode/log/logs.ts'
import { counterKeys } from '../../evnode/rpc/rpc.ts'
import { eventsOfUnit } from '../../host/systemd/log.ts'
import { blocks, everyNode, type Finding, refuseBlocked } from '../../step-kit/finding.ts'
import { orNull, until } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { timeMsOf } from '../blocks.ts'
import { counterOf } from './progress.ts'

type Refusal = Extract<LogEvent, { kind: 'blobTooLarge' }>

export interface Oversized {
  readonly item: Refusal['item']
  readonly error: string
  /** The nodes that have logged it. */
  readonly nodes: readonly string[]
  /** null: none of them has answered. */
  readonly height: number | null
}

/** While the block waits, a node fails on it whenever it leads. */
const recentMs = 300_000

/** The recent refusals in a node's log that none of the `submissions` has followed. */
export function refusalsIn(events: readonly LogEvent[], submissions = events): Refusal[] {
  const nowMs = events.at(-1)?.atMs ?? 0
  return events
    .filter((event) => event.kind === 'blobTooLarge')
    .filter(
      ({ item, atMs = nowMs }) =>
        nowMs - atMs < recentMs &&
        !submissions.some((one) => one.kind === 'daSubmitted' && one.item === item && (one.atMs ?? 0) > atMs),
    )
}

/** A member's RPC is open only between an election and its next exit. */
const answersWithinMs = 30_000
/** The node's counter passes empty blocks only now and then. */
const emptyBlocksMax = 100

/** null when no such block waits. Reads only. */
export async function findOversized(
  context: CommonContext,
  hosts: readonly Host[],
): Promise<Oversized | null> {
  const logs = await Promise.all(
    hosts.map(async (host) => (await orNull(context, () => eventsOfUnit(context, host))) ?? []),
  )
  const refusals = logs.map((events) => refusalsIn(events, logs.flat()))
  const all = refusals.flat().sort((a, b) => (a.atMs ?? 0) - (b.atMs ?? 0))
  // The test application has its state in each header, so headers fail after the data.
  const refusal = all.findLast(({ item }) => item === 'data') ?? all.at(-1)
  if (refusal === undefined) return null
  const failed = hosts.filter((_, k) => refusals[k]?.some(({ item }) => item === refusal.item))
  const height = await until(context, { timeoutMs: answersWithinMs, everyMs: 250 }, () =>
    waitingHeight(context, hosts, failed, refusal),
  )
  if (height === 'submitted') return null
  return { item: refusal.item, error: refusal.error, nodes: failed.map(({ spec }) => spec.name), height }
}

/** A node fails only on the first block that waits. One that has not tried it may have an older counter. */
async function waitingHeight(
  context: CommonContext,
  hosts: readonly Host[],
  failed: readonly Host[],
  { item, atMs = Number.POSITIVE_INFINITY }: Refusal,
): Promise<number | 'submitted' | null> {
  const key = item === 'data' ? counterKeys.submittedData : counterKeys.submitted
  const counters = await Promise.all(hosts.map((host) => counterOf(context, host, key)))
  const submitted = Math.max(...counters.map((counter) => counter ?? 0))
  for (const host of failed.filter((one) => counters[hosts.indexOf(one)] !== null))
    for (let height = Math.max(1, submitted); height <= submitted + emptyBlocksMax; height++) {
      const block = await orNull(context, () => context.rpc(host).block(height))
      if (block?.kind !== 'ok') break
      if (timeMsOf(block.value) > atMs) return 'submitted'
      if (height > submitted && (item === 'header' || block.value.transactionCount > 0)) return height
    }
  return null
}

export function oversizedFinding({ item, error, nodes, height }: Oversized, host = everyNode): Finding {
  const sizes = sizesIn(error)
  const block = `${item === 'header' ? 'the header of ' : ''}${height === null ? 'a block' : `block ${height}`}`
  return blocks('block-too-large', host, {
    what: `no blob can hold ${block}: ${sizes === null ? 'DA refuses its size' : `it needs ${sizes.bytes} bytes, and the node's limit is ${sizes.limit}`}`,
    why: "each node that tries to submit it exits, and no later block becomes final. A restart, a repair, a recovery and other timeouts do not help, because the block stays in the chain. The node's own rollback would fork it",
    cure:
      sizes === null
        ? "raise DA's limit for a blob; on the local DA that is -max-blob-size. The nodes then continue by themselves"
        : `make sure that DA takes a blob of that size, and ${largerBuild(sizes.bytes)}. Put that build in place of the binary or image on each node's host yourself, and restart each node there with systemctl. Full nodes need it too`,
    evidence: `${nodes.join(', ')} logged: ${error}${height === null ? '; its height is unknown until one of them answers' : ''}`,
  })
}

/** Throws while such a block waits, because no file of a member is the cause. */
export async function refuseOversized(context: CommonContext, hosts: readonly Host[]): Promise<void> {
  const found = await findOversized(context, hosts)
  if (found !== null) refuseBlocked([oversizedFinding(found)])
}
