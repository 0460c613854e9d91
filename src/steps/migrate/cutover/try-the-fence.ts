import { EvhaError } from '../../../base/errors.ts'
import { readFenceTried, tryFence } from '../../../host/fence/try-fence.ts'
import type { HostInspection } from '../../../host/inspect.ts'
import { permitDropInPath } from '../../../host/systemd/unit-files.ts'
import { runOk, stuck } from '../../../step/run-command.ts'
import { fact, type Host } from '../../../step/step.ts'
import type { MigrationContext } from '../facts.ts'

/**
 * Tries to start the fenced unit, which systemd must refuse. The invocation id decides, not the words of systemctl. If the
 * fence is not there, evha starts nothing.
 */
export async function tryTheFence(context: MigrationContext): Promise<string> {
  const { source } = context
  const { invocation } = fact(context, 'fence')
  const said = await runOk(context, source, tryFence(source.spec))
  const { look, start } = readFenceTried(said)
  const open = notFencedIn(source, look)
  if (open !== null) throw stuck(open)
  if (start === null) throw stuck(`${source.spec.name}: evha has not tested the fence`)
  const { exitCode, after } = start
  if (exitCode !== 0 && after.invocation === invocation && after.active !== 'active')
    return start.said.split('\n')[0] ?? 'refused'
  throw new EvhaError({
    kind: 'failed',
    message: `${source.spec.name}: the fence does not work: ${source.spec.unit} could start without its permit`,
    changedAnything: 'yes',
    retryable: false,
    hint: `look at \`systemctl cat ${source.spec.unit}\` on ${source.spec.name}: the drop-in must require the permit`,
  })
}

/** Why the unit of this host could still be started as a single sequencer, from an inspection of it; null when it cannot. */
export function notFencedIn({ spec }: Host, { permits, unit }: HostInspection): string | null {
  if (permits.includes('single')) return `${spec.name}: the permit for single mode is still there`
  if (!unit.dropIns.includes(permitDropInPath(spec)))
    return `${spec.name}: systemd has not loaded the drop-in that asks for the permit`
  if (unit.needsReload) return `${spec.name}: a unit file of ${spec.unit} changed after systemd read it`
  return null
}
