import { advice, thenResume } from '../../../base/advice.ts'
import { onReachable } from '../../../cluster/reach.ts'
import { deadManFiles } from '../../../host/dead-man/place.ts'
import { fencedFile } from '../../../host/fence/key-aside.ts'
import { listPermits } from '../../../host/fence/permits.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { inspectHostState } from '../../../host/inspect.ts'
import { isUp } from '../../../host/systemd/systemd.ts'
import { isUnitUp } from '../../../host/systemd/unit-state.ts'
import { runOk, stuck } from '../../../step-kit/run-command.ts'
import { done, type Host, notYet, type Verdict } from '../../../step-kit/step.ts'
import { holdInWords } from '../../../traffic/intake.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from '../facts.ts'
import { holdDown, keepDown } from './hold-down.ts'
import { mustAnswer, silentAmong } from './unseen.ts'

const noWayBack =
  'the cluster is being stopped; if evha is lost, the hosts start it again until the commit is taken back'

export const stopAll: MigrationStep<'stopAll'> = {
  name: 'stopAll',
  plan: ({ nodes, runbook }) => [
    `arm a dead-man switch on each host: after ${runbook.window.deadManSeconds} s without a heartbeat of this workstation it starts its member again`,
    ...holdInWords(runbook),
    `stop ${nodes.length} nodes and check that they are gone`,
  ],
  apply: async (context) => {
    // The gate `unseen` would come again and again. A failure names the way on without the source.
    const isAskedAgain = context.facts.weighUnseen !== undefined && context.chosen === null
    const [lost] = isAskedAgain ? await silentAmong(context, [context.source]) : []
    if (lost !== undefined)
      throw stuck(
        `${lost} does not answer, and the rollback cannot continue without it`,
        advice`bring ${lost} back, ${thenResume}`,
      )
    return holdDown(context, 'first')
  },
  verify: async (context, measured) => {
    const up: string[] = []
    const reached = await onReachable(context, context.nodes, async (host) => {
      if (await isUnitUp(context, host)) up.push(host.spec.name)
    })
    return up.length === 0
      ? done({ ...measured, ...reached })
      : notYet(`${up.join(', ')}: the node still runs`)
  },
  irreversible: noWayBack,
  keepsJournal: 'first',
}

/** Stops, fences and disables so many members that only their dead-man switches can bring a quorum back. */
export const forbidRaft: MigrationStep<'forbidRaft'> = {
  name: 'forbidRaft',
  plan: (context) => [
    `set the key of ${context.source.spec.name} aside, so that a node started by hand signs nothing while evha reads the stores`,
    `remove the permits of at least ${membersToForbid(context)} members, disable their units, and stop nodes that came up again`,
  ],
  apply: async (context) => {
    // A rollback needs the source, which continues alone at the end.
    await mustAnswer(context, [context.source])
    await keepDown(context)
    return undefined
  },
  verify: async (context) => {
    const inspected = await inspectForbidden(context, 'may be armed')
    if (!inspected.done) return inspected
    const { source } = context
    if (await fileExists(context, source, fencedFile(source.spec)))
      return notYet(`${source.spec.name}: its key is not set aside yet`)
    const permits = await runOk(context, source, listPermits(source.spec))
    return permits.includes('single')
      ? notYet(`${source.spec.name}: the permit for single mode is still there`)
      : inspected
  },
  irreversible: noWayBack,
  keepsJournal: 'first',
}

/** Counts the forbidden members; the source must be among them. */
async function inspectForbidden(
  context: MigrationContext,
  switches: ArmedSwitches,
): Promise<Verdict<MigrationFacts['forbidRaft']>> {
  const forbidden: string[] = []
  await onReachable(context, context.nodes, async (host) => {
    if (await isForbidden(context, host, switches)) forbidden.push(host.spec.name)
  })
  if (forbidden.length < membersToForbid(context))
    return notYet(
      `only ${forbidden.length} members can no longer run Raft; ${membersToForbid(context)} are needed`,
    )
  const source = context.source.spec.name
  if (!forbidden.includes(source)) return notYet(`${source}: it can still run Raft`)
  return done({ forbidden: forbidden.sort() })
}

/** Before a single sequencer starts, a member counts as forbidden only if its dead-man switch is disarmed. */
type ArmedSwitches = 'may be armed' | 'disarmed'

/** n - q + 1, which leaves fewer than a quorum. */
const membersToForbid = ({ nodes, quorum }: Pick<MigrationContext, 'nodes' | 'quorum'>) =>
  nodes.length - quorum + 1

async function isForbidden(context: MigrationContext, host: Host, switches: ArmedSwitches): Promise<boolean> {
  const { permits, unit } = await inspectHostState(context, host)
  if (permits.includes('raft')) return false
  // The source's dead-man switch follows the decision.
  if (switches === 'disarmed' && host !== context.source)
    if (await fileExists(context, host, deadManFiles(host.spec).armed)) return false
  // With this permit the source already continues alone, so it may be enabled and run.
  return permits.includes('single') || (!isUp(unit) && unit.unitFileState !== 'enabled')
}

/** Before stores are read: no member runs, and only its dead-man switch could start one. */
export const mustBeHeld = (context: MigrationContext) => mustBe(context, 'may be armed')

/** Before a single sequencer starts: neither a reboot nor a dead-man switch can bring the cluster back. */
export const mustBeForbidden = (context: MigrationContext) => mustBe(context, 'disarmed')

async function mustBe(context: MigrationContext, switches: ArmedSwitches): Promise<void> {
  if (context.dryRun) return
  const verdict = await inspectForbidden(context, switches)
  if (!verdict.done) throw stuck(verdict.why)
}
