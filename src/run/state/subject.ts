import { evhaRelease } from '../../base/release.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import { graphHash } from '../graph-hash.ts'
import { migration } from '../procedures/migrate.ts'
import type { Subject } from './rehearsal-record.ts'

/** The facts of a run that a rehearsal can cover. */
export function subjectOf(
  runbook: Pick<LoadedRunbook, 'raft' | 'nodes'>,
  check: Pick<MigrationFacts['check'], 'binarySha256' | 'settingsSha256'>,
): Subject {
  return {
    binarySha256: check.binarySha256,
    settingsSha256: check.settingsSha256,
    timing: JSON.stringify(runbook.raft.timing),
    nodes: runbook.nodes.length,
    evhaVersion: evhaRelease,
    graphHash: graphHash(migration),
  }
}
