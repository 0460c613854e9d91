// A member's files that have changed since its process started are tried beside it, and its host notes the result.
import { rethrowIfStopped, withoutHost } from '../../../base/errors.ts'
import { WhyNot } from '../../../base/why-not.ts'
import { tryBeside } from '../../../cluster/member/trial/smoke.ts'
import { effectiveConfig } from '../../../evnode/config/effective.ts'
import { noteTrial } from '../../../host/guard/lost-start-files.ts'
import { configPath } from '../../../host/systemd/unit-files.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../../step-kit/step.ts'
import { otherAddresses, readFutureNode } from './needs.ts'

/**
 * Returns why the member could not start with its present files; null when it could. The failure of a member that
 * `isDamaged` may have another cause, so its files stay untried.
 */
export async function tryPresentFiles(
  context: StepContext,
  given: Host,
  { isDamaged = false } = {},
): Promise<WhyNot | null> {
  await runOk(context, given, noteTrial(given.spec, 'begins'))
  try {
    const node = await readFutureNode(context, given, {})
    const { kms } = effectiveConfig(node)
    const host = kms === null ? given : { ...given, spec: { ...given.spec, kms: kms.provider } }
    const facts = { check: { user: node.user, passphraseFile: '', binarySha256: '' } }
    const files = {
      unit: node.unit,
      config: configPath(host.spec),
      moreAddresses: await otherAddresses(context, host),
    }
    await tryBeside({ ...context, facts }, host, files, [])
  } catch (thrown) {
    rethrowIfStopped(thrown, context.signal)
    const why = withoutHost(given.spec.name, thrown.message)
    // A lost connection says nothing about the files.
    if (!isDamaged && thrown.kind !== 'unreachable' && thrown.kind !== 'timeout')
      await runOk(context, given, noteTrial(given.spec, 'failed', why))
    return new WhyNot(why)
  }
  await runOk(context, given, noteTrial(given.spec, 'passed'))
  return null
}
