// Megabytes go to DA once for each address of a member, so `check` remembers the result.
import { hash } from 'node:crypto'
import type { DaAnswers } from '../chain/da/answers.ts'
import { ifKnown } from './measured.ts'
import type { LastCheck, NodeSnapshot } from './snapshot.ts'

/** The address may have a key. */
export const limitKey = ({ spec, route }: DaAnswers) =>
  hash('sha256', `${spec.name} ${route.daAddress}`).slice(0, 16)

/** What the next check knows. A member that was not asked keeps its entry. */
export function limitsAfter(nodes: readonly NodeSnapshot[], before?: LastCheck): LastCheck['limits'] {
  const now = nodes.flatMap(({ da }) => {
    const own = ifKnown(da)
    return own?.limit ? [[limitKey(own), own.limit] as const] : []
  })
  if (now.length === 0) return before?.limits
  return { ...(now.length < nodes.length && before?.limits), ...Object.fromEntries(now) }
}
