import { markAsMade } from '../../cluster/keys/marks.ts'
import { fenceMember } from '../../cluster/member/namespaces.ts'
import { claimLeft, endClaim } from '../../host/fence/claim.ts'
import { mergeDropIn } from '../../host/fence/permits.ts'
import { beforeDir } from '../../host/files/before.ts'
import { remove } from '../../host/files/files.ts'
import { ownDir } from '../../host/files/made.ts'
import { fileExists } from '../../host/files/swap.ts'
import { guardIfPossible } from '../../host/guard/member-guard.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { permitDropInPath, signerPath, unitPath } from '../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import { installRouteAtEnd } from '../../traffic/keep-route.ts'
import { limitPorts, orLeftToCheck } from '../../traffic/member-ports.ts'
import type { BootstrapFacts } from './facts.ts'

/** The members end up as after a migration, so `restart`, `drill` and `check` treat them alike. */
export const tidy: Step<'tidy', BootstrapFacts> = {
  name: 'tidy',
  withoutLost: 'any',
  plan: ({ nodes, source }) => [
    `on ${nodes.length} nodes: move the permit's assertion into the unit itself and remove the drop-in, and the files that only an abort needs`,
    `end the claim of this run on ${source.spec.name}`,
  ],
  apply: async (context) => {
    await orLeftToCheck(context, limitPorts)
    await onEach(context.nodes, async (host) => {
      await fenceMember(context, host)
      await guardIfPossible(context, host)
      await runOk(context, host, mergeDropIn(host))
      await runOk(context, host, reloadUnits())
      const passphrase = fact(context, 'check').makesPassphrase ? (host.spec.passphraseFile ?? '') : ''
      if (host.spec.kms === undefined) await runOk(context, host, markAsMade(host.spec, passphrase))
      await runOk(
        context,
        host,
        remove('remove the files that only an abort needs', [ownDir(host.spec), beforeDir(host.spec)]),
      )
    })
    const route = await installRouteAtEnd(context)
    await endClaim(context)
    return route
  },
  verify: async (context, measured) => {
    for (const host of context.nodes) {
      if (await fileExists(context, host, permitDropInPath(host.spec)))
        return notYet(`${host.spec.name}: the drop-in is still there`)
      if ((await unitStateOn(context, host)).needsReload)
        return notYet(`${host.spec.name}: systemd has not read the final unit`)
    }
    const claimed = await claimLeft(context)
    if (claimed !== null) return notYet(claimed)
    return done({
      ...measured,
      leftBehind: context.nodes.map(
        ({ spec }) =>
          `${spec.name}: the unit ${unitPath(spec)} (enabled), ${spec.kms === undefined ? `the key ${signerPath(spec)}, its passphrase ${spec.passphraseFile ?? ''}, ` : ''}the Raft permit in ${spec.paths.evha}`,
      ),
    })
  },
}
