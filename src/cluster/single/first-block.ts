import { WhyNot } from '../../base/why-not.ts'
import { heightOf } from '../../chain/head.ts'
import { lazyMs, lazyWords } from '../../chain/lazy.ts'
import { orLeftToOperator, type Restoring, restoreTried } from '../../host/start-files/start-files.ts'
import { whyNotStarted } from '../../host/systemd/start-failure.ts'
import { startAgain } from '../../host/systemd/systemd.ts'
import type { SeenChain } from '../../step-kit/facts.ts'
import { orNull, runCommand, stuck, until } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../../step-kit/step.ts'
import { Ends, nowAndThen } from '../crash-loop.ts'

interface Wanted {
  /** Null for the first height that the node reports. */
  readonly above: number | null
  readonly timeoutMs: number
  /** The files that a node gets back before it is started again. */
  readonly restore?: Restoring
}

/**
 * Waits for a new block of a single sequencer that was just started. Returns its height, or why none came.
 * The operator's unit may have no `Restart=`, so evha starts a node again that exits. Its permit still decides whether it may run.
 * Throws when the node ends again and again.
 */
export async function firstBlockAlone(
  context: CommonContext,
  host: Host,
  { above, timeoutMs, restore }: Wanted,
): Promise<number | WhyNot> {
  const { name, unit } = host.spec
  let before = above
  const ends = new Ends(context, host)
  let told: string | null = null
  const startIfDown = async () => {
    if (!(await ends.inspect()) || ends.isLoop) return
    if (told !== ends.lastError) context.tell(`${name}: ${exited(ends.lastError)}; evha starts ${unit} again`)
    told = ends.lastError
    const start =
      restore === undefined ? startAgain(unit) : restoreTried(context, host.spec, restore, startAgain(unit))
    const { exitCode, stderr } = await runCommand(context, host, start)
    if (exitCode !== 0) ends.noteRefusal((await whyNotStarted(context, host, unit, stderr)).why)
  }
  const keepUp = nowAndThen(context, async () => {
    await orNull(context, startIfDown)
    if (ends.isLoop) throw await ends.failure()
  })
  const height = await until(context, { timeoutMs, everyMs: 100 }, async () => {
    const now = await heightOf(context, host)
    before ??= now
    if (now !== null && before !== null && now > before) return now
    await keepUp()
    return null
  })
  if (height !== null) return height
  const why = ends.lastError === '' && told === null ? '' : `; ${exited(ends.lastError)}`
  return new WhyNot(
    `${name}: no new block within ${timeoutMs / 1000} s${why}; read its log on ${name}: journalctl -u ${unit}`,
  )
}

/** For `apply`: waits a lazy chain's interval longer, and throws why no block came. A dry run has started no node. */
export async function awaitFirstBlock(
  context: StepContext<{ check: SeenChain }>,
  host: Host,
  wanted: Wanted,
): Promise<{ readonly height?: number }> {
  if (lazyMs(context) > 0) context.tell(lazyWords(context))
  if (context.dryRun) return {}
  const block = firstBlockAlone(context, host, {
    ...wanted,
    timeoutMs: wanted.timeoutMs + lazyMs(context),
  }).then((height) => {
    if (height instanceof WhyNot) throw stuck(height.why)
    return { height }
  })
  return orLeftToOperator(context, [host], block)
}

const exited = (error: string) => `the node exited${error === '' ? '' : `: ${error}`}`
