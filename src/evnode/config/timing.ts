import { usage } from '../../base/errors.ts'
import { median } from '../../base/median.ts'

/** Raft's four timeouts in whole milliseconds. */
export interface Timing {
  readonly heartbeatMs: number
  readonly electionMs: number
  readonly leaseMs: number
  readonly sendMs: number
}

export interface ChosenTiming extends Timing {
  /** The reason for these values, as one sentence for the operator. */
  readonly because: string
}

/** The node's own defaults; with the guide's shorter example, leaders exited on busy hosts (node.md: Raft timeouts). */
export const nodeTiming: Timing = { heartbeatMs: 350, electionMs: 1000, leaseMs: 175, sendMs: 200 }

/**
 * Clocks may differ by this much. A node rejects blocks from the future, and a leader whose clock is behind halts
 * (node.md: Clocks).
 */
export const skewMaxMs = 1_000

/** Below this the Raft library refuses to start (node.md: Raft timeouts). */
const timeoutMsMin = 5

/**
 * The shortest timeouts that evha chooses (docs/dev/measurements.md). A leader that loses its lease exits, and loses what users have just
 * sent. After a network was away for a second, TCP sends again within 1.5 s; this lease outlasts that. Raft allows no shorter heartbeat
 * or election timeout beside it.
 */
export const leastTiming: Timing = { ...nodeTiming, heartbeatMs: 2_000, electionMs: 2_000, leaseMs: 2_000 }

/** The public guide's rules (node.md: Raft timeouts), and no value below `least`. */
function byRule(rttMs: number, least: Timing): Timing {
  const heartbeatMs = Math.ceil(5 * rttMs)
  return {
    heartbeatMs: Math.max(least.heartbeatMs, heartbeatMs),
    electionMs: Math.max(least.electionMs, 4 * heartbeatMs),
    leaseMs: Math.max(least.leaseMs, Math.ceil(heartbeatMs / 2)),
    sendMs: Math.max(least.sendMs, Math.ceil(2 * rttMs)),
  }
}

/** Timeouts from the largest average round trip between any two nodes. `rttMaxMs` null: not measured. */
export function timingFor(rttMaxMs: number | null): ChosenTiming {
  const least = `timeouts of ${leastTiming.leaseMs} ms`
  if (rttMaxMs === null) return { ...leastTiming, because: `${least}: no round trip was measured` }
  const chosen = byRule(rttMaxMs, leastTiming)
  const rtt = `the largest round trip is ${Number(rttMaxMs.toFixed(1))} ms`
  const raised = Object.entries(chosen).some(([name, ms]) => ms > leastTiming[name as keyof Timing])
  const because = raised
    ? `${rtt}: heartbeat 5 x that, election 4 x heartbeat, lease half of it, send 2 x, none below ${least}`
    : `${least}: ${rtt}, and with shorter ones a leader exits when its network is away for a second`
  return { ...chosen, because }
}

/**
 * True with less than four round trips for a heartbeat, the guide's lower limit. evha chooses five, so the network may get a little
 * slower.
 */
export function isTooShort(now: Omit<Timing, 'sendMs'>, rttMs: number): boolean {
  const least = byRule((rttMs * 4) / 5, nodeTiming)
  return (
    now.heartbeatMs < least.heartbeatMs || now.electionMs < least.electionMs || now.leaseMs < least.leaseMs
  )
}

/** The operator's own timeouts, unchanged, if the node can start with them. Throws EvhaError (usage). */
export function timingAsked(asked: Timing): ChosenTiming {
  const { heartbeatMs, electionMs, leaseMs, sendMs } = asked
  const wrong = [heartbeatMs, electionMs, leaseMs, sendMs].some(
    (ms) => !(ms >= timeoutMsMin) || !Number.isInteger(ms),
  )
    ? `each timeout must be a whole number of at least ${timeoutMsMin} ms`
    : leaseMs > heartbeatMs
      ? `the lease (${leaseMs} ms) cannot be larger than the heartbeat timeout (${heartbeatMs} ms)`
      : electionMs < heartbeatMs
        ? `the election timeout (${electionMs} ms) cannot be smaller than the heartbeat timeout (${heartbeatMs} ms)`
        : undefined
  if (wrong !== undefined) {
    throw usage(`raft.timing: ${wrong}`, 'write `timing: auto`, or fix the values in the runbook')
  }
  const tight =
    heartbeatMs < nodeTiming.heartbeatMs || leaseMs < nodeTiming.leaseMs || sendMs < nodeTiming.sendMs
  const because = tight
    ? "as the runbook asks; below the node's defaults, with which leaders exit when a host is busy"
    : 'as the runbook asks'
  return { heartbeatMs, electionMs, leaseMs, sendMs, because }
}

/** A measured link in one direction: the average round trip as `from` sees it. */
export interface MeasuredLink {
  readonly from: string
  readonly to: string
  readonly rttMs: number
}

/**
 * Nodes at twice the distance of the others; such a cluster may need minutes for an election (node.md: Raft timeouts).
 */
export function distantNodes(links: readonly MeasuredLink[]): readonly string[] {
  const names = [...new Set(links.flatMap(({ from, to }) => [from, to]))]
  const typical = new Map(
    names.map((name) => [name, middleRtt(links.filter((one) => one.from === name || one.to === name))]),
  )
  return names.filter((name) => {
    const others = links.filter(({ from, to }) => from !== name && to !== name)
    // Below a millisecond, twice the distance does not matter.
    return others.length > 0 && (typical.get(name) ?? 0) >= Math.max(1, 2 * middleRtt(others))
  })
}

const middleRtt = (links: readonly MeasuredLink[]) => median(links.map(({ rttMs }) => rttMs))
