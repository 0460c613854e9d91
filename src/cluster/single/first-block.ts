import { heightOf } from '../../chain/head.ts'
import { lazyMs, lazyWords } from '../../chain/lazy.ts'
import { isUp, startAgain } from '../../host/systemd/systemd.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { orNull, runOk, stuck, until } from '../../step/run-command.ts'
import type { CommonContext, Host, SingleContext } from '../../step/step.ts'
import { readLastFatalError } from '../members.ts'

/** A healthy node answers sooner, so a usual start costs no command. */
const inspectEveryMs = 2_500

interface Wanted {
  /** Null for the first height that the node reports. */
  readonly above: number | null
  readonly timeoutMs: number
}

/**
 * Waits for a new block of a single sequencer that was just started. Returns its height, or why none came.
 * The operator's unit may have no `Restart=`, so evha starts a node again that exits. Its permit still decides whether it may run.
 */
export async function firstBlockAlone(
  context: CommonContext,
  host: Host,
  { above, timeoutMs }: Wanted,
): Promise<number | string> {
  const { name, unit } = host.spec
  let before = above
  let inspectedMs = context.now()
  let invocation = ''
  let error = ''
  let told: string | null = null

  const keepUp = async () => {
    const state = await unitStateOn(context, host)
    error = (await readLastFatalError(context, host, [invocation, state.invocation])) || error
    invocation = state.invocation
    if (isUp(state)) return
    if (told !== error) context.tell(`${name}: ${exited(error)}; evha starts ${unit} again`)
    told = error
    await runOk(context, host, startAgain(unit))
  }

  const height = await until(context, { timeoutMs, everyMs: 100 }, async () => {
    const now = await heightOf(context, host)
    before ??= now
    if (now === null && context.now() - inspectedMs >= inspectEveryMs) {
      await orNull(context, keepUp)
      inspectedMs = context.now()
    }
    return now !== null && before !== null && now > before ? now : null
  })
  if (height !== null) return height
  const why = error === '' && told === null ? '' : `; ${exited(error)}`
  return `${name}: no new block within ${timeoutMs / 1000} s${why}; read its log on ${name}: journalctl -u ${unit}`
}

/** For `apply`: waits a lazy chain's interval longer, and throws why no block came. A dry run has started no node. */
export async function awaitFirstBlock(
  context: SingleContext,
  host: Host,
  { above, timeoutMs }: Wanted,
): Promise<{ readonly height?: number }> {
  if (lazyMs(context) > 0) context.tell(lazyWords(context))
  if (context.dryRun) return {}
  const height = await firstBlockAlone(context, host, { above, timeoutMs: timeoutMs + lazyMs(context) })
  if (typeof height === 'string') throw stuck(height)
  return { height }
}

const exited = (error: string) => `the node exited${error === '' ? '' : `: ${error}`}`
