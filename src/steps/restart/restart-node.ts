import { advice, onHost, thenResume } from '../../base/advice.ts'
import { beforeLeaderLeaves } from '../../cluster/da-turns.ts'
import { nodeAtTurn } from '../../cluster/in-turn.ts'
import { probeMembers } from '../../cluster/members.ts'
import { markCutOff } from '../../cluster/raft-state.ts'
import { guardStatusOn } from '../../host/guard/guard-status.ts'
import { guardDrift, guardIfPossible, handOver } from '../../host/guard/member-guard.ts'
import { isUnitUp, unitStateOn } from '../../host/systemd/unit-state.ts'
import { orNull, runOk, stuck, whyIn } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Step, type StepContext } from '../../step-kit/step.ts'
import { holdInWords } from '../../traffic/intake.ts'
import { askedOf, type RestartFacts } from './facts.ts'
import { mustPassFences } from './namespaces.ts'
import { holdNewImages, rebootWithNew, restartWith } from './new-files.ts'
import { hasRebooted } from './reboot.ts'
import { whileStartable } from './startable.ts'

export const restartNode: Step<'restartNode', RestartFacts> = {
  name: 'restartNode',
  plan: (context) => [
    ...holdInWords(context.runbook),
    `${context.facts.chooseNode?.bootId === undefined ? 'restart' : 'reboot'} ${nodeAtTurn(context).spec.name}, with the new files`,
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
      `${away.host.spec.name} is out of the cluster, so evha does not restart ${host.spec.name}`,
      advice`bring ${away.host.spec.name} back, ${thenResume}`,
    )
  },
  apply: async (context) => {
    const host = nodeAtTurn(context)
    const { binary, image } = askedOf(context)
    await mustPassFences(context, [host])
    await holdNewImages(context, host)
    // Only a guard can try the build. A member may have none, and a resumed run may find one that is too old for that.
    if ((binary ?? image) !== undefined && (await guardDrift(context, host)) !== null)
      await guardIfPossible(context, host)
    const successor = await successorOf(context, host)
    return whileStartable(context, [host], async (confirmDa) => {
      await confirmDa()
      const askedAtMs = context.now()
      if (successor !== undefined) {
        await runOk(context, host, handOver(host.spec, successor.spec))
        await context.sleep(electionMs)
      }
      await (fact(context, 'chooseNode').bootId === undefined ? restart : reboot)(context, host)
      return { askedAtMs }
    })
  },
  verify: async (context, measured) => {
    const host = nodeAtTurn(context)
    const { bootId, invocation } = fact(context, 'chooseNode')
    const isRestarted =
      bootId === undefined
        ? (await unitStateOn(context, host)).invocation !== invocation
        : await hasRebooted(context, host, bootId, measured !== undefined)
    if (!isRestarted) return notYet(`${host.spec.name}: ${host.spec.unit} has not restarted yet`)
    return done({ node: host.spec.name, askedAtMs: measured?.askedAtMs ?? null })
  },
  keepsJournal: 'first',
}

/** A leader that is stopped before it has heard of the election hands over to a member of its own choice. */
const electionMs = 500

/** The member that the operator has named, or one without a fault while another has one. Else the node's own choice will do. */
async function successorOf(context: StepContext<RestartFacts>, host: Host): Promise<Host | undefined> {
  const { leader } = askedOf(context)
  if (leader !== undefined || !fact(context, 'chooseNode').led)
    return context.nodes.find(({ spec }) => spec.name === leader)
  const others = context.nodes.filter(({ spec }) => spec.name !== host.spec.name)
  const guards = await Promise.all(others.map((one) => orNull(context, () => guardStatusOn(context, one))))
  return guards.some((guard) => guard?.fault) ? others.find((_, k) => guards[k]?.fault === '') : undefined
}

async function restart(context: StepContext<RestartFacts>, host: Host): Promise<void> {
  context.tell(`restarting ${host.spec.name}`)
  await restartWith(context, host, 'new')
}

/** A host that goes down may end the command in any way, so only a node that still runs shows a failure. */
async function reboot(context: StepContext<RestartFacts>, host: Host): Promise<void> {
  const { name } = host.spec
  context.tell(`rebooting ${name}`)
  const ended = await host.remote.run(rebootWithNew(host.spec, context.facts), context.signal)
  if (ended.kind !== 'finished' || ended.exitCode === 0) return
  if ((await orNull(context, () => isUnitUp(context, host))) !== true) return
  if (await hasRebooted(context, host, fact(context, 'chooseNode').bootId ?? '', false)) return
  throw stuck(
    `${name} did not reboot, and its node is still running: ${whyIn(ended.stderr) || 'systemd refuses'}`,
    advice`see why ${onHost(name, 'systemd-inhibit --list')}; journalctl -n 20; ${thenResume}`,
  )
}
