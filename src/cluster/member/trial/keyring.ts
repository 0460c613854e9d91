import { advice, thenResume } from '../../../base/advice.ts'
import { rethrowIfStopped } from '../../../base/errors.ts'
import { asksSignerAccount } from '../../../evnode/log/errors.ts'
import { lastWordsIn } from '../../../evnode/log/last-words.ts'
import { isUp, logOf } from '../../../host/systemd/systemd.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import { runOk, stuck, until } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { OnTrial } from './future-unit.ts'
import { startTrial, type TrialContext, trialUnit } from './trial.ts'

/** systemd ends a trial after 30 s. */
const endsWithinMs = 35_000
/** The node prints its usage after an error. */
const logLines = 400

/**
 * Shows that the keyring of `da.tx_signer` opens. The node asks for its account only after that, and ends there, because
 * a trial has no network (node.md: DA signer).
 */
export async function tryKeyring(context: TrialContext, host: Host, { withSigner }: OnTrial): Promise<void> {
  if (withSigner === null) return
  const { name } = host.spec
  // The node may end before systemd calls the start done.
  await startTrial(context, host, 'smoke', withSigner).catch((thrown) =>
    rethrowIfStopped(thrown, context.signal),
  )
  let log = ''
  const opens = await until(context, { timeoutMs: endsWithinMs, everyMs: 150 }, async () => {
    const state = await unitStateOn(context, host, trialUnit(host.spec, 'smoke'))
    if (isUp(state)) return null
    log = state.invocation === '' ? '' : await runOk(context, host, logOf(state.invocation, logLines))
    // The journal may get the last lines after the process has ended.
    return asksSignerAccount.test(log) || (/^Error: /m.test(log) ? false : null)
  })
  if (opens !== true)
    throw stuck(
      `${name}: the node does not open the keyring of da.tx_signer; ${lastWordsIn(log)}`,
      advice`give ${name} the keyring and the passphrase with which the chain submits; ${thenResume}`,
    )
}
