import { type Command, changes, sh } from '../base/command.ts'
import { onEach, orNull, runCommand, whyIn } from '../step/run-command.ts'
import type { ClientContext, Host } from '../step/step.ts'
import { clientOf } from './execution.ts'

// ev-reth keeps a block that its node's store lacks, and builds on that block's state (node.md: ev-reth). A member's guard takes
// it out. A single sequencer and a full node have no guard, so evha does that before their start.

/** `own`: of the store that has driven the client. `target`: of the store that will. An absent one sets no limit. */
interface Heights {
  readonly own?: number | undefined
  readonly target?: number
}

const noLimit = Number.MAX_SAFE_INTEGER

/** Without heights it only repeats an earlier rewind that the client has lost. Empty on a chain without clients. */
export function rewindClient(
  context: ClientContext,
  host: Host,
  { own = noLimit, target = noLimit }: Heights,
  seconds: number,
): Command[] {
  const client = clientOf(context, host)
  if (client === null) return []
  const notes = `${host.spec.paths.evha}/runs/${context.run}/rewound`
  const argv = sh('fit-client.sh', {
    url: client.engineUrl,
    secret: client.jwtSecretFile,
    notes,
    own,
    target,
    seconds,
  })
  return [changes('take its execution client back to its store', argv, { timeoutMs: 180_000 })]
}

/** A client that is being restarted answers within this time. */
const answerSeconds = 10

/** The host's node must be stopped. Returns why the client does not fit; '' when it does. */
export async function fitClient(
  context: ClientContext,
  host: Host,
  heights: Heights,
  seconds = answerSeconds,
): Promise<string> {
  const { name } = host.spec
  const [command] = rewindClient(context, host, heights, seconds)
  if (command === undefined) return ''
  const { exitCode, stdout, stderr } = await runCommand(context, host, command)
  const blocks = stdout.split('\n').filter(Boolean)
  if (blocks.length > 0)
    context.tell(
      `${name}: its execution client was ahead of its store; evha took block ${blocks.join(', ')} out of it`,
    )
  return exitCode === 0
    ? ''
    : `${name}: its execution client does not fit its store, because ${whyIn(stderr).replace(/:$/, '')}`
}

/** A retired member's client would serve its uncommitted block, and end the warm-up of the next migration. */
export async function fitRetiredClients(
  context: ClientContext,
  hosts: readonly Host[],
  heights: Readonly<Record<string, number>>,
): Promise<void> {
  await onEach(hosts, async (host) => {
    const why = await orNull(context, () => fitClient(context, host, { own: heights[host.spec.name] }, 0))
    if (why) context.tell(why)
  })
}
