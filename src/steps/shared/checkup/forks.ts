import { partingBelow } from '../chain/first-other.ts'
import { hashAt } from '../chain/head.ts'
import type { MemberStatus } from '../cluster/members.ts'
import { blocks, type Finding } from '../finding.ts'
import type { CommonContext, Host } from '../step.ts'

/**
 * Members with another chain than the majority, whatever their heights. Without a fork this costs one question to each.
 */
export async function forkFindings(
  context: CommonContext,
  seen: readonly MemberStatus[],
): Promise<Finding[]> {
  const open = seen.filter(({ height }) => (height ?? 0) > 0)
  const common = Math.min(...open.map(({ height }) => height ?? 0))
  const hashOf = (host: Host, height: number) => hashAt(context, host, height).catch(() => null)
  const told = await Promise.all(open.map(async ({ host }) => ({ host, hash: await hashOf(host, common) })))
  const known = told.filter(({ hash }) => hash !== null)
  const good = known.find(({ hash }) => 2 * known.filter((one) => one.hash === hash).length > known.length)
  if (good === undefined) return []
  return Promise.all(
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
}
