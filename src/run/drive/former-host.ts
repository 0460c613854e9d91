// A member that leaves is no longer in the runbook, so its login comes from elsewhere.

import { rethrowUnless } from '../../base/errors.ts'
import { splitMember } from '../../base/host-port.ts'
import { raftMembers } from '../../host/members.ts'
import { listRuns, type RunFiles } from '../../journal/runs.ts'
import { loadRunbook } from '../../runbook/load.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { StepContext } from '../../step-kit/step.ts'
import type { DriveOptions } from '../api.ts'
import { closeHosts } from '../hosts.ts'
import { type OpenRun, reachedFromHere } from '../state/open-run.ts'
import { realWorld } from '../world.ts'

export const formerHostVisitor =
  (
    run: OpenRun,
    { world = realWorld, passphraseOf }: DriveOptions,
  ): NonNullable<StepContext['onFormerHost']> =>
  async (member, work) => {
    const spec = formerSpec(run, member)
    if (spec === undefined) return null
    const runbook = { ...run.runbook, nodes: [spec] }
    const hosts = await world.openHosts(runbook, (entry) => run.log.command(entry), passphraseOf)
    try {
      return hosts[0] === undefined ? null : await work(hosts[0])
    } finally {
      await closeHosts(hosts)
    }
  }

/** From the newest run that had this member; else like the source, where evha logs in to the members at their own addresses. */
function formerSpec({ stateDir, runbook }: OpenRun, member: string): NodeSpec | undefined {
  for (const files of listRuns(stateDir)) {
    const known = nodesOf(files, runbook.chain).find((spec) => raftMembers({ nodes: [spec] })[0] === member)
    if (known !== undefined) return known
  }
  const { source } = runbook
  const { name, host: address } = splitMember(member) ?? {}
  if (name === undefined || address === undefined || source.ssh.host !== source.address) return undefined
  return { ...source, name, address, ssh: { ...source.ssh, host: address } }
}

function nodesOf(files: RunFiles, chain: string): readonly NodeSpec[] {
  try {
    const earlier = reachedFromHere(loadRunbook(files.runbook), files)
    return earlier.chain === chain ? earlier.nodes : []
  } catch (thrown) {
    rethrowUnless(thrown)
    return []
  }
}
