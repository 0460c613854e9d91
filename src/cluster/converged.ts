import { WhyNot } from '../base/why-not.ts'
import { blocksBetween, type ReadBlock } from '../chain/blocks.ts'
import { heightOf } from '../chain/head.ts'
import { linked } from '../evnode/block.ts'
import type { ExecutionClient } from '../evnode/execution.ts'
import type { ClientStands, Head } from '../step-kit/facts.ts'
import { contradiction, stuck, until } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { clientsOfCluster } from './clients.ts'
import { Healer, type ToHeal } from './heal.ts'
import { explainStatus, highestHead, isIn, type MemberStatus, probeMembers } from './members.ts'
import { daWaitMs } from './start.ts'
import { whoLeads } from './who-leads.ts'
import { explainingWait } from './why-waiting.ts'

/**
 * Long enough for two restarts of a silent member, a transient exit and the leader's P2P wait
 * (node.md: Late joiner, P2P wait).
 */
const settleTimeoutMs = 150_000
/** The next block comes within two block times plus this. */
const nextBlockMs = 1_000

/** What is known of a chain before its cluster is looked at; the members have to continue it. */
export interface Expected {
  readonly quorum: number
  /** N: every member has it, and blocks above it. */
  readonly last: number
  /** Block N or one below it, as it was served before the members were started. */
  readonly noted: Head
  readonly blockTimeMs: number
  /** How long a lazy chain without transactions makes no block; 0 for any other chain. */
  readonly lazyMs: number
  /** null on a chain whose nodes drive no execution client. */
  readonly client: ExecutionClient | null
  /** What an earlier inspection has read of the blocks around N, which the nodes may have pruned since. */
  readonly proved?: BlockTimes
  /** Proves the same from DA, for blocks that were pruned before any inspection; null when DA does not show them. */
  readonly proveOnDa?: () => Promise<BlockTimes | null>
}

export type BlockTimes = Pick<ConvergedCluster, 'lastBlockTimeMs' | 'firstBlockTimeMs'>

/** A cluster whose members are all in, serve the same chain and make new blocks. */
export interface ConvergedCluster {
  /** '' while the nodes agree on no leader but blocks come. */
  readonly leader: string
  readonly voting: readonly string[]
  /** The lowest head of the members. */
  readonly head: number
  /** Times of block N and of the next one, epoch ms. */
  readonly lastBlockTimeMs: number
  readonly firstBlockTimeMs: number
  /** The members' execution clients against block N+1; absent on a chain without them. */
  readonly clients?: ClientStands
}

/**
 * Waits until all members are in and heals those that do not come in by themselves. Returns why each missing member is
 * not in, by name; empty when all are in, or in a dry run.
 */
export async function waitUntilConverged(
  context: CommonContext,
  members: readonly Host[],
  expected: Expected & ToHeal,
): Promise<Record<string, string>> {
  const healer = new Healer(context, expected)
  const explained = explainingWait(context)
  const areIn = await until(
    context,
    {
      timeoutMs: settleTimeoutMs + expected.lazyMs + daWaitMs(expected.daAnswerMs),
      everyMs: 250,
      dryRun: true,
    },
    async () => {
      const seen = await probeMembers(context, members)
      const cluster = await convergedIn(context, seen, expected)
      if (!(cluster instanceof WhyNot)) return true
      await explained(seen, cluster.why)
      await healer.round(seen)
      return null
    },
  )
  return areIn === null ? healer.givenUp() : {}
}

/** The cluster of these members, or what is still missing. Throws on a contradiction. */
export async function inspectCluster(
  context: CommonContext,
  members: readonly Host[],
  expected: Expected,
): Promise<ConvergedCluster | WhyNot> {
  return convergedIn(context, await probeMembers(context, members), expected)
}

