import { findVotingCluster } from '../../check/inspect/membership.ts'
import { done, readsOnly, type Step, type StepsOf } from '../../step/step.ts'
import { chooseNode } from './choose-node.ts'
import { clearUp } from './clear-up.ts'
import { collectRestartEvidence } from './evidence.ts'
import type { RestartFacts } from './facts.ts'
import { installFiles } from './install-files.ts'
import { putOldBack } from './put-old-back.ts'
import { restartNode } from './restart-node.ts'
import { seeBack } from './verify-rejoin.ts'

const check: Step<'check', RestartFacts> = {
  name: 'check',
  plan: ({ nodes }) => [`look at ${nodes.length} nodes and see that all of them vote; nothing is changed`],
  ...readsOnly,
  verify: async (context) => done(await findVotingCluster(context)),
}

export const restartSteps: StepsOf<RestartFacts> = {
  check,
  layNew: installFiles,
  weighRestart: collectRestartEvidence,
  chooseNode,
  restartNode,
  seeBack,
  putOldBack,
  clearUp,
}
