import { beforeLeaderLeaves } from '../../cluster/da-turns.ts'
import { nodeAtTurn } from '../../cluster/in-turn.ts'
import { probeMembers } from '../../cluster/members.ts'
import { markCutOff } from '../../cluster/raft-state.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { runOk, stuck } from '../../step/run-command.ts'
import { done, fact, notYet, type Step } from '../../step/step.ts'
import { holdInWords, withoutIntake } from '../../traffic/intake.ts'
import type { RestartFacts } from './facts.ts'
import { restartWithNew } from './new-files.ts'

export const restartNode: Step<'restartNode', RestartFacts> = {
  name: 'restartNode',
  plan: (context) => [
    ...holdInWords(context.runbook),
    `restart ${nodeAtTurn(context).spec.name}, with the new files`,
  ],
  // The run may have waited since it chose the node, and no other node may be away now.
  precheck: async (context) => {
    const host = nodeAtTurn(context)
    if (fact(context, 'chooseNode').led)
      await beforeLeaderLeaves(context, { members: context.nodes, leader: host.spec.name }, true)
    const seen = await markCutOff(context, await probeMembers(context, context.nodes))
    const away = seen.find((one) => one.host !== host && (one.height === null || one.reason === 'cutOff'))
    if (away === undefined) return
    throw stuck(
      `${away.host.spec.name} is away, so evha does not restart ${host.spec.name}`,
      `bring ${away.host.spec.name} back, then \`evha resume\``,
    )
  },
  apply: async (context) => {
    const host = nodeAtTurn(context)
    return withoutIntake(context, { who: [host], pace: fact(context, 'check'), until: 'empty' }, async () => {
      const askedAtMs = context.now()
      context.tell(`restarting ${host.spec.name}`)
      await runOk(context, host, restartWithNew(host.spec))
      return { askedAtMs }
    })
  },
  verify: async (context, measured) => {
    const host = nodeAtTurn(context)
    const { invocation } = await unitStateOn(context, host)
    if (!context.dryRun && invocation === fact(context, 'chooseNode').invocation)
      return notYet(`${host.spec.name}: ${host.spec.unit} still runs as before`)
    return done({ node: host.spec.name, askedAtMs: measured?.askedAtMs ?? null })
  },
  keepsJournal: 'first',
}
