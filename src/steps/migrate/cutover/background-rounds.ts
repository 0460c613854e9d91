import type { NodeStart } from '../../../step-kit/facts.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import { measureOnce } from './round.ts'

/** Pause between two rounds: the last one is recent when the warm nodes are up, and most starts share their host with only one. */
const roundPauseMs = 1_000

interface Rounds {
  /** When the last round began, epoch ms; null if there was none, or if something was wrong in it. */
  lastAtMs(): number | null
  /** Starts no further round. */
  end(): void
}

/**
 * Repeats the round over all hosts while the warm nodes start: the decision rests on it. A node that is not `up` yet is left
 * out, because its start waits for it anyway. If something is wrong, the gate measures again and says what.
 */
export function beginRounds(
  context: MigrationContext,
  peers: readonly Host[],
  up: Readonly<Record<string, NodeStart>>,
): Rounds {
  const warm = {
    warm: peers.map(({ spec }) => spec.name),
    started: up,
    isComing: (name: string) => up[name] === undefined,
  }
  let lastAtMs: number | null = null
  let isOver = false
  const rounds = async (): Promise<void> => {
    while (!isOver) {
      const beganMs = context.now()
      const held = await measureOnce(context, warm).then(
        () => true,
        () => false,
      )
      if (isOver) return
      lastAtMs = held ? beganMs : null
      await context.sleep(roundPauseMs)
    }
  }
  // Its sleep ends early with the step, and the start of the nodes reports that.
  rounds().catch(() => undefined)
  return {
    lastAtMs: () => lastAtMs,
    end: () => {
      isOver = true
    },
  }
}
