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
  started: stops('the run begins; no host was touched yet'),
  prepared: stops('everything is prepared; the first gate comes next'),
  beforeCutover: {
    when: 'the cutover is approved; the chain still runs. Its time does not count against the budget',
    failing: 'stops',
    times: 'each',
  },
  windowOpened: told('the window is open: the sequencer is about to be fenced and stopped'),
  chainStopped: told('the sequencer is stopped: the chain is down'),
  committed: told('a migration or a replacement is decided: the cluster starts'),
  producing: told('the cluster has produced its first block'),
  migrated: told('all nodes vote and the watch is over; the finish gate comes next'),
  finished: told('any procedure has ended well'),
  returned: told('the attempt went back: the single sequencer produces again'),
  aborted: told(
    'the run was aborted: everything that evha prepared is gone; the single sequencer, if there was one, produces',
  ),
  rolledBack: told('the migration was rolled back: the single sequencer produces'),
  needsHuman: told(
    'no node is started until a person has looked: the evidence contradicts itself, or a rollback cannot see everything it needs',
  ),
  nodeLeaves: {
    when: 'a restart or a drill is about to stop a node of the cluster: take it out of your load balancer now. EVHA_NODE names it',
    failing: 'stops',
    times: 'each',
  },
  nodeBack: {
    when: 'that node, or a repaired one, votes and has every block again, also with its old files: put it back into your load balancer now. EVHA_NODE names it. A replacement calls both hooks once for all members, without EVHA_NODE',
    failing: 'told',
    times: 'each',
  },
  ended: {
    when: 'evha ends, and the run is waiting, failed, interrupted or done',
    failing: 'told',
    times: 'each',
  },
}

/** The point of `nodeBack` is the end of a step, not a state: no table of a released evha has it. */
export const bringsNodeBack = (step: string, output: unknown): boolean =>
  ['seeBack', 'putOldBack', 'seeWhole', 'joinRest'].includes(step) &&
  (output as { isBack?: boolean }).isBack !== false
