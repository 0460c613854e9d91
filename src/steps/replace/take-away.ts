import { ask, must, onEach } from '../ask.ts'
import { clientCopy } from '../client-copy/copy.ts'
import { removeDeadMan } from '../dead-man/commands.ts'
import { claim, claimPath } from '../host/claim.ts'
import { remove } from '../host/files.ts'
import { fileExists } from '../host/swap.ts'
import { reloadUnits } from '../host/systemd.ts'
import { whoDrives } from '../host/who.ts'
import { bareAgain } from '../prepare/peers/bare-again.ts'
import { endTrials } from '../prepare/trial/trial.ts'
import { done, notYet, type Step } from '../step.ts'
import { warmUp } from '../warm-up/warm-up.ts'
import type { ReplaceFacts } from './facts.ts'
import { warmUpScene } from './new-clients.ts'
import { nextDir, nextPlace } from './next.ts'
import { hostsThat } from './sides.ts'

export const takeAway: Step<'takeAway', ReplaceFacts> = {
  name: 'takeAway',
  plan: () => [
    'on each new node: remove what was laid, and bring back what was there before; on the others: remove what was laid ready',
  ],
  apply: async (context) => {
    const { source, run } = context
    // The hosts were cleaned up before, and another run works there now.
    if ((await ask(context, source, claim(source.spec, run, whoDrives()))).exitCode !== 0) return undefined
    await onEach(hostsThat(context, 'stays'), async (host) => {
      await must(context, host, endTrials(nextPlace(host.spec)))
      await must(context, host, removeDeadMan(host.spec))
      await must(context, host, remove('remove what was laid ready', [nextDir(host.spec)]))
      await must(context, host, reloadUnits())
    })
    const warming = warmUpScene(context)
    if (warming !== null) {
      await warmUp.undo(warming)
      await clientCopy.undo(warming)
    }
    await bareAgain(context, hostsThat(context, 'comes'))
    await must(context, source, remove('end the claim of this run', [claimPath(source.spec)]))
    return undefined
  },
  verify: async (context) => {
    for (const host of hostsThat(context, 'comes'))
      if (await fileExists(context, host, host.spec.paths.evha))
        return notYet(`${host.spec.name}: the directory of evha is still there`)
    return done({})
  },
}
