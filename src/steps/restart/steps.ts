import { findVotingCluster } from '../../check/inspect/membership.ts'
import { pointless } from '../../cluster/found.ts'
import { refuseStopWithoutReturn } from '../../cluster/member/start-needs.ts'
import { onEach } from '../../step-kit/run-command.ts'
import { done, readsOnly, type Step } from '../../step-kit/step.ts'
import { chooseNode } from './choose-node.ts'
import { clearUp } from './clear-up.ts'
import { collectRestartEvidence } from './evidence.ts'
import { askedOf, type RestartFacts } from './facts.ts'
import { askedNodes } from './install-files.ts'
import { findKeyFiles, readNewPassphrase } from './new-passphrase.ts'
import { amongPresent } from './present.ts'
import { putOldBack } from './put-old-back.ts'
import { refuseDisabled } from './reboot.ts'
import { restartNode } from './restart-node.ts'
import { installAndTest } from './test-guard.ts'
import { haltAll, startAll, startOld, swapAll, weighStart } from './together.ts'
import { seeBack } from './verify-rejoin.ts'

const check: Step<'check', RestartFacts> = {
  name: 'check',
  plan: ({ nodes }) => [
    `inspect ${nodes.length} nodes and check that all of them are healthy; nothing is changed`,
  ],
  ...readsOnly,
  verify: async (context) => {
    const { reboot, passphraseFile, leader, together } = askedOf(context)
    if (passphraseFile !== undefined) await readNewPassphrase(context, passphraseFile)
    const found = await findVotingCluster(context)
    if (found.leader === leader) throw pointless(`${leader} leads already`, 'name another member')
    if (reboot) await onEach(askedNodes(context), (host) => refuseDisabled(context, host))
    // Each turn asks again, but by then the members before it have been stopped in vain.
    if (!together) await onEach(askedNodes(context), (host) => refuseStopWithoutReturn(context, host))
    if (passphraseFile === undefined) return done(found)
    if (found.kms !== undefined)
      throw pointless(
        'a KMS holds the key of this chain, so it has no passphrase',
        'leave --passphrase-file out',
      )
    return done({ ...found, keyFiles: await findKeyFiles(context) })
  },
}

const shared = { check, layNew: installAndTest, weighRestart: collectRestartEvidence, clearUp }

export const restartSteps = {
  check: amongPresent(check),
  layNew: amongPresent(installAndTest),
  weighRestart: amongPresent(collectRestartEvidence),
  clearUp: amongPresent(clearUp),
  chooseNode: amongPresent(chooseNode),
  restartNode: amongPresent(restartNode),
  seeBack: amongPresent(seeBack),
  putOldBack: amongPresent(putOldBack),
}
export const haltSteps = { ...shared, haltAll, swapAll, weighStart, startAll, startOld }
