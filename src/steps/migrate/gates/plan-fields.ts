import { raftMembers } from '../../../host/members.ts'
import type { MigrationContext } from '../facts.ts'

/** The fields to which every approval is bound: plan, config, binaries, members, budget. */
export function planFields(context: MigrationContext): Record<string, unknown> {
  const { runbook, facts } = context
  return {
    runbook: runbook.digest,
    binary: facts.check?.binarySha256,
    genesis: facts.check?.genesisSha256,
    sourceConfig: facts.check?.sourceConfigSha256,
    configs: facts.preparePeers?.configSha256,
    units: facts.preparePeers?.unitSha256,
    signer: facts.copySigner?.sha256,
    members: raftMembers(runbook),
    budgetSeconds: runbook.window.budgetSeconds,
  }
}
