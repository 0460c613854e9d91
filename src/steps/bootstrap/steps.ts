import { refuseOtherRun } from '../../check/preflight/other-run.ts'
import { smoke } from '../../cluster/member/trial/smoke.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { done, readsOnly, type Step, type StepsOf } from '../../step-kit/step.ts'
import { collectBootstrapEvidence } from './evidence.ts'
import type { BootstrapFacts } from './facts.ts'
import { initChain } from './init-chain.ts'
import { inspectBareHosts } from './inspect.ts'
import { installMembers } from './install-members.ts'
import { prepareHosts } from './prepare-hosts.ts'
import { shareChain } from './share-chain.ts'
import { startNodes } from './start-nodes.ts'
import { takeBack } from './take-back.ts'
import { tidy } from './tidy.ts'
import { seeBlocks } from './verify-blocks.ts'

const check: Step<'check', BootstrapFacts> = {
  name: 'check',
  plan: ({ nodes }) => [`inspect ${nodes.length} hosts: none may hold a chain; nothing is changed`],
  ...readsOnly,
  verify: async (context) => {
    await refuseOtherRun(context)
    const { findings, facts } = await inspectBareHosts(context)
    refuseBlocked(findings)
    if (facts === null) throw new Error('the first host was not seen, and nothing is wrong with it')
    return done(facts)
  },
}

export const bootstrapSteps: StepsOf<BootstrapFacts> = {
  check,
  layGround: prepareHosts,
  initChain,
  shareChain,
  layMembers: installMembers,
  smoke,
  weighBootstrap: collectBootstrapEvidence,
  startNodes,
  seeBlocks,
  tidy,
  takeBack,
}
