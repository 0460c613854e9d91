import { EvhaError } from '../../../base/errors.ts'
import { readFenceTried, tryFence } from '../../../host/fence/try-fence.ts'
import type { HostInspection } from '../../../host/inspect.ts'
import { permitDropInPath } from '../../../host/systemd/unit-files.ts'
import { runOk, stuck } from '../../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Verdict } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'

/**
 * Tries to start the fenced unit, which systemd must refuse. The invocation id decides, not the words of systemctl. If the
 * fence is not there, evha starts nothing. Returns systemd's message for the journal, and throws unless systemd refused.
 */
export async function tryTheFence(context: MigrationContext): Promise<string> {
  const { source } = context
  const { invocation } = fact(context, 'fence')
  const said = await runOk(context, source, tryFence(source.spec))
  const { look, start } = readFenceTried(said)
  const fenced = verifyFenced(source, look)
  if (!fenced.done) throw stuck(fenced.why)
  if (start === null) throw stuck(`${source.spec.name}: evha has not tested the fence`)
  const { exitCode, after } = start
  if (exitCode !== 0 && after.invocation === invocation && after.active !== 'active')
    return start.said.split('\n')[0] ?? 'refused'
  throw new EvhaError({
    kind: 'failed',
    message: `${source.spec.name}: the fence does not work: ${source.spec.unit} could start without its permit`,
    changedAnything: 'yes',
    retryable: false,
    hint: `inspect \`systemctl cat ${source.spec.unit}\` on ${source.spec.name}: the drop-in must require the permit`,
  })
}

/** Done when the inspection shows that systemd cannot start this host's unit as a single sequencer. */
export function verifyFenced({ spec }: Host, { permits, unit }: HostInspection): Verdict<null> {
  if (permits.includes('single')) return notYet(`${spec.name}: the permit for single mode is still there`)
  if (!unit.dropIns.includes(permitDropInPath(spec)))
    return notYet(`${spec.name}: systemd has not loaded the drop-in that asks for the permit`)
  if (unit.needsReload)
    return notYet(`${spec.name}: a unit file of ${spec.unit} changed after systemd read it`)
  return done(null)
}
