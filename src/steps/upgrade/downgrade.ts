import { downgradeRows } from '../../cluster/member/version/downgrade.ts'
import { done, fact, type Step } from '../../step/step.ts'
import { collectEvidence } from './evidence.ts'
import { hasNewNode, type UpgradeFacts } from './facts.ts'

/** The gate of an upgrade. Its first row says when the new build is older than the present one. */
export const evidenceWithDowngrade: Step<'collectEvidence', UpgradeFacts> = {
  ...collectEvidence,
  verify: async (context, measured) => {
    const verdict = await collectEvidence.verify(context, measured)
    if (!verdict.done || !hasNewNode(context)) return verdict
    const rows = await downgradeRows(context, [context.source], fact(context, 'installVersion').image?.pinned)
    return done({ ...verdict.output, evidence: [...rows, ...verdict.output.evidence] })
  },
}
