import { readProgress } from '../../chain/da/progress.ts'
import { orNull } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import type { Pulse } from '../watch/readings.ts'

/** Asks a node's RPC, and starts no process on its host. null when the node does not answer. */
export const readPulse = (context: CommonContext, host: Host, before: Pulse | null): Promise<Pulse | null> =>
  orNull(context, async () => {
    const rpc = context.rpc(host)
    // One question comes first, because sshd logs each refused one.
    const state = await rpc.state()
    if (state.kind !== 'ok') return null
    const atMs = context.now()
    const [role, da] = await Promise.all([rpc.raftNode(), readProgress(context, host)])
    const { lastBlockHeight: height, lastBlockTimeMs: blockAtMs } = state.value
    const isWaiting = da?.submitted === before?.submitted && (da?.submitted ?? height) < height
    return {
      atMs,
      height,
      blockAtMs,
      role: role.kind !== 'ok' ? null : role.value.isLeader ? 'leader' : 'follower',
      submitted: da?.submitted ?? null,
      included: da?.included ?? null,
      roseAtMs: before === null ? null : height > before.height ? atMs : before.roseAtMs,
      unsubmittedSinceMs: isWaiting ? (before?.unsubmittedSinceMs ?? atMs) : atMs,
    }
  })
