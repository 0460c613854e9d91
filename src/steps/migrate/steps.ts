import { smoke, tryMembers } from '../../cluster/member/trial/smoke.ts'
import { checkConfigs, seeBlock, startSource, unfence } from './abort/restart-source.ts'
import { disarm, returnDecision } from './abort/return-decision.ts'
import { killCopies, revokePermits, stopRaft } from './abort/stop-cluster.ts'
import { tidy } from './abort/tidy.ts'
import { check } from './check.ts'
import { seedData } from './copy-data.ts'
import { copySigner } from './copy-signer.ts'
import { arm } from './cutover/arm.ts'
import { decide, readDecision } from './cutover/decide.ts'
import { fence } from './cutover/fence.ts'
import { finalSync } from './cutover/final-sync.ts'
import { proveEqual } from './cutover/prove-equal.ts'
import { startQuorum } from './cutover/start-quorum.ts'
import { startRest } from './cutover/start-rest.ts'
import { stopSource } from './cutover/stop-source.ts'
import { warmPeers } from './cutover/warm-peers.ts'
import type { MigrationSteps } from './facts.ts'
import { finish } from './finish.ts'
import { collectCommitEvidence } from './gates/commit-evidence.ts'
import { collectCutoverEvidence } from './gates/cutover-evidence.ts'
import { collectFinishEvidence } from './gates/finish-evidence.ts'
import { prepareAgain } from './prepare-again.ts'
import { preparePeers } from './prepare-peers.ts'
import { forbidRaft, stopAll } from './rollback/forbid-raft.ts'
import { rankStores } from './rollback/rank-stores.ts'
import { moveRaftDirs, restoreBest } from './rollback/restore-best.ts'
import { collectRollbackEvidence } from './rollback/rollback-evidence.ts'
import { startAgain } from './rollback/start-again.ts'
import { seeSingleBlock, startSingle } from './rollback/start-single.ts'
import { collectUnseenEvidence } from './rollback/unseen-evidence.ts'
import { soak } from './soak.ts'
import { verifyElection } from './verify-election.ts'
import { stopWriters } from './watch/stop-writers.ts'

/** One step for each name that the machine invokes; a missing one does not compile. */
export const steps: MigrationSteps = {
  // Preparation. The chain runs.
  check,
  preparePeers,
  copySigner,
  seedData,
  smoke: {
    ...smoke,
    // The copy may have taken hours, and a trial that has failed is repeated after the operator's fix.
    apply: async (context) => {
      if (!context.dryRun) for (const line of await prepareAgain(context)) context.tell(line)
      return tryMembers({ ...context, continuesSource: true })
    },
  },
  weighCutover: collectCutoverEvidence,
  // The cutover. The chain is down from `stopSource` to `startQuorum`, and `decide` is the point of no return.
  arm,
  fence,
  stopSource,
  finalSync,
  proveEqual,
  warmPeers,
  weighCommit: collectCommitEvidence,
  decide,
  readDecision,
  startQuorum,
  startRest,
  // The cluster runs.
  verifyElection,
  soak,
  weighFinish: collectFinishEvidence,
  finish,
  // A height was signed twice.
  stopWriters,
  // The abort: back to the single sequencer before the commit.
  killCopies,
  revokePermits,
  stopRaft,
  disarm,
  returnDecision,
  checkConfigs,
  unfence,
  startSource,
  seeBlock,
  tidy,
  // The rollback: back to the single sequencer after the commit.
  weighRollback: collectRollbackEvidence,
  stopAll,
  forbidRaft,
  rankStores,
  restoreBest,
  moveRaftDirs,
  startSingle,
  seeSingleBlock,
  weighUnseen: collectUnseenEvidence,
  startAgain,
}
