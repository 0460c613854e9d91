import { headOf } from '../../../chain/head.ts'
import { refuseChanged } from '../../../check/preflight/starts/changes.ts'
import { fencingToken, whileArmed } from '../../../host/dead-man/commands.ts'
import { fencedFile, setKeyAside } from '../../../host/fence/key-aside.ts'
import { takePermit } from '../../../host/fence/permits.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { inspectHostState } from '../../../host/inspect.ts'
import { permitDropInPath } from '../../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import { runOk, stuck, until } from '../../../step-kit/run-command.ts'
import { done, notYet } from '../../../step-kit/step.ts'
import type { MigrationStep } from '../facts.ts'
import { verifyFenced } from './try-the-fence.ts'

/** Keeps the old sequencer from starting again. Its running process is left alone. */
export const fence: MigrationStep<'fence'> = {
  name: 'fence',
  plan: ({ source }) => [
    `remove the permit of ${source.spec.unit} on ${source.spec.name}: the sequencer keeps running, but systemd refuses to start it again`,
    `rename its signing key, so that a node that is started by hand cannot sign`,
  ],
  precheck: async (context) => {
    const { source } = context
    const unit = await unitStateOn(context, source)
    if (!unit.dropIns.includes(permitDropInPath(source.spec)))
      throw stuck(
        `${source.spec.name}: the drop-in that asks for the permit is gone from ${source.spec.unit}`,
      )
    await refuseChanged(context, context.nodes)
  },
  apply: async (context) => {
    const { source } = context
    const { spec } = source
    await runOk(context, source, whileArmed(spec, fencingToken(context), takePermit(spec, 'single')))
    await runOk(context, source, whileArmed(spec, fencingToken(context), setKeyAside(spec)))
    return undefined
  },
  verify: async (context) => {
    const { source } = context
    const key = fencedFile(source.spec)
    const [inspected, isInPlace] = await Promise.all([
      inspectHostState(context, source),
      fileExists(context, source, key),
    ])
    const fenced = verifyFenced(source, inspected)
    if (!fenced.done) return fenced
    if (isInPlace) return notYet(`${source.spec.name}: the key is still at ${key}`)
    const { unit } = inspected
    if (unit.active !== 'active') return notYet(`${source.spec.name}: ${source.spec.unit} is ${unit.active}`)
    const noted = await until(context, { timeoutMs: 5_000, everyMs: 50 }, () => headOf(context, source))
    if (noted === null) return notYet(`${source.spec.name}: its RPC does not report its head`)
    return done({ noted, invocation: unit.invocation })
  },
}
