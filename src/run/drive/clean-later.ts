import { EvhaError } from '../../base/errors.ts'
import { endClaim } from '../../host/fence/claim.ts'
import { leaseDir } from '../../journal/lease/commands.ts'
import { readLeases } from '../../journal/lease/standing.ts'
import { type AnyStep, type Host, onlyNodes, type StepContext, sourceIfThere } from '../../step-kit/step.ts'
import { leftOutIn, leftOutNote } from '../state/lost-hosts.ts'
import type { OpenRun } from '../state/open-run.ts'
import { tryStep } from './try-step.ts'

/** Removes what an ended run has left on its hosts. */
export async function cleanLater(run: OpenRun, context: StepContext): Promise<void> {
  await repeatLastStep(run, context)
  await endLeftClaim(context)
}

const leasesOn = (hosts: readonly Host[]) =>
  readLeases(hosts.map(({ spec, remote }) => ({ remote, dir: leaseDir(spec.paths) })))

/** evha 0.1.0 kept the claim of a run that was killed in its last step. That claim refuses every later run. */
async function endLeftClaim(context: StepContext): Promise<void> {
  const [lease] = await leasesOn(sourceIfThere(context))
  if (lease?.seen?.claim !== context.run) return
  await endClaim(context)
  context.tell(`cleaned: ${lease.host} was still claimed by this run`)
}

/**
 * Repeats the last step on the hosts that it left out and that are back. A host whose lease names another run belongs
 * to that run by now, so it stays as it is.
 */
async function repeatLastStep({ journal, procedure, files }: OpenRun, context: StepContext): Promise<void> {
  const leftOut = leftOutIn(journal.records)
  const step: AnyStep | undefined = procedure.steps[leftOut?.step ?? '']
  if (leftOut === null || leftOut.hosts.length === 0 || step?.withoutLost !== 'any') return
  const { nodes } = onlyNodes(context, (name) => leftOut.hosts.includes(name))
  const leases = await leasesOn(nodes)
  const back = leases.flatMap(({ host, seen }) => (seen?.holder?.run === files.run ? [host] : []))
  if (back.length > 0) {
    // The journal of an ended run stays on this workstation.
    const { keepsJournal: _, ...unkept } = step
    const ended = await tryStep(
      unkept,
      onlyNodes(context, (name) => back.includes(name)),
      false,
    )
    if (ended.kind === 'failed') throw new EvhaError(ended.failure)
    context.tell(`cleaned: ${back.join(', ')}`)
  }
  const silent = leases.flatMap(({ host, seen }) => (seen === null ? [host] : []))
  journal.append(leftOutNote({ ...leftOut, hosts: silent }))
}
