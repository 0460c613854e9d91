import { heightOf } from '../../chain/head.ts'
import { awaitFirstQuorum, type QuorumWait, quorumAbove } from '../../cluster/first-quorum.ts'
import { onReachable } from '../../cluster/reach.ts'
import { endDeadMan } from '../../host/dead-man/commands.ts'
import { tellEdits } from '../../host/start-files/start-files.ts'
import { startAgain } from '../../host/systemd/systemd.ts'
import { isUnitUp } from '../../host/systemd/unit-state.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step, soonMs } from '../../step-kit/step.ts'
import type { ReplaceFacts } from './facts.ts'
import { switchSourceOver } from './switch/decision.ts'
import { hostsThat, named, overMembers, type ReplaceContext } from './switch/sides.ts'
import { newList, takeNext } from './switch/swap.ts'

/** The first block takes 3 to 8 s, and a leader may wait 30 s for its peers (node.md: Boot times, P2P wait). */
const firstBlockTimeoutMs = 90_000

export const seeNew: Step<'seeNew', ReplaceFacts> = {
  name: 'seeNew',
  withoutLost: 'peers',
  // A new member lacks the last blocks, so it joins only after the first new one.
  quorumAmong: ({ check }) => check?.stays ?? [],
  plan: () => ['wait until a majority of the members has a block that the new cluster made'],
  apply: async (context) => {
    await switchSourceOver(context)
    await onReachable(context, overMembers(context), async (host) => {
      const { spec } = host
      await runOk(context, host, endDeadMan(spec))
      if (!(await isUnitUp(context, host))) await runOk(context, host, startAgain(spec.unit))
    })
    await startSpare(context)
    await awaitFirstQuorum(context, firstBlockOf(context), newList)
    await tellEdits(context, hostsThat(context, 'stays'))
    return {}
  },
  verify: async (context) => {
    const wait = firstBlockOf(context)
    const producing = await quorumAbove(context, { ...wait, timeoutMs: soonMs })
    return producing === null ? notYet(`no majority has block ${wait.above + 1} yet`) : done({ producing })
  },
  irreversible: 'the new members may have made a block',
  keepsJournal: 'first',
}

const firstBlockOf = (context: ReplaceContext): QuorumWait => ({
  members: hostsThat(context, 'stays'),
  above: fact(context, 'stopMembers').height,
  timeoutMs: firstBlockTimeoutMs + (fact(context, 'check').lazyIntervalMs ?? 0),
})

/**
 * Those that were not needed to begin: with them the chain begins though one that waited is lost. Each has the last block; once there is a newer
 * one, they get the others first.
 */
async function startSpare(context: ReplaceContext): Promise<void> {
  const { full, height } = fact(context, 'stopMembers')
  const over = overMembers(context)
  const heights = await onEach(over, (host) => heightOf(context, host))
  if (Object.values(heights).some((one) => (one ?? 0) > height)) return
  const spare = named(context, full).filter((host) => !over.includes(host))
  await onReachable(context, spare, async (host) => {
    await runOk(context, host, takeNext(context, host.spec))
  })
}
