import { stampOf } from '../../cluster/member/trial/smoke.ts'
import { begin } from '../../cluster/start.ts'
import { changeDecision } from '../../host/fence/decision.ts'
import { allowRaft } from '../../host/fence/permits.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, notYet, type Step, sourceIfThere } from '../../step-kit/step.ts'
import type { BootstrapFacts } from './facts.ts'

/**
 * Starts all nodes at once; the first one up waits for the others. systemd restarts a node that ends, or the next step
 * heals it.
 */
export const startNodes: Step<'startNodes', BootstrapFacts> = {
  name: 'startNodes',
  withoutLost: 'any',
  plan: ({ nodes, source }) => [
    `write "committed" into the decision file on ${source.spec.name}: no other run can change these hosts now`,
    `give ${nodes.length} nodes their permits, start them all at once from their bootstrapped Raft directories, and enable their units`,
  ],
  apply: async (context) => {
    const { run, attempt, epoch } = context
    // The decision comes before any node runs, so that a repeated abort from another workstation finds that the chain
    // has begun. Without the source, the journals on the other hosts tell it that.
    for (const source of sourceIfThere(context))
      await runOk(
        context,
        source,
        changeDecision(source.spec, ['absent'], 'committed', { run, attempt, epoch }),
      )
    const stamp = stampOf(context)
    await onEach(context.nodes, async (host) => {
      await begin(context, host, { permit: 'durable', stamp })
      await runOk(context, host, allowRaft(host.spec))
    })
    return undefined
  },
  verify: async (context) => {
    for (const host of context.nodes) {
      const { unitFileState } = await unitStateOn(context, host)
      if (unitFileState !== 'enabled')
        return notYet(`${host.spec.name}: ${host.spec.unit} is not enabled; a reboot would not start it`)
    }
    return done({ started: context.nodes.map(({ spec }) => spec.name) })
  },
  irreversible: 'from here the chain signs blocks',
  keepsJournal: 'first',
}
