import { type Command, changes, sh } from '../base/command.ts'
import { WhyNot } from '../base/why-not.ts'
import { heightQuestion } from '../chain/offline-height.ts'
import type { KnowsUser } from '../host/service-user.ts'
import type { SeenChain } from '../step-kit/facts.ts'
import { onEach, orNull, runCommand, whyIn } from '../step-kit/run-command.ts'
import type { ClientContext, Host, StepContext } from '../step-kit/step.ts'
import { clientOf } from './execution.ts'

// ev-reth keeps a block that its node's store lacks, and builds on that block's state (node.md: ev-reth). A member's guard takes
// it out. A single sequencer and a full node have no guard, so evha does that before their start.

/** `own`: of the store that has driven the client. `target`: of the store that will. An absent one sets no limit. */
interface Heights {
  readonly own?: number | undefined
  readonly target?: number
  /** Asks the stopped store for both, if the client is above `own`. */
  readonly question?: readonly string[]
}

const noLimit = Number.MAX_SAFE_INTEGER

/** Without heights it only repeats an earlier rewind that the client has lost. Empty on a chain without clients. */
export function rewindClient(
  context: Pick<StepContext<{ check: SeenChain }>, 'facts' | 'run'>,
  host: Host,
  { own = noLimit, target = noLimit, question = [] }: Heights,
  seconds: number,
): Command[] {
  const client = clientOf(context, host)
  if (client === null) return []
  const notes = `${host.spec.paths.evha}/runs/${context.run}/rewound`
  const { engineUrl: url, jwtSecretFile: secret } = client
  const argv = sh('fit-client.sh', { url, secret, notes, own, target, seconds }, ...question)
  return [changes('take its execution client back to its store', argv, { timeoutMs: 180_000 })]
}

/**
 * For a single sequencer that was stopped. A clean stop within a block deletes that block from the store, but not from the
 * client (node.md: Path of a block). The store has at least the block `known`.
 */
export const afterStop = (context: KnowsUser, { spec }: Host, known = 0): Heights => ({
  own: known,
  question: heightQuestion(context, spec),
})

/** After a reboot a dead-man switch may be up before the execution client. */
export const clientBootSeconds = 30

/** A client that is being restarted answers within this time. */
const answerSeconds = 10

/** The host's node must be stopped. null when the client fits its store afterwards. */
export async function fitClient(
  context: ClientContext,
  host: Host,
  heights: Heights,
  seconds = answerSeconds,
): Promise<WhyNot | null> {
  const { name } = host.spec
  const [command] = rewindClient(context, host, heights, seconds)
  if (command === undefined) return null
  const { exitCode, stdout, stderr } = await runCommand(context, host, command)
  const blocks = stdout.split('\n').filter(Boolean)
  if (blocks.length > 0)
    context.tell(
      `${name}: its execution client was ahead of its store; evha took block ${blocks.join(', ')} out of it`,
    )
  return exitCode === 0
    ? null
    : new WhyNot(
        `${name}: its execution client does not fit its store, because ${whyIn(stderr).replace(/:$/, '')}`,
      )
}

/** A retired member's client would serve its uncommitted block, and end the warm-up of the next migration. */
export async function fitRetiredClients(
  context: ClientContext,
  hosts: readonly Host[],
  heights: Readonly<Record<string, number>>,
): Promise<void> {
  await onEach(hosts, async (host) => {
    const unfit = await orNull(context, () => fitClient(context, host, { own: heights[host.spec.name] }, 0))
    if (unfit !== null) context.tell(unfit.why)
  })
}
