import type { LoadedRunbook } from '../../runbook/load.ts'
import { blocks, type RawFinding } from '../../step-kit/finding.ts'

/** A leader that hears from nobody for the length of its lease gives up the lead, so its lease must last longer than the way to them. */
export function timingFindings(
  { raft: { timing } }: Pick<LoadedRunbook, 'raft'>,
  source: string,
  rttMaxMs: number | null,
): RawFinding[] {
  if (timing === 'auto' || rttMaxMs === null || timing.leaseMs > rttMaxMs) return []
  return [
    blocks('lease-too-short', source, {
      what: `raft.timing.leaseMs in the runbook is ${timing.leaseMs} ms, and another node is ${Math.ceil(rttMaxMs)} ms away`,
      why: 'a leader would step down before the others can answer: the cluster would make no block',
      cure: 'write `timing: auto` under `raft` in the runbook; evha then chooses timeouts that fit the measured round trips',
      evidence: 'the largest round trip between two nodes',
    }),
  ]
}
