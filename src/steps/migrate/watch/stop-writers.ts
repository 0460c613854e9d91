import { advice, thenResume } from '../../../base/advice.ts'
import { type Command, changes, script } from '../../../base/command.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { endDeadMan } from '../../../host/dead-man/commands.ts'
import { fencedFile, setKeyAside } from '../../../host/fence/key-aside.ts'
import { permitDirs } from '../../../host/fence/permits.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { inspectHostState } from '../../../host/inspect.ts'
import { isUp } from '../../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { runOk, stuck } from '../../../step-kit/run-command.ts'
import { done, notYet } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'

/**
 * A height was signed twice: every node that may have signed it ends now, and none starts again before a human has
 * looked, after a reboot either. First all nodes at once, then the dead-man switches. The source's dead-man could have
 * restarted its node in between, so the nodes are ended once more.
 */
export const stopWriters: MigrationStep<'stopWriters'> = {
  name: 'stopWriters',
  plan: ({ nodes, source }) => [
    `remove all permits of ${nodes.length} nodes and kill the nodes, all at once`,
    `stop the dead-man switches, and set the key of ${source.spec.name} aside, so that nothing starts by itself`,
  ],
  apply: async (context) => {
    await onReachable(context, context.nodes, async (host) => {
      await runOk(context, host, stopWriter(host.spec))
    })
    const { unreached } = await onReachable(context, context.nodes, async (host) => {
      await runOk(context, host, endDeadMan(host.spec))
      // The source could still start outside its unit; the others sign nothing without a quorum.
      if (host === context.source) await runOk(context, host, setKeyAside(host.spec))
      await runOk(context, host, stopWriter(host.spec))
    })
    return { unreached }
  },
  verify: async (context) => {
    const left: string[] = []
    const reached = await onReachable(context, context.nodes, async (host) => {
      const { permits, unit } = await inspectHostState(context, host)
      if (permits !== '') left.push(`${host.spec.name}: a permit is still there`)
      if (host === context.source && (await fileExists(context, host, fencedFile(host.spec))))
        left.push(`${host.spec.name}: its key is not set aside yet`)
      if (isUp(unit)) left.push(`${host.spec.name}: ${host.spec.unit} is ${unit.active}`)
    })
    if (left.length > 0) return notYet(left.join('; '))
    const source = context.source.spec.name
    // Before the commit the source can sign alone; after it the source needs the others.
    if (reached.unreached.includes(source) && !isCommitted(context))
      throw stuck(`${source} does not answer and may still sign`, advice`bring that host back, ${thenResume}`)
    return done(reached)
  },
}

const isCommitted = ({ facts }: MigrationContext) =>
  facts.decide?.decision === 'committed' || facts.readDecision?.decision === 'committed'

/**
 * The permits go first, so that systemd restarts nothing. SIGKILL, because a node signs on for seconds during a normal
 * stop.
 */
function stopWriter(spec: NodeSpec): Command {
  const dirs = permitDirs(spec)
  return changes(
    `take all permits and kill ${spec.unit}`,
    script(
      `. unit-control.sh
unit=$1
shift
for dir in "$@"; do rm -f "$dir/single" "$dir/raft"; done
kill_unit "$unit" 2>/dev/null || true
for dir in "$@"; do if [ -d "$dir" ]; then sync "$dir"; fi; done`,
      spec.unit,
      dirs.durable,
      dirs.volatile,
    ),
  )
}
