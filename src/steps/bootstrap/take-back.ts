import { refuseStarted, restoreHost } from '../../cluster/member/restore-host.ts'
import { removeTrials } from '../../cluster/member/trial/smoke.ts'
import { claimForCleaning, readClaim } from '../../host/fence/claim.ts'
import { remove } from '../../host/files/files.ts'
import { ownDir } from '../../host/files/made.ts'
import { fileExists } from '../../host/files/swap.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, type Host, notYet, type Step, type StepContext, sourceIfThere } from '../../step-kit/step.ts'
import type { BootstrapFacts } from './facts.ts'

/** Before the gate nothing was signed, so every host becomes what it was, file by file. */
export const takeBack: Step<'takeBack', BootstrapFacts> = {
  name: 'takeBack',
  withoutLost: 'any',
  plan: ({ nodes }) => [
    `on ${nodes.length} nodes: remove key, genesis, config, unit, directories, binary and user that evha created, and restore the files that were there before`,
  ],
  apply: async (context) => {
    if (!(await claimForCleaning(context))) return undefined
    await refuseStarted(context, context.nodes)
    // A host without notes was not touched, whatever lies there now.
    const noted = await onEach(context.nodes, (host) => fileExists(context, host, ownDir(host.spec)))
    await removeTrials({ ...context, nodes: context.nodes.filter(({ spec }) => noted[spec.name] === true) })
    await onEach(context.nodes, (host) => restoreHost(context, host))
    await onEach(context.peers, (peer) => runOk(context, peer, removeOwn(peer)))
    // Last, because this directory holds the claim.
    await onEach(sourceIfThere(context), (source) => runOk(context, source, removeOwn(source)))
    return undefined
  },
  verify: async (context) => {
    for (const source of sourceIfThere(context)) {
      const [holder = ''] = (await runOk(context, source, readClaim(source.spec))).split(' ')
      if (holder !== '' && holder !== context.run) return done({})
    }
    const there = await onEach(context.nodes, (host) => isThere(context, host))
    const [untidy] = Object.keys(there).filter((name) => there[name] === true)
    return untidy === undefined ? done({}) : notYet(`${untidy}: the directory of evha is still there`)
  },
}

const removeOwn = ({ spec }: Host) =>
  remove('remove the directory of evha', [spec.paths.evha, spec.paths.run])

/** The directory is removed last, so while it exists, other files may be left. */
const isThere = (context: StepContext<BootstrapFacts>, host: Host) =>
  fileExists(context, host, host.spec.paths.evha)
