import { helpersLeft } from '../../cluster/member/helpers.ts'
import { fenceMember } from '../../cluster/member/namespaces.ts'
import { removeDeadMan } from '../../host/dead-man/commands.ts'
import { claimLeft, endClaim } from '../../host/fence/claim.ts'
import { mergeDropIn } from '../../host/fence/permits.ts'
import { beforeDir } from '../../host/files/before.ts'
import { remove } from '../../host/files/files.ts'
import { ownDir } from '../../host/files/made.ts'
import { fileExists } from '../../host/files/swap.ts'
import { guardIfPossible } from '../../host/guard/member-guard.ts'
import { endRestoring } from '../../host/start-files/start-files.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { permitDropInPath } from '../../host/systemd/unit-files.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import type { ReplaceFacts } from './facts.ts'
import { retireLeavers } from './leavers.ts'
import { nextDir, switchFiles } from './next.ts'
import { hostsThat } from './switch/sides.ts'

export const tidy: Step<'tidy', ReplaceFacts> = {
  name: 'tidy',
  withoutLost: 'any',
  plan: () => [
    'remove the dead-man switches and the files that only the replacement needed; write the permit of each new node into its unit',
    'on each former member that answers: fence its node, and remove the copies of key and passphrase that evha made',
  ],
  apply: async (context) => {
    await onEach(hostsThat(context, 'stays'), async (host) => {
      await runOk(context, host, removeDeadMan(host.spec))
      await runOk(
        context,
        host,
        remove('remove what only the switch needed', [nextDir(host.spec), switchFiles(host.spec).before]),
      )
      await runOk(context, host, reloadUnits())
    })
    await onEach(hostsThat(context, 'comes'), async (host) => {
      const { spec } = host
      await fenceMember(context, host)
      await guardIfPossible(context, host)
      await runOk(context, host, mergeDropIn(host))
      await runOk(
        context,
        host,
        remove('remove what only a way back needed', [ownDir(spec), beforeDir(spec)]),
      )
      await runOk(context, host, reloadUnits())
    })
    const leftBehind = await retireLeavers(context)
    const edits = await endRestoring(context, hostsThat(context, 'stays'), 'remove')
    await endClaim(context)
    return { ...edits, leftBehind }
  },
  verify: async (context, measured) => {
    for (const host of hostsThat(context, 'comes'))
      if (await fileExists(context, host, permitDropInPath(host.spec)))
        return notYet(`${host.spec.name}: the drop-in is still there`)
    const claimed = await claimLeft(context)
    if (claimed !== null) return notYet(claimed)
    if (measured?.leftBehind === undefined) return notYet('the former members may still have the key')
    const { moved = {} } = fact(context, 'check')
    return done({
      ...measured,
      leftBehind: [
        ...Object.entries(moved).map(
          ([name, old]) =>
            `${name} runs with the files of ${old}, so keep them; give its new address to the full nodes that dial it`,
        ),
        ...measured.leftBehind,
        ...(await helpersLeft(context, hostsThat(context, 'comes'))),
      ],
    })
  },
}
