import { findCluster } from '../shared/cluster/found.ts'
import { done, looksOnly, type Step, type StepsOf } from '../shared/step.ts'
import { chooseNode } from './choose-node.ts'
import { clearUp } from './clear-up.ts'
import { weighRestart } from './evidence.ts'
import type { RestartFacts } from './facts.ts'
import { layNew } from './install-files.ts'
import { putOldBack } from './put-old-back.ts'
import { restartNode } from './restart-node.ts'
import { seeBack } from './verify-rejoin.ts'

const check: Step<'check', RestartFacts> = {
  name: 'check',
  plan: ({ nodes }) => [`look at ${nodes.length} nodes and see that all of them vote; nothing is changed`],
  ...looksOnly,
  verify: async (context) => done(await findCluster(context)),
}

export const restartSteps: StepsOf<RestartFacts> = {
  check,
  layNew,
  weighRestart,
  chooseNode,
  restartNode,
  seeBack,
  putOldBack,
  clearUp,
}
