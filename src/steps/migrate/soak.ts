import { heightOf } from '../../chain/head.ts'
import { lazyMs, lazyWords } from '../../chain/lazy.ts'
import { sinceThen } from '../../cluster/clients.ts'
import { fenceMember } from '../../cluster/member/namespaces.ts'
import { onReachable } from '../../cluster/reach.ts'
import { guardIfPossible } from '../../host/guard/member-guard.ts'
import { endRestoring } from '../../host/start-files/start-files.ts'
import { stuck, until } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet } from '../../step-kit/step.ts'
import { limitPorts, orLeftToCheck } from '../../traffic/member-ports.ts'
import type { MigrationContext, MigrationStep } from './facts.ts'
import { onlyEmpty } from './gates/only-empty.ts'
import { membersOf, verifyCluster } from './members.ts'

/**
 * Lets the cluster run for the soak time while the run's watch compares all signatures. The watch ends this step when it
 * finds a height that was signed twice.
 */
export const soak: MigrationStep<'soak'> = {
  name: 'soak',
  plan: ({ runbook }) => [
    "let each unit start only with a member's configuration, and with the volumes of its store",
    "let only members reach Raft's port",
    `watch every node and DA for ${runbook.window.soakSeconds} s, to see that blocks come and that no height is signed twice`,
  ],
  apply: async (context) => {
    await protectMembers(context)
    const edits = await endRestoring(context, membersOf(context), 'keep')
    await orLeftToCheck(context, limitPorts)
    await watchHeightsRise(context)
    const { daRead } = await context.watched()
    return { daChecked: daRead, ...edits }
  },
  changesOnly: (context) => endRestoring(context, membersOf(context), 'keep').then(() => undefined),
  verify: async (context, measured) => {
    if (measured?.daChecked === undefined) return notYet('the watch was interrupted')
    const verdict = await verifyCluster(context, fact(context, 'verifyElection').notVoting)
    if (!verdict.done) return verdict
    const cluster = verdict.output
    const { clients } = cluster
    const before = fact(context, 'verifyElection').clients
    const reader = votingMembers(context).find(({ spec }) => spec.name === cluster.leader) ?? context.source
    const empty = await onlyEmpty(context, reader, cluster)
    return done({
      ...measured,
      ...cluster,
      ...(clients === undefined ? {} : { clients: sinceThen(clients, before ?? {}) }),
      daChecked: measured.daChecked,
      ...(empty === null ? {} : { onlyEmpty: empty }),
    })
  },
}

/** The finish gate may wait for days, and a playbook may write the old files back meanwhile. */
async function protectMembers(context: MigrationContext): Promise<void> {
  await onReachable(context, membersOf(context), async (host) => {
    await fenceMember(context, host)
    await guardIfPossible(context, host)
  })
}

/** Waits for the soak time. Throws unless every voting member has a higher head afterwards. */
async function watchHeightsRise(context: MigrationContext): Promise<void> {
  const { soakSeconds } = context.runbook.window
  const before = await lowestThatAnswers(context)
  await context.sleep(soakSeconds * 1_000)
  let heads = await heights(context)
  const haveRisen = () => heads.every((head) => (head ?? 0) > before)
  if (haveRisen()) return
  if (lazyMs(context) > 0) context.tell(`no block came yet: ${lazyWords(context)}`)
  const timeoutMs = lazyMs(context) + propagationMs
  await until(context, { timeoutMs, everyMs: 1_000 }, async () => {
    heads = await heights(context)
    return haveRisen() || null
  })
  if (!haveRisen()) throw stuck(whoStands(context, heads, before, soakSeconds + timeoutMs / 1_000))
}

/** Tells a chain that stands from a member that does not follow it. */
function whoStands(
  context: MigrationContext,
  heads: readonly (number | null)[],
  before: number,
  seconds: number,
): string {
  const highest = Math.max(...heads.map((head) => head ?? 0))
  if (highest <= before && !heads.includes(null))
    return `no node made a block in ${seconds} s; the lowest head is ${Math.min(...heads.map(Number))}`
  const behind = votingMembers(context).flatMap(({ spec }, k) => {
    const head = heads[k] ?? null
    if (head === null) return `${spec.name} does not answer`
    return head > before ? [] : `${spec.name} took no block in ${seconds} s, and stands at ${head}`
  })
  return `${behind.join('; ')}${highest > before ? `; the chain is at ${highest}` : ''}`
}

/**
 * Leaves out silent members, which must answer at the end: with a 0 here, a chain that is down would seem to grow.
 */
async function lowestThatAnswers(context: MigrationContext): Promise<number> {
  const answered = (await heights(context)).filter((height) => height !== null)
  return answered.length === 0 ? fact(context, 'verifyElection').firstClusterHeight : Math.min(...answered)
}

/** A block may need this long to reach a busy member. A lazy chain's block needs its interval too. */
const propagationMs = 10_000

const heights = (context: MigrationContext): Promise<(number | null)[]> =>
  Promise.all(votingMembers(context).map((host) => heightOf(context, host)))

const votingMembers = (context: MigrationContext): Host[] =>
  membersOf(context).filter(({ spec }) => fact(context, 'verifyElection').notVoting[spec.name] === undefined)
