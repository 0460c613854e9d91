import type { Command } from '../../../base/command.ts'
import type { Decision } from '../../../base/names.ts'
import { deadManWasFirst, fencingToken, whileArmed } from '../../../host/dead-man/commands.ts'
import { watching } from '../../../host/dead-man/script.ts'
import {
  changeDecision,
  type DecisionKey,
  lostCompare,
  parseDecision,
  readDecisionFile,
} from '../../../host/fence/decision.ts'
import { runCommand, runOk, stuck } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import { nextPlace } from '../next.ts'
import type { ReplaceContext } from './sides.ts'
import { putBack, startAsBefore, takeNext } from './swap.ts'

// The source alone decides which list the cluster continues with, in a decision file of its own that only a
// compare-and-set changes. Every other member waits with a Raft directory without entries, or is down. So the cluster
// gets the list with which the source starts.

/** Any state that an earlier attempt or run may have left there. */
const anything = ['absent', 'open', 'returned', 'other:open', 'other:returned', 'other:committed']

export const openDecision = ({ spec }: Host, key: DecisionKey): Command =>
  changeDecision(nextPlace(spec), anything, 'open', key)

const decideFor = ({ spec }: Host, to: 'committed' | 'returned', key: DecisionKey): Command =>
  changeDecision(nextPlace(spec), ['open'], to, key)

/** The point of no return. Throws when the source has gone back by itself. */
export async function decideForNew(context: ReplaceContext): Promise<void> {
  const { source } = context
  const key = fencingToken(context)
  const decided = await runCommand(
    context,
    source,
    whileArmed(source.spec, key, decideFor(source, 'committed', key)),
  )
  if (decided.exitCode !== 0)
    throw stuck(
      `${source.spec.name} was started again as it was, before it could switch to the new member list`,
    )
}

/** Decides for the old list, unless the new one was chosen already; then it returns true. */
export async function closeDecision(context: ReplaceContext): Promise<boolean> {
  const { source } = context
  const key = fencingToken(context)
  const { exitCode, stdout, stderr } = await runCommand(context, source, decideFor(source, 'returned', key))
  if (exitCode !== 0 && exitCode !== lostCompare)
    throw stuck(`${source.spec.name}: the decision cannot be read: ${stderr.trim()}`)
  return stdout.startsWith(`committed ${key.run} ${key.attempt} `)
}

/** The decision of this attempt. One that was never opened cannot be made for the new list. */
export async function decisionNow(context: ReplaceContext): Promise<Decision> {
  const { source, run, attempt } = context
  const found = parseDecision(await runOk(context, source, readDecisionFile(nextPlace(source.spec))))
  return found?.run === run && found.attempt === attempt ? found.decision : 'returned'
}

/**
 * Runs a command on a member whose dead-man may be doing the same. Only one of them acts at a time, and the dead-man
 * stays armed until the command has finished. If the dead-man has acted or was ended, nothing else works there.
 */
export async function besideDeadMan(context: ReplaceContext, host: Host, command: Command): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand(
    context,
    host,
    whileArmed(host.spec, fencingToken(context), command),
  )
  if (exitCode === deadManWasFirst) return runOk(context, host, command)
  if (exitCode !== 0)
    throw stuck(`${host.spec.name}: ${command.says}: ${stderr.trim().split('\n').at(-1) ?? ''}`)
  return stdout
}

/** Gives the source the new list and starts it. Safe to repeat. */
export const switchSourceOver = (context: ReplaceContext): Promise<string> =>
  besideDeadMan(context, context.source, takeNext(context, context.source.spec))

/** The script of a member's dead-man switch. */
export function replaceWatchScript(context: ReplaceContext, host: Host, key: DecisionKey): string {
  const back = {
    restore_old_list: putBack(context, host.spec),
    start_member: startAsBefore(context, host.spec),
  }
  if (host !== context.source) return watching(context, host, key, 'replace-dead-man-peer.sh', back)
  return watching(context, host, key, 'replace-dead-man-source.sh', {
    decide_returned: decideFor(host, 'returned', key),
    ...back,
    take_new_list: takeNext(context, host.spec),
  })
}
