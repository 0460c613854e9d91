import { advice, cited } from '../../../base/advice.ts'
import { EvhaError } from '../../../base/errors.ts'
import { duration } from '../../../base/time-words.ts'
import { heightOf } from '../../../chain/head.ts'
import { listTrials, withStarts } from '../../../check/preflight/starts/prove.ts'
import { lastCopyRows } from '../../../cluster/keys/remove-copies.ts'
import { isAttached, updateLauncher } from '../../../cluster/single/container.ts'
import { curesOf, orSilent } from '../../../cluster/single/unseen.ts'
import { boundDigest } from '../../../step-kit/approval-digest.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import type { Risky } from '../../../step-kit/risk.ts'
import { done, fact, notYet } from '../../../step-kit/step.ts'
import { routeRows } from '../../../traffic/keep-route.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from '../facts.ts'
import { planFields } from '../gates/plan-fields.ts'
import { membersOf } from '../members.ts'
import { inspectFinality } from './finality.ts'
import { askStoppedStores, inspectAhead, type Ready } from './ready.ts'
import { editRows, proveRollback } from './rollback-starts.ts'

export const collectRollbackEvidence: MigrationStep<'weighRollback'> = {
  name: 'weighRollback',
  plan: () => [
    'check everything that the rollback will need on every host and on DA, while the cluster still runs',
    'test that the single sequencer can start, and the members too',
    'show the heads of all nodes that answer',
  ],
  apply: async (context) => {
    const { source } = context
    if (await orSilent(() => isAttached(context, source)))
      await orSilent(() => updateLauncher(context, source))
    return { ...(await proveRollback(context)), ...(await askStoppedStores(context)) }
  },
  changesOnly: (context) => listTrials(context, 'rollback', membersOf(context)),
  verify: async (context, measured) => {
    if (measured === undefined) return notYet('the hosts were not inspected yet')
    const beganMs = context.now()
    const ready = await inspectAhead(context, measured.muteStores ?? {})
    const inspectedMs = context.now() - beganMs
    refuseUnready(context, ready)
    const { da, inTheWay, unseen } = ready
    const { name } = context.source.spec
    const { rows: finality, ...accepts } = await inspectFinality(context, da, measured.stoppedAt ?? 0)
    const heads = await Promise.all(
      context.nodes.map(async (host) => {
        const head = await orSilent(() => heightOf(context, host))
        return `${host.spec.name} ${head ?? 'silent'}`
      }),
    )
    const { single } = measured
    const gate: MigrationFacts['weighRollback'] & Risky = {
      ...accepts,
      ...(single === undefined ? {} : { single }),
      atMs: context.now(),
      ...(da === null ? {} : { da }),
      digest: boundDigest({ ...planFields(context), run: context.run, attempt: context.attempt, ...accepts }),
      evidence: [
        ['heads', heads.join(', ')],
        ...[...inTheWay, ...unseen].map(({ what }) => ['not seen', what] as const),
        ...daRow(ready),
        ...finality,
        ['the chain', `is down for about ${predictedDowntime(context, inspectedMs)}`],
        ...routeRows(context),
        ['sequencer', `${name} alone, from the store with the highest height that may have been signed`],
        ...(ready.needsSpare ? [['container', spareInWords] as const] : []),
        ['the others', 'stay stopped; evha moves their Raft directories aside and deletes none'],
        ...lastCopyRows(fact(context, 'check')),
        ...editRows(single),
      ],
    }
    return done(withStarts(gate, measured))
  },
}

/** A rollback stops and starts as the cutover did, and in between reads what the gate has just read. */
function predictedDowntime(context: MigrationContext, inspectedMs: number): string {
  const seen = context.seen.find(({ rollbackMs }) => rollbackMs !== undefined)
  const hereMs = (context.facts.weighCutover?.predictedMs ?? 0) + inspectedMs
  return seen?.rollbackMs !== undefined && seen.rollbackMs > hereMs
    ? `${duration(seen.rollbackMs)} (${seen.from})`
    : `${duration(hereMs)} (estimated from the cutover, and from how fast the hosts answer now)`
}

const spareInWords =
  "the old container is gone, lacks a mount, or has an older image than the members. Unless Compose can make it again with their image, the sequencer runs in a container like a member's"

const daRow = ({ da }: Ready): GateEvidence['evidence'] =>
  da === null
    ? []
    : [['DA', `read from its height ${da.from} to ${da.upTo}; the highest block there is ${da.highest}`]]

/**
 * While the cluster produces, missing sources must be fixed first. When it is down already, continuing loses
 * nothing, and the operator decides about sources that cannot be read.
 */
function refuseUnready({ chosen }: MigrationContext, { runs, inTheWay, unseen }: Ready): void {
  if (!runs) return
  const missing = chosen === 'unseen' ? inTheWay : [...inTheWay, ...unseen]
  if (missing.length === 0) return
  throw new EvhaError({
    kind: 'blocked',
    message: `a rollback is not possible now, and evha has stopped nothing: ${[...new Set(missing.map(({ what }) => what))].join('; ')}`,
    changedAnything: 'no',
    retryable: false,
    hint: advice`${curesOf(missing)}; then type ${cited('rollback')} again. The cluster keeps running meanwhile${
      inTheWay.length > 0
        ? ''
        : '. To roll back without the missing evidence: docs/rolling-back.md, `--confirm unseen=CHAIN_ID`'
    }`,
  })
}
