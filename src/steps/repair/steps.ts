import type { StepsOf } from '../../step-kit/step.ts'
import { check } from './check.ts'
import { copyStore } from './copy-store.ts'
import { collectRepairEvidence } from './evidence.ts'
import type { RepairFacts } from './facts.ts'
import { healClient } from './heal-client.ts'
import { holdMember } from './hold.ts'
import { installRaft } from './install-raft.ts'
import { letGo } from './release.ts'
import { startMember } from './start-member.ts'
import { seeBack } from './verify-rejoin.ts'

export const repairSteps: StepsOf<RepairFacts> = {
  check,
  weighRepair: collectRepairEvidence,
  holdMember,
  copyStore,
  healClient,
  layRaft: installRaft,
  startMember,
  seeBack,
  letGo,
}
