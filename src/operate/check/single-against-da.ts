import { compareWithDa, firstCheck } from '../../check/inspect/cluster.ts'
import { ifKnown } from '../../check/measured.ts'
import { contradictionFindings } from '../../check/rules/chains.ts'
import type { LastCheck } from '../../check/snapshot.ts'
import { lastCheckAfter } from '../../check/verdict.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import type { Finding } from '../../step-kit/finding.ts'
import { orNull } from '../../step-kit/run-command.ts'
import type { StepContext } from '../../step-kit/step.ts'

/**
 * A recovery may have continued a branch that DA contradicts. A DA node that cannot be read has a finding of the
 * preflight. `next` exists only when there is something to remember.
 */
export async function singleAgainstDa(
  context: StepContext,
  head: number,
  last: LastCheck | undefined,
): Promise<{ readonly findings: readonly Finding[]; readonly next?: LastCheck }> {
  const { source: host } = context
  const config = await orNull(context, () => configOn(context, host))
  if (config === null) return { findings: [] }
  const since = { ...(last ?? firstCheck), height: head }
  const compared = await compareWithDa(context, [{ host, height: head }], { host, config }, since)
  const onDa = ifKnown(compared.onDa)
  const findings = onDa === undefined ? [] : contradictionFindings(host.spec.name, onDa)
  return findings.length === 0 ? { findings } : { findings, next: lastCheckAfter(compared, [null], last) }
}