/** The same for members that were just inspected. */
export async function convergedIn(
  context: CommonContext,
  seen: readonly MemberStatus[],
  expected: Expected,
): Promise<ConvergedCluster | WhyNot> {
  const { quorum, last, lazyMs, client } = expected
  if (seen.length < quorum) return new WhyNot(`only ${seen.length} members vote; a majority needs ${quorum}`)
  // A member without a head counts as one at block 0 below.
  const absent = seen.find((one) => !isIn(one) && one.reason !== 'noHead')
  if (absent !== undefined) return new WhyNot(`${absent.host.spec.name}: ${explainStatus(absent, 'wait')}`)
  const head = Math.min(...seen.map(({ height }) => height ?? 0))
  // The second block of a lazy chain may be minutes away.
  const wanted = lazyMs === 0 ? last + 2 : last + 1
  if (head < wanted) return new WhyNot(`not every node has block ${wanted} yet; the lowest head is ${head}`)
  const members = seen.map(({ host }) => host)
  const chain = await continuity(context, members, expected, head)
  if (chain instanceof WhyNot) return chain
  const leader = await whoLeads(context, seen)
  if (leader === '' && !(await goesOn(context, seen, expected)))
    return new WhyNot(
      `${seen.filter(({ isLeader }) => isLeader).length} nodes say that they lead, but no new block comes`,
    )
  const at = seen.map(({ host, height }) => ({ host, head: height }))
  return {
    leader,
    voting: members.map((host) => host.spec.name),
    head,
    ...chain,
    ...(client === null || context.dryRun
      ? {}
      : { clients: await clientsOfCluster(context, at, { client, leader, block: last + 1 }) }),
  }
}

/** A new block comes, so there is a leader whatever the nodes report. */
async function goesOn(
  context: CommonContext,
  members: readonly MemberStatus[],
  { blockTimeMs }: Expected,
): Promise<boolean> {
  const top = highestHead(members)
  const waits = { timeoutMs: nextBlockMs + 2 * blockTimeMs, everyMs: 200 }
  const risen = await until(context, waits, async () => {
    const heights = await Promise.all(members.map(({ host }) => heightOf(context, host)))
    return heights.some((height) => (height ?? 0) > top) ? true : null
  })
  return risen !== null
}

/**
 * Checks that every member has the same blocks, each linked to the one before, from the head noted before the stop up
 * to two past N. Heights alone prove nothing: a follower can splice a forked block onto its own
 * (node.md: Fork on a follower). Once those blocks were proved and are pruned, the newest ones must be the same.
 */
async function continuity(
  context: CommonContext,
  members: readonly Host[],
  expected: Expected,
  head: number,
): Promise<BlockTimes | WhyNot> {
  const { last, noted } = expected
  const from = Math.min(noted.height, last)
  const to = Math.min(head, last + 2)
  const read = (low: number, high: number) =>
    Promise.all(members.map((host) => blocksBetween(context, host, low, high)))
  const first = await read(from, to)
  const lacking = members[first.indexOf(null)]
  const proved = lacking === undefined ? null : await provedElsewhere(context, lacking, from, expected)
  const isPruned = proved !== null
  const chains = isPruned ? await read(head - 1, head) : first
  const missing = members.find((_, i) => chains[i] === null)
  if (missing !== undefined)
    return new WhyNot(`${missing.spec.name}: its RPC does not give the blocks ${from} to ${to} yet`)
  for (const [i, chain] of chains.entries())
    checkChain(members[i]?.spec.name ?? '', chain ?? [], chains[0] ?? [], noted)
  if (isPruned) return { lastBlockTimeMs: proved.lastBlockTimeMs, firstBlockTimeMs: proved.firstBlockTimeMs }
  const at = (height: number) => chains[0]?.find((block) => block.header.height === height)
  const before = at(last)
  const after = at(last + 1)
  if (before === undefined || after === undefined) throw stuck(`block ${last} or ${last + 1} was not read`)
  return { lastBlockTimeMs: before.timeMs, firstBlockTimeMs: after.timeMs }
}

async function provedElsewhere(
  context: CommonContext,
  host: Host,
  height: number,
  { proved, proveOnDa }: Expected,
): Promise<BlockTimes | null> {
  if (proved !== undefined || proveOnDa === undefined) return proved ?? null
  return (await context.rpc(host).block(height)).kind === 'missing' ? proveOnDa() : null
}

type Linked = readonly Pick<ReadBlock, 'header' | 'hash'>[]

/** Throws unless the blocks are linked, are those of the reference, and include the noted one unchanged. */
export function checkChain(name: string, chain: Linked, reference: Linked, noted: Head): void {
  for (const [i, block] of chain.entries()) {
    const { height } = block.header
    if (block.hash !== reference[i]?.hash)
      throw contradiction(`${name}: block ${height} has a different hash than on the other nodes`)
    if (height === noted.height && block.hash !== noted.hash)
      throw contradiction(`${name}: block ${height} is not the one that was served before the stop`)
    const before = chain[i - 1]
    if (before !== undefined && !linked(before.hash, block.header))
      throw contradiction(`${name}: block ${height} does not link to block ${height - 1}`)
  }
}
