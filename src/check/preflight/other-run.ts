import { advice, cited } from '../../base/advice.ts'
import { alreadyTaken } from '../../base/already-taken.ts'
import { EvhaError } from '../../base/errors.ts'
import { readClaim, refuseClaimed } from '../../host/fence/claim.ts'
import { parseDecision, readDecisionFile } from '../../host/fence/decision.ts'
import { dirsNamedAfter, listPermitUsers, otherUserOf } from '../../host/fence/own-paths.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import { fact, type NodesContext, type SingleContext } from '../../step-kit/step.ts'

/**
 * Throws when another run works on the source or has already committed there. Returns the text of the decision file.
 */
export async function refuseOtherRun(context: NodesContext): Promise<string> {
  const { source, run } = context
  const [claimed, decided] = await Promise.all([
    runOk(context, source, readClaim(source.spec)),
    runOk(context, source, readDecisionFile(source.spec)),
  ])
  const decision = parseDecision(decided)
  refuseClaimed(source, run, claimed, decision?.decision === 'committed')
  if (decision?.decision === 'committed' && decision.run !== run)
    throw alreadyTaken(source.spec.name, decision.run)
  return decided.trim()
}

/**
 * Throws when the decision file has changed since check: another run has used these hosts meanwhile, so the facts are
 * old and the stores may be left over from its members.
 */
export async function refuseStaleInspection(context: SingleContext): Promise<void> {
  const { source, run } = context
  const stands = await refuseOtherRun(context)
  const { decision: seen } = fact(context, 'check')
  if (seen === undefined || seen === stands) return
  const now = stands === 'absent' ? 'the decision file is gone' : `the decision file says: ${stands}`
  throw new EvhaError({
    kind: 'blocked',
    message: `${source.spec.name}: another run changed this host after the run ${run} had checked it (${now}), so that check is out of date`,
    changedAnything: 'no',
    retryable: false,
    hint: advice`${cited('put-away', { run })}, then look with ${cited('check')}, and begin again with ${cited('migrate')}`,
  })
}

/** Comes before all else, because the claim and the decision in such a directory are the other chain's. */
export async function otherChainFindings(context: NodesContext): Promise<Finding[]> {
  const found = context.nodes.map(async (host) => {
    const { name, unit, paths } = host.spec
    // A host that does not answer gets its finding from the inspection.
    const printed = await orNull(context, () => runOk(context, host, listPermitUsers(paths.units)))
    const other = otherUserOf(printed ?? '', unit, paths)
    if (other === undefined) return []
    const { evha, run } = dirsNamedAfter(unit)
    return blocks('paths-of-other-chain', name, {
      what: `${other.dir} belongs to the chain of ${other.unit}`,
      why: "each chain on a host needs its own directories for evha's files",
      cure: `write into the runbook: paths: { evha: ${evha}, run: ${run} }; if that unit is this chain's, correct node.unit`,
      evidence: `${other.unit} looks for its permit there`,
    })
  })
  return (await Promise.all(found)).flat()
}
