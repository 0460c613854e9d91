import { createHash } from 'node:crypto'
import { raftMembers } from './host/members.ts'
import type { StepContext } from './step.ts'

/** Digest of the named fields to which an approval is bound; a change of any field makes the approval invalid. */
export function boundDigest(fields: Readonly<Record<string, unknown>>): string {
  const sorted = Object.entries(fields).sort(([a], [b]) => a.localeCompare(b))
  return createHash('sha256').update(JSON.stringify(sorted)).digest('hex')
}

/** The fields to which every approval is bound: plan, config, binaries, members, budget. */
export function planFields(context: StepContext): Record<string, unknown> {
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
