import { refuseBlocked } from '../finding.ts'
import { refuseOtherRun } from '../prepare/check/other-run.ts'
import { smoke } from '../prepare/trial/smoke.ts'
import { done, looksOnly, type Step, type StepsOf } from '../step.ts'
import type { BootstrapFacts } from './facts.ts'
import { initChain } from './init-chain.ts'
import { layGround } from './lay-ground.ts'
import { layMembers } from './lay-members.ts'
import { lookAtBareHosts } from './look.ts'
import { seeBlocks } from './see-blocks.ts'
import { shareChain } from './share-chain.ts'
import { startNodes } from './start-nodes.ts'
import { takeBack } from './take-back.ts'
import { tidy } from './tidy.ts'
import { weighBootstrap } from './weigh-bootstrap.ts'

const check: Step<'check', BootstrapFacts> = {
  name: 'check',
  plan: ({ nodes }) => [`look at ${nodes.length} hosts: none may hold a chain; nothing is changed`],
  ...looksOnly,
  verify: async (context) => {
    await refuseOtherRun(context)
    const { findings, facts } = await lookAtBareHosts(context)
    refuseBlocked(findings)
    if (facts === null) throw new Error('the first host was not seen, and nothing is wrong with it')
    return done(facts)
  },
}

export const bootstrapSteps: StepsOf<BootstrapFacts> = {
  check,
  layGround,
  initChain,
  shareChain,
  layMembers,
  smoke,
  weighBootstrap,
  startNodes,
  seeBlocks,
  tidy,
  takeBack,
}
