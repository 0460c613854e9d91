import { runbookRoute, type Starters, whileDaAnswers } from '../../chain/needs-da.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { withoutIntake } from '../../traffic/intake.ts'
import { askedOf, type RestartFacts } from './facts.ts'
import { stoppingOf } from './new-files.ts'
import { isBareMajority } from './present.ts'

type Context = StepContext<RestartFacts>

/** Who needs DA for the chain's next block. A restart may be the cure for a lost DA node, so a member's new route counts. */
function startersAfter(context: Context, stopping: readonly Host[]): Starters {
  const { together, halt } = askedOf(context)
  // A halted chain starts much later, and may be halted because of DA.
  if (halt) return { hosts: [], routeOf: configOn }
  if (together || isBareMajority(context)) return { hosts: stopping, routeOf: runbookRoute }
  const followers = context.nodes.filter((host) => !stopping.includes(host))
  return { hosts: context.facts.chooseNode?.led ? followers : [], routeOf: configOn, isAnyEnough: true }
}

/** Runs `work`, which stops these members, while their intake is held. It calls `confirmDa` right before the stop. */
export function whileStartable<T>(
  context: Context,
  stopping: readonly Host[],
  work: (confirmDa: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const starters = { ...startersAfter(context, stopping), answerMs: context.facts.weighRestart?.daAnswerMs }
  return whileDaAnswers(context, starters, (confirmDa) =>
    withoutIntake(context, stoppingOf(context, stopping), () => work(confirmDa)),
  )
}
