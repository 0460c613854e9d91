import { partingBelow } from '../chain/first-other.ts'
import { hashAt } from '../chain/head.ts'
import type { MemberStatus } from '../cluster/members.ts'
import { blocks, everyNode, type Finding, warns } from '../finding.ts'
import type { CommonContext, Host } from '../step.ts'

/**
 * Members with another chain than the majority, whatever their heights. Without a fork this costs one question to each.
 */
export async function forkFindings(
  context: CommonContext,
  seen: readonly MemberStatus[],
): Promise<Finding[]> {
  const open = seen.filter(({ height }) => (height ?? 0) > 0)
  if (open.length < 2) return []
  const common = Math.min(...open.map(({ height }) => height ?? 0))
  const ask = (host: Host, height: number) => hashAt(context, host, height).catch(() => null)
  // One slow answer is no finding.
  const hashOf = async (host: Host, height: number) => (await ask(host, height)) ?? ask(host, height)
  const told = await Promise.all(open.map(async ({ host }) => ({ host, hash: await hashOf(host, common) })))
  const known = told.filter(({ hash }) => hash !== null)
  const good = known.find(({ hash }) => 2 * known.filter((one) => one.hash === hash).length > known.length)
  const unread = told.filter(({ hash }) => hash === null).map(({ host }) => notCompared(host, common))
  if (good === undefined) return known.length === 0 ? unread : [noMajority(known, common), ...unread]
  const forked = await Promise.all(
    known
      .filter(({ hash }) => hash !== good.hash)
      .map(async ({ host }) => {
        const first = await partingBelow(async (height) => {
          const [own, other] = await Promise.all([hashOf(host, height), hashOf(good.host, height)])
          return own === null || other === null ? null : own === other
        }, common)
        const { name } = host.spec
        return blocks(
          name,
          `from block ${first} on it has other blocks than most nodes`,
          'what it serves is not the chain, and if it led, it would sign heights again',
          `evha repair RUNBOOK ${name}`,
          `block ${common} has another hash there than on ${good.host.spec.name}`,
        )
      }),
  )
  return [...forked, ...unread]
}

const notCompared = ({ spec: { name } }: Host, height: number) =>
  warns(
    name,
    `evha could not measure whether it has the chain of the others: it did not serve block ${height}`,
    'a fork there would stay unseen',
    'type the command again; if it has pruned that block, wait until the lowest member has caught up',
    `the highest block that all members have reached is ${height}`,
  )

/** Without a majority evha cannot tell which side is the chain, so it names no member to repair. */
const noMajority = (
  known: readonly { readonly host: Host; readonly hash: string | null }[],
  height: number,
) =>
  blocks(
    everyNode,
    `the members have different blocks at height ${height}, and no majority has the same one`,
    'at least one of them serves a fork',
    'bring back the members that do not answer, then type the command again; or see which block DA and your full nodes have',
    known.map(({ host, hash }) => `${host.spec.name} has ${hash}`).join(', '),
  )
