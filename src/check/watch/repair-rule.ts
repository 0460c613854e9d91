// Whether a watcher may repair a member. `repair` then inspects for itself, and has the last word.
import type { Finding } from '../../step-kit/finding.ts'
import { hostCauses } from '../verdict.ts'
import { forks } from './events.ts'
import type { ClusterView } from './view.ts'

/** systemd and the member's guard get this long first. */
export const graceMs = 90_000

/** The cluster is unsteady, or is not the one that the runbook describes. */
const unsteady: readonly Finding['id'][] = ['leaders-lost', 'not-a-member', 'members-unlisted', 'no-cluster']

/** Why the watcher leaves a member alone that has been out since `outSinceMs`; null when it may repair it. */
export function whyNoRepair(view: ClusterView, name: string, outSinceMs: number): string | null {
  const { verdict, findings, members, signedTwice } = view
  if ((signedTwice ?? 0) > 0 || findings.some(({ id }) => forks.includes(id)))
    return 'a height may have been signed twice, so an operator must decide'
  const others = members.filter((one) => one.name !== name && one.is === 'in')
  if (
    verdict === null ||
    view.produces !== true ||
    view.voting === null ||
    others.length < verdict.roster.quorum
  )
    return 'the other members are not known to be a healthy majority'
  const cause = findings.find(
    ({ id, host, level }) =>
      level === 'blocks' && (unsteady.includes(id) || (host === name && hostCauses.includes(id))),
  )
  if (cause !== undefined) return `the finding ${cause.id} needs an operator`
  if (signedTwice === null || view.inspectedMs.snapshot < outSinceMs)
    return "the members' blocks could not be compared with each other and with DA"
  const unit = verdict.roster.seats.find(({ spec }) => spec.name === name)?.status?.unit
  // `replace` asks the operator to disable a member that is to leave.
  return unit?.unitFileState === 'enabled'
    ? null
    : 'its unit is not enabled, so somebody may have switched it off on purpose'
}
