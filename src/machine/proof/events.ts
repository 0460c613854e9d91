import type { RunEvent } from '../decider.ts'
import { type Label, labelOf, saidOf, type Where } from './move.ts'
import { approval, type EngineState, failedStep, failedWith } from './pilot.ts'
import type { Run } from './world.ts'

/** An event for a run, with its sentence. */
export interface NamedEvent {
  readonly name: string
  readonly event: RunEvent
  readonly label: Label
}

const told = (name: string, says: string, event: RunEvent, fair: boolean, where?: Where): NamedEvent => ({
  name,
  event,
  label: labelOf(says, fair, where),
})

/** Every event that may reach any run at any moment, besides the ends of its steps. */
const always: readonly NamedEvent[] = [
  told('RESUME', 'evha dies and the run is resumed', { type: 'RESUME', windowOverran: false }, true),
  told(
    'RESUME late',
    'evha dies and the run is resumed when the budget of the window is spent',
    { type: 'RESUME', windowOverran: true },
    true,
  ),
  told('RETRY', 'the step is tried once more', { type: 'RETRY' }, true),
  told('ABORT', 'the operator types `evha abort`', { type: 'ABORT' }, true),
  told('INTERRUPT', 'the operator presses Ctrl-C', { type: 'INTERRUPT' }, true),
  told('ASK_AGAIN', 'the resumed run asks at its gate again', { type: 'ASK_AGAIN' }, true),
  told('ROLLBACK', 'the operator types `evha rollback`', { type: 'ROLLBACK' }, true),
  told('BUDGET_SPENT', 'the budget of the window is spent', { type: 'BUDGET_SPENT' }, false),
  told(
    'DEAD_MAN',
    'the run finds that node-1 has gone back by itself',
    { type: 'DEAD_MAN', failure: { ...failedWith, kind: 'interrupted' } },
    false,
  ),
  told(
    'SIGNED_TWICE',
    'the watch finds a height with two signatures',
    {
      type: 'SIGNED_TWICE',
      failure: { ...failedWith, kind: 'contradiction' },
      heights: [7],
      seen: [],
      proofs: [],
    },
    false,
  ),
  told('NEXT_ATTEMPT', 'the run makes its next attempt', { type: 'NEXT_ATTEMPT' }, true),
]

/** A rollback reports this by itself when DA, a Raft log or a host stays away after some waiting. */
const unseen = told(
  'UNSEEN',
  'something that the rollback needs is gone for good',
  { type: 'UNSEEN' },
  true,
  'someIsLost',
)

/** The events that the run may get now, without the ends of its step. */
export function toldTo({ view }: EngineState): readonly NamedEvent[] {
  const { gate, work } = view
  const gated =
    gate === null
      ? []
      : [
          told(`APPROVE ${gate}`, `the operator approves the gate ${gate}`, approval(gate), true),
          told(
            `DECLINE ${gate}`,
            `the operator declines at the gate ${gate}`,
            { type: 'DECLINE', gate },
            true,
          ),
        ]
  const failures =
    work === null
      ? []
      : (['failed', 'contradiction'] as const).map((kind) =>
          told(
            `${kind} ${work}`,
            kind === 'failed' ? `${work} fails` : `${work} finds evidence that contradicts itself`,
            failedStep(work, kind),
            false,
          ),
        )
  return [unseen, ...always, ...gated, ...failures]
}

/** The end of the step with the result of `verify`. */
export function ended(run: Run, work: string, output: unknown, where: Where | undefined): NamedEvent {
  const words = JSON.stringify(output)
  const says = words === '{}' || words.includes('digest') ? '' : ` with ${words}`
  const event = { type: 'STEP_DONE', step: work, output } as const
  return told(`done ${work} ${words}`, saidOf(run, `${work} is done${says}`), event, true, where)
}
