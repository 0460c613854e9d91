import { endCopies } from '../../cluster/copy-running.ts'
import { helpersLeft } from '../../cluster/member/helpers.ts'
import { endTrials } from '../../cluster/member/trial/trial.ts'
import { meshCluster } from '../../cluster/mesh.ts'
import { fileExists } from '../../host/files/swap.ts'
import { runOk } from '../../step-kit/run-command.ts'
import { done, fact, type Step } from '../../step-kit/step.ts'
import { installRouteAtEnd } from '../../traffic/keep-route.ts'
import { clientHoldPath, clientPlace } from './client-aside.ts'
import { endCopy } from './copy-store.ts'
import type { RepairFacts } from './facts.ts'
import { configKeptAt, holderOf } from './hold.ts'
import { endLeading } from './led-client.ts'
import { forgetThrough, markIn, readMark } from './own-store.ts'
import { queueLeft, sendQueueOn } from './queue/old-queue.ts'
import { askedOf, memberOf, othersOf, type RepairContext } from './sides.ts'

export const letGo: Step<'letGo', RepairFacts> = {
  name: 'letGo',
  withoutLost: 'any',
  plan: () => [
    "send on the transactions of a replaced store's queue that no block has",
    'remove the files that only the repair needed; what was set aside stays',
  ],
  apply: async (context) => {
    if (!hasMember(context)) {
      if (wasTouched(context)) await endCopies(context, othersOf(context), [])
      return {}
    }
    const member = memberOf(context)
    if (wasTouched(context)) {
      const { cure } = context.facts.weighRepair ?? {}
      // If another run holds the member now, the full node may be that run's.
      if (cure === 'client' && (await holderOf(context, member)) === context.run)
        await endLeading(context, fact(context, 'check'))
      await endCopy(context)
      await runOk(context, member, endTrials(member.spec))
      await runOk(context, member, forgetThrough(member.spec))
    }
    if (context.facts.seeBack?.isBack !== true || context.nodes.length < context.quorum) return {}
    const running = { ...context, nodes: [...othersOf(context), member] }
    // A client that has lost its data has another identity and no peers, and a new machine has no forwarders.
    const joined = {
      ...(await meshCluster(running, fact(context, 'check'))),
      ...(await installRouteAtEnd(running)),
    }
    await sendQueueOn(context)
    return joined
  },
  verify: async (context, measured) =>
    done({ ...measured, leftBehind: wasTouched(context) && hasMember(context) ? await leftOn(context) : [] }),
}

const hasMember = (context: RepairContext) =>
  context.nodes.some(({ spec }) => spec.name === askedOf(context).node)

const wasTouched = ({ facts }: RepairContext) => facts.holdMember !== undefined || facts.seeBack !== undefined

async function leftOn(context: RepairContext): Promise<string[]> {
  const member = memberOf(context)
  const { spec } = member
  const { keptAt } = markIn(await runOk(context, member, readMark(spec, context.run)), 'store', context.run)
  const client = clientPlace(spec, context.facts.check)
  const isClientHeld = client !== null && (await fileExists(context, member, clientHoldPath(spec, client)))
  const clientAt = context.facts.healClient?.keptAt ?? ''
  return [
    ...(await queueLeft(context)),
    ...(keptAt === ''
      ? []
      : [`${spec.name}: the store that it had, in ${keptAt}; delete it when nobody needs it`]),
    ...((await fileExists(context, member, configKeptAt(spec, context.run)))
      ? [`${spec.name}: the unit and evnode.yaml that it had, in ${configKeptAt(spec, context.run)}`]
      : []),
    ...(clientAt === ''
      ? []
      : [
          `${spec.name}: the data that its execution client had, in ${clientAt}; delete it when nobody needs it`,
        ]),
    ...(context.facts.layRaft === undefined
      ? []
      : [`${spec.name}: the Raft directory that it had, if it had one, below ${spec.paths.evha}/old`]),
    ...(await helpersLeft(context, [member])),
    ...(isClientHeld
      ? [
          `${spec.name}: ${client.unit} cannot be started until \`evha repair RUNBOOK ${spec.name}\` has ended`,
        ]
      : []),
    ...((await holderOf(context, member)) !== ''
      ? [`${spec.name}: ${spec.unit} cannot be started until \`evha repair RUNBOOK ${spec.name}\` has ended`]
      : []),
  ]
}
