import type { HookName } from '../../base/names.ts'

/** A point at which a hook may run. */
export interface HookPoint {
  /** When the hook runs, for docs/automation.md. */
  readonly when: string
  /**
   * `stops`: the run waits for the hook, and a failure stops the run while the chain still runs. `told`: the run does
   * not wait, and only reports a failure.
   */
  readonly failing: 'stops' | 'told'
  /**
   * `entry`: once in an attempt, unless it failed or its end was not seen; `each`: every time the run passes the point.
   */
  readonly times: 'entry' | 'each'
}

const stops = (when: string): HookPoint => ({ when, failing: 'stops', times: 'entry' })
const told = (when: string): HookPoint => ({ when, failing: 'told', times: 'entry' })

/** Every point, in the order of a migration. */
export const hookPoints: Readonly<Record<HookName, HookPoint>> = {
  started: stops('the run begins; no host has been changed yet'),
  prepared: stops('everything is prepared; the first gate comes next'),
  beforeCutover: {
    when: 'the cutover is approved, and the chain still runs. The hook does not count against the downtime budget',
    failing: 'stops',
    times: 'each',
  },
  windowOpened: told('the cutover begins: the sequencer is about to be fenced and stopped'),
  chainStopped: told('the sequencer is stopped: the chain is down'),
  committed: told('a migration or a replacement has passed its point of no return: the cluster starts'),
  producing: told('the cluster has produced its first block'),
  migrated: told(
    "all nodes vote, and evha has watched the new cluster for the runbook's `soakSeconds`; the finish gate comes next",
  ),
  finished: told('a run of any kind has succeeded'),
  returned: told('the cutover was undone: the single sequencer makes blocks again'),
  aborted: told(
    'the run was aborted: evha has removed what it prepared, and the single sequencer, if there was one, makes blocks',
  ),
  rolledBack: told('the migration was rolled back: the single sequencer makes blocks'),
  needsHuman: told(
    'evha starts no node until a person has decided: what it sees on the hosts contradicts itself, or a rollback cannot rule out a higher block',
  ),
  nodeLeaves: {
    when: 'a restart or a drill is about to stop a node of the cluster: take it out of your load balancer now. EVHA_NODE names it',
    failing: 'stops',
    times: 'each',
  },
  nodeBack: {
    when: 'that node, or a repaired one, votes and has every block again, even if its upgrade was undone: put it back into your load balancer now. EVHA_NODE names it. A replacement calls both hooks once for all members, without EVHA_NODE',
    failing: 'told',
    times: 'each',
  },
  ended: {
    when: 'evha exits, whether the run is waiting, failed, interrupted or done',
    failing: 'told',
    times: 'each',
  },
}

/** The point of `nodeBack` is the end of a step, not a state: no table of a released evha has it. */
export const bringsNodeBack = (step: string, output: unknown): boolean =>
  ['seeBack', 'putOldBack', 'seeWhole', 'joinRest'].includes(step) &&
  (output as { isBack?: boolean }).isBack !== false
