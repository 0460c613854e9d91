import { textOf } from '../../../base/advice.ts'
import type { Ranked } from '../../../cluster/single/ranking.ts'
import { curesOf, orSilent } from '../../../cluster/single/unseen.ts'
import { boundDigest } from '../../../step-kit/approval-digest.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import { done, notYet } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { planFields } from '../gates/plan-fields.ts'
import { forbidRaft } from './forbid-raft.ts'
import { rankSigned } from './last-signed.ts'

/** Shows why the rollback cannot see everything, and the risk of each way to continue. */
export const collectUnseenEvidence: MigrationStep<'weighUnseen'> = {
  name: 'weighUnseen',
  plan: () => ['read all available evidence once more, and show the risk of each choice'],
  // The node's program opens each store, which may rewrite the database's own files.
  apply: async (context) => {
    const seen = await inspectAgain(context)
    const without = seen.unseen.map(({ what }) => what)
    const ranked = seen.ranked === null ? null : { ...seen.ranked, without }
    return {
      ranked,
      // Without a readable store there is nothing to approve.
      digest:
        ranked === null
          ? ''
          : boundDigest({ ...planFields(context), run: context.run, attempt: context.attempt, ...ranked }),
      evidence: [...rowsOf(seen), ...waysOn(context, seen)],
    }
  },
  verify: (_context, { ranked = null, digest = '', evidence } = {}) =>
    Promise.resolve(
      evidence === undefined ? notYet('the stores were not read yet') : done({ ranked, digest, evidence }),
    ),
}

/** Stores are ranked only when no member can run, because a running member's store would grow. */
async function inspectAgain(context: MigrationContext): Promise<Ranked> {
  const forbidden = await orSilent(() => forbidRaft.verify(context))
  // The earlier ranking has already waited for DA.
  if (forbidden?.done === true) return rankSigned(context, 0)
  const { name } = context.source.spec
  const what = forbidden?.why ?? `${name} does not answer, and the rollback cannot continue without it`
  return { ranked: null, above: null, unseen: [{ what, cure: `bring ${name} back` }] }
}

function rowsOf({ unseen, ranked }: Ranked): GateEvidence['evidence'] {
  const rows =
    unseen.length === 0
      ? [['not seen', 'nothing: all evidence is available again'] as const]
      : unseen.map(({ what }) => ['not seen', what] as const)
  if (ranked === null) return rows
  return [...rows, ['best store', `on ${ranked.best}, ends at block ${ranked.target}`]]
}

function waysOn(
  { source, facts }: MigrationContext,
  { unseen, ranked, above }: Ranked,
): GateEvidence['evidence'] {
  const { name } = source.spec
  const cures = textOf(curesOf(unseen))
  const wait = cures === '' ? '`evha resume` continues by itself' : `${cures}; then \`evha resume\``
  const again =
    above === null
      ? 'a block that Raft never committed may be signed a second time, as at any failover'
      : `block ${above.height}, which no store has, may be signed a second time if Raft never committed it`
  const next = (ranked?.target ?? 0) + 1
  return [
    ['to wait', `${wait}. No risk; the chain is down until then`],
    [
      'to go forward',
      facts.moveRaftDirs === undefined
        ? `start the cluster again as it was (\`--confirm forward=CHAIN_ID\`). Risk: ${again}`
        : 'no longer possible: the commit was reverted',
    ],
    [
      'to continue',
      ranked === null
        ? `not possible yet: ${name} must answer, and evha must have blocked all members`
        : `${name} continues alone from block ${ranked.target} (\`--confirm unseen=CHAIN_ID\`). Risk: if block ${next} or a later one was signed, it is signed a second time`,
    ],
  ]
}
