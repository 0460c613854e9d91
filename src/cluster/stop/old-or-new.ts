// While all members change at once, one decision file on the source chooses the old files or the new ones for all. Only a
// compare-and-set changes it. A peer's dead-man switch cannot read it, and knows only the way back. So evha commits only
// after it has disarmed each peer, and a peer that is still armed proves that the old files hold.

import type { Command } from '../../base/command.ts'
import type { Decision } from '../../base/names.ts'
import {
  armDeadMan,
  deadManWasFirst,
  disarmDeadMan,
  extendDeadline,
  whileArmed,
} from '../../host/dead-man/commands.ts'
import { watching } from '../../host/dead-man/script.ts'
import {
  changeDecision,
  type DecisionKey,
  lostCompare,
  parseDecision,
  readDecisionFile,
} from '../../host/fence/decision.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, runCommand, runOk, stuck, whyIn } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'

/** What a host does by itself. Each command is safe to repeat. */
export interface Sides {
  readonly restoreOld: readonly Command[]
  readonly startOld: Command
  readonly startNew: Command
}

/** Any state that an earlier attempt or run may have left there. */
const anything = ['absent', 'open', 'returned', 'other:open', 'other:returned', 'other:committed']

/** A decision that this attempt has never opened cannot be made for the new files. */
function decisionIn(text: string, { run, attempt }: DecisionKey): Decision {
  const found = parseDecision(text)
  return found?.run === run && found.attempt === attempt ? found.decision : 'returned'
}

/** Apart from the class, because a step's `verify` must reach no changing command. */
export const readDecision = async (
  context: StepContext,
  place: NodeSpec,
  key: DecisionKey,
): Promise<Decision> => decisionIn(await runOk(context, context.source, readDecisionFile(place)), key)

export class OldOrNew {
  readonly #context: StepContext
  readonly #place: NodeSpec
  readonly key: DecisionKey

  /** `place` has the procedure's own directory on the source, because a migration's decision must stay. */
  constructor(context: StepContext, place: NodeSpec, key: DecisionKey) {
    this.#context = context
    this.#place = place
    this.key = key
  }

  /** Opens the decision, and arms the dead-man switch of each host. */
  async arm(hosts: readonly Host[], sidesOf: (host: Host) => Sides): Promise<void> {
    const [context, { key }] = [this.#context, this]
    const { deadManSeconds } = context.runbook.window
    await runOk(context, context.source, changeDecision(this.#place, anything, 'open', key))
    await onEach(hosts, async (host) => {
      const { restoreOld, startOld, startNew } = sidesOf(host)
      const back = { restore_old: restoreOld, start_old: startOld }
      const watch =
        host === context.source
          ? watching(context, host, key, 'old-or-new-source.sh', {
              decide_returned: this.#decideFor('returned'),
              ...back,
              start_new: startNew,
            })
          : watching(context, host, key, 'old-or-new-peer.sh', back)
      await runOk(context, host, armDeadMan(host.spec, key, deadManSeconds, watch))
      await runOk(context, host, extendDeadline(host.spec, key, deadManSeconds))
    })
  }

  /** Ends the switches of these peers for good, so that only evha starts them. Throws when one has acted. */
  async disarm(peers: readonly Host[]): Promise<void> {
    const context = this.#context
    const said = await onEach(peers, (host) =>
      runOk(context, host, disarmDeadMan(host.spec, this.key, 'nothing')),
    )
    const acted = context.dryRun ? [] : Object.keys(said).filter((name) => said[name] !== 'armed')
    if (acted.length > 0)
      throw stuck(`${acted.join(', ')}: its dead-man switch has started it again as it was`)
  }

  /** Chooses the new files. Throws when the source has gone back by itself. */
  async commit(): Promise<void> {
    const { source } = this.#context
    const decide = whileArmed(source.spec, this.key, this.#decideFor('committed'))
    if ((await runCommand(this.#context, source, decide)).exitCode !== 0)
      throw stuck(`${source.spec.name}: its dead-man switch has started it again as it was`)
  }

  /** Chooses the old files, unless the new ones were chosen already. */
  async close(): Promise<Exclude<Decision, 'open'>> {
    const { source } = this.#context
    const { exitCode, stdout, stderr } = await runCommand(this.#context, source, this.#decideFor('returned'))
    if (exitCode !== 0 && exitCode !== lostCompare)
      throw stuck(`${source.spec.name}: the decision cannot be read: ${stderr.trim()}`)
    return decisionIn(stdout, this.key) === 'committed' ? 'committed' : 'returned'
  }

  /**
   * Runs a command on a member whose switch may be doing the same. Only one of them acts at a time, and the switch stays armed
   * until the command has finished. If it has acted or was ended, nothing else works there.
   */
  async besideSwitch(host: Host, command: Command): Promise<string> {
    const context = this.#context
    const ended = await runCommand(context, host, whileArmed(host.spec, this.key, command))
    if (ended.exitCode === deadManWasFirst) return runOk(context, host, command)
    if (ended.exitCode !== 0) throw stuck(`${host.spec.name}: ${command.says}: ${whyIn(ended.stderr)}`)
    return ended.stdout
  }

  #decideFor(to: 'committed' | 'returned'): Command {
    return changeDecision(this.#place, ['open'], to, this.key)
  }
}
