import type { StepsOf } from '../../step-kit/step.ts'
import { catchUp } from './catch-up.ts'
import { check } from './check.ts'
import { collectRecoverEvidence, collectUnseenEvidence } from './evidence.ts'
import type { RecoverFacts } from './facts.ts'
import { startAgain, stopMembers } from './hold.ts'
import { copyBest, rankStores } from './rank.ts'
import { retireMembers } from './retire.ts'
import { seeSingleBlock, startSingle } from './start-single.ts'

export const recoverSteps: StepsOf<RecoverFacts> = {
  check,
  weighRecover: collectRecoverEvidence,
  stopMembers,
  rankStores,
  catchUp,
  weighUnseen: collectUnseenEvidence,
  copyBest,
  retireMembers,
  startSingle,
  seeSingleBlock,
  startAgain,
}
