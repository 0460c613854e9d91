import { advice, thenResume } from '../../../base/advice.ts'
import { EvhaError } from '../../../base/errors.ts'
import { curesOf, orSilent, type Unseen } from '../../../cluster/single/unseen.ts'
import { disarmDeadMan, fencingToken } from '../../../host/dead-man/commands.ts'
import { endRestoring } from '../../../host/start-files/start-files.ts'
import { bootId } from '../../../host/systemd/systemd.ts'
import { runOk, until } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'

/** How long to wait for a rebooting host. */
const comesBackTimeoutMs = 60_000

/**
 * The step cannot continue, and waiting may never help, so the operator chooses how to continue. Each way may sign a
 * block twice, so the dead-man switches are ended first and nothing continues by itself.
 */
export async function askOperator(context: MigrationContext, unseen: readonly Unseen[]): Promise<never> {
  await Promise.all(
    context.nodes.map((host) =>
      orSilent(() => runOk(context, host, disarmDeadMan(host.spec, fencingToken(context), 'nothing'))),
    ),
  )
  // The operator's cure may be an edit.
  await endRestoring(context, context.nodes, 'keep')
  throw new EvhaError({
    kind: 'unseen',
    message: unseen.map(({ what }) => what).join('; '),
    changedAnything: 'no',
    retryable: false,
    hint: advice`${curesOf(unseen)}; ${thenResume} reads everything again`,
  })
}

/** Waits for hosts that may be rebooting; returns the names of those that stay silent. */
export async function silentAmong(
  context: MigrationContext,
  hosts: readonly Host[],
  timeoutMs = comesBackTimeoutMs,
): Promise<readonly string[]> {
  let silent: readonly string[] = []
  await until(context, { timeoutMs, everyMs: 2_000 }, async () => {
    const answers = await Promise.all(hosts.map((host) => answering(context, host)))
    silent = hosts.filter((_, i) => answers[i] !== true).map(({ spec }) => spec.name)
    return silent.length === 0 ? true : null
  })
  return silent
}

/** Throws when one of these hosts stays silent, because the step needs it. */
export async function mustAnswer(context: MigrationContext, hosts: readonly Host[]): Promise<void> {
  if (context.dryRun) return
  const silent = await silentAmong(context, hosts, context.chosen === null ? undefined : 0)
  if (silent.length > 0)
    await askOperator(
      context,
      silent.map((name) => ({
        what: `${name} does not answer, and the rollback cannot continue without it`,
        cure: `bring ${name} back`,
      })),
    )
}

async function answering(context: MigrationContext, host: Host): Promise<boolean> {
  return (await orSilent(() => runOk(context, host, bootId()))) !== null
}
