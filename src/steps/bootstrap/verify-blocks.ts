import { WhyNot } from '../../base/why-not.ts'
import { hashAt } from '../../chain/head.ts'
import {
  type ConvergedCluster,
  convergedIn,
  type Expected,
  waitUntilConverged,
} from '../../cluster/converged.ts'
import { bootstrapAgain } from '../../cluster/member/trial/smoke.ts'
import { probeMembers } from '../../cluster/members.ts'
import { meshCluster } from '../../cluster/mesh.ts'
import { unprovedAmong } from '../../cluster/prove-hold.ts'
import { meshPlan } from '../../evm/mesh/mesh.ts'
import { drivesClient } from '../../evnode/execution.ts'
import type { Head } from '../../step-kit/facts.ts'
import { stuck, until } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step, type StepContext, waitFor } from '../../step-kit/step.ts'
import type { BootstrapFacts } from './facts.ts'
import { proveBuild } from './prove-build.ts'

type Context = StepContext<BootstrapFacts>

/**
 * A node needs 3 to 8 s from its start to the first block, and a leader may wait 30 s for its peers
 * (node.md: Boot times, P2P wait).
 */
const firstBlockTimeoutMs = 90_000
/** The fewest blocks to compare, so that a late joiner has followed for some of them. */
const blocksMin = 5
const blocksTimeoutMs = 30_000

export const seeBlocks: Step<'seeBlocks', BootstrapFacts> = {
  name: 'seeBlocks',
  withoutLost: 'any',
  plan: ({ nodes }) => [
    `on each of ${nodes.length} nodes: check that the process runs, that its RPC answers, that one node leads, and that its height rises; restart a node that does not join, at most twice`,
    'make one member the leader once, to test that its guard can stop this build from signing',
    `compare every block from the first one on: the same hash on all nodes, each linked to the one before; ${blocksMin} blocks at least`,
    ...(nodes.some(({ spec }) => drivesClient(spec)) ? [meshPlan] : []),
  ],
  apply: async (context) => {
    const first = await firstBlock(context, firstBlockTimeoutMs)
    if (first === null) throw stuck(`no node has made a block in ${firstBlockTimeoutMs / 1_000} s`)
    const away = await waitUntilConverged(context, context.nodes, {
      ...expectedFrom(context, first, 1),
      daAnswerMs: fact(context, 'check').daAnswerMs,
      bootstrapAgain: (host) => bootstrapAgain(context, host),
    })
    const [one] = Object.entries(away)
    if (one !== undefined) throw stuck(`${one[0]}: ${one[1]}`)
    // Not earlier, because a client ignores its peers' transactions until its first block.
    const mesh = await meshCluster(context, fact(context, 'check'))
    return { ...mesh, ...(await proveBuild(context)) }
  },
  verify: async (context, measured) => {
    const first = await firstBlock(context, 0)
    if (first === null) return notYet('no node has a block yet')
    if (measured === undefined && fact(context, 'check').execution !== undefined)
      return notYet('the execution clients may not be peers yet')
    if (measured === undefined && (await unprovedAmong(context, context.nodes)).length > 0)
      return notYet('evha has not yet tested that a guard can stop this build from signing')
    let why = ''
    const timeoutMs = waitFor(measured, blocksTimeoutMs + blocksMin * fact(context, 'check').blockTimeMs)
    const seen = await until(context, { timeoutMs, everyMs: 250 }, async () => {
      const cluster = await compared(context, first)
      if (!(cluster instanceof WhyNot)) return cluster
      why = cluster.why
      return null
    })
    if (seen === null) return notYet(why)
    const { leader, voting, head, clients } = seen
    return done({ ...measured, leader, voting, head, ...(clients === undefined ? {} : { clients }) })
  },
}

/** Block 1 from the first node that has it; null when the time is up. */
const firstBlock = (context: Context, timeoutMs: number): Promise<Head | null> =>
  until(context, { timeoutMs, everyMs: 250 }, async () => {
    const hashes = await Promise.all(context.nodes.map((host) => hashAt(context, host, 1)))
    const hash = hashes.find((one) => one !== null)
    return hash === undefined || hash === null ? null : { height: 1, hash }
  })

/** Compares all blocks up to the lowest head. */
async function compared(context: Context, first: Head): Promise<ConvergedCluster | WhyNot> {
  const seen = await probeMembers(context, context.nodes)
  const head = Math.min(...seen.map(({ height }) => height ?? 0))
  return convergedIn(context, seen, expectedFrom(context, first, Math.max(blocksMin, head) - 2))
}

/** The members continue from block 1; the blocks up to two past `last` are compared one by one. */
const expectedFrom = (context: Context, noted: Head, last: number): Expected => {
  const { blockTimeMs, execution } = fact(context, 'check')
  return { quorum: context.quorum, last, noted, blockTimeMs, lazyMs: 0, client: execution ?? null }
}
