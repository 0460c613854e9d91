import { duration } from '../../base/time-words.ts'
import { findOversized, oversizedFinding } from '../../chain/da/oversized.ts'
import { heightOf } from '../../chain/head.ts'
import { causeOf, systemdsReason } from '../../cluster/crash-loop.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { explainError } from '../../evnode/log/errors.ts'
import { readLogLine } from '../../evnode/log/line.ts'
import { eventOf, lastFatalError, readLog } from '../../evnode/log/logs.ts'
import { lastLogOf, type UnitState } from '../../host/systemd/systemd.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { runOk, until } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** A busy host may be this late with a block. */
const lateMs = 10_000

/** A sequencer that ends at each start, or that runs and makes no block. `clockMs` is the time of its host. */
export async function noBlockFindings(
  context: CommonContext,
  host: Host,
  config: NodeConfig,
  clockMs: number,
  unitState?: Pick<UnitState, 'restarts' | 'active'>,
): Promise<Finding[]> {
  const { name, unit } = host.spec
  // It makes some blocks between its exits, so its head may be new.
  const hasExited = unitState !== undefined && (unitState.restarts > 0 || unitState.active === 'failed')
  const oversized = hasExited ? await findOversized(context, [host]) : null
  if (oversized !== null) return [oversizedFinding(oversized, name)]
  const state = await context.rpc(host).state()
  const head = state.kind === 'ok' ? state.value : null
  const restMs = config.lazyMode ? config.lazyIntervalMs : config.blockTimeMs
  const ageMs = head === null ? Number.POSITIVE_INFINITY : clockMs - head.lastBlockTimeMs
  if (!(ageMs > lateMs + 2 * restMs)) return []
  // A node that was just started has an old head too.
  const waits = { timeoutMs: 3_000 + 2 * config.blockTimeMs, everyMs: 250 }
  if (
    head !== null &&
    (await until(
      context,
      waits,
      async () => ((await heightOf(context, host)) ?? 0) > head.lastBlockHeight || null,
    ))
  )
    return []

  const lines = (await runOk(context, host, lastLogOf(unit, 600))).split('\n')
  const since = lines.slice(lines.findLastIndex((line) => eventOf(line)?.kind === 'produced') + 1)
  const error =
    lastFatalError(readLog(since.join('\n'))) ||
    (await systemdsReason(context, host, await unitStateOn(context, host))) ||
    since
      .map(readLogLine)
      .map(({ message, fields }) => [message, ...(fields['error'] ? [fields['error']] : [])].join(': '))
      .findLast((text) => explainError(text) !== undefined)
  // It was stopped, or the runbook has another address; both have their own findings.
  if (head === null && !error) return []
  const cause = error
    ? await causeOf(context, host, error)
    : { what: 'its log names no cause', cure: `read its log: journalctl -u ${unit}` }
  return [
    blocks('sequencer-down', name, {
      what: `the sequencer makes no block: ${cause.what}`,
      why: 'the chain is down',
      cure: cause.cure,
      evidence:
        head === null
          ? `its RPC does not answer; journalctl -u ${unit}`
          : `its last block, ${head.lastBlockHeight}, is ${duration(ageMs)} old`,
    }),
  ]
}
