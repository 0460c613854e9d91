import type { StepsOf } from '../../step-kit/step.ts'
import { check } from './check.ts'
import { copyStore } from './copy-store.ts'
import { collectReplaceEvidence } from './evidence.ts'
import type { ReplaceFacts } from './facts.ts'
import { installMembers } from './install-members.ts'
import { joinRest } from './join-rest.ts'
import { stageMembers } from './stage-members.ts'
import { arm } from './switch/arm.ts'
import { goOver } from './switch/go-over.ts'
import { settle } from './switch/settle.ts'
import { startWaiting } from './switch/start-waiting.ts'
import { stopMembers } from './switch/stop-members.ts'
import { takeAway } from './take-away.ts'
import { tidy } from './tidy.ts'
import { seeNew } from './verify-cluster.ts'

export const replaceSteps: StepsOf<ReplaceFacts> = {
  check,
  layNew: installMembers,
  copyStore,
  stageMembers,
  weighReplace: collectReplaceEvidence,
  arm,
  stopMembers,
  startWaiting,
  goOver,
  settle,
  seeNew,
  joinRest,
  tidy,
  takeAway,
}
