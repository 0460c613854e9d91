import type { JournalRecord } from '../../src/journal/record.ts'
import { windowsIn } from '../../src/run/window/seen-windows.ts'
import type { Replayed } from '../../src/step-kit/facts.ts'
import type { Replay, WindowTimes } from '../../src/step-kit/window-figures.ts'
import type { MigrationFacts } from '../../src/steps/migrate/facts.ts'
import type { WindowRound } from './window-round.ts'

/**
 * A chain without clients, an EVM chain with clients at the head, and one with a client that loses blocks in the
 * window.
 */
export type Kind = 'without' | 'warm' | 'behind'

/**
 * When a pace is measured, no more full nodes may catch up at once than the machine has processors. On five hosts they
 * would slow each other down, unlike in a real cluster.
 */
export const hostsOf = { without: 5, warm: 5, behind: 3 } as const satisfies Readonly<Record<Kind, 3 | 5>>

/** The record of one migration. */
export interface EvmRound {
  readonly kind: Kind
  /** ISO 8601. */
  readonly at: string
  readonly real: boolean
  /** The number of blocks that one peer's client lost in the window. */
  readonly lost?: number
  readonly window?: WindowRound
  /** Parts of the gap by evha's journal, ms. */
  readonly times?: WindowTimes
  readonly replay?: ReplayRound
  /** Why the round failed. */
  readonly failed?: string
}

/** What was left to replay when the chain was down: evha's prediction, and what the nodes then did. */
export interface ReplayRound {
  readonly predicted: Replay
  /** By node name, from its own log; without nodes whose client was at N. */
  readonly seen: Readonly<Record<string, Replayed>>
  readonly leader: string
}

/** The node whose client lacked the most blocks, and its replay; undefined when no client lacked any. */
export function farthestOf({ seen }: ReplayRound): (Replayed & { readonly name: string }) | undefined {
  return Object.entries(seen)
    .map(([name, one]) => ({ name, ...one }))
    .toSorted((a, b) => b.blocks - a.blocks)[0]
}

/** From the last attempt in a journal; undefined if it did not reach the proof, or on a chain without clients. */
export function predictedIn(records: readonly JournalRecord[]): Replay | undefined {
  return outputOf(records, 'proveEqual')?.replay
}

export const leaderIn = (records: readonly JournalRecord[]) => outputOf(records, 'verifyElection')?.leader

export const timesIn = (records: readonly JournalRecord[]): WindowTimes => windowsIn(records)[0] ?? {}

function outputOf<K extends keyof MigrationFacts>(
  records: readonly JournalRecord[],
  step: K,
): MigrationFacts[K] | undefined {
  const found = records.findLast((record) => record.type === 'outcome' && record.step === step && record.ok)
  return found?.type === 'outcome' ? (found.output as MigrationFacts[K]) : undefined
}

/** The rounds of one run: both chains in turn, then those with a client that loses blocks. */
export function plannedRounds(
  rounds: number,
  behind: readonly number[],
): readonly Pick<EvmRound, 'kind' | 'lost'>[] {
  const pairs = Array.from({ length: rounds }, () => [{ kind: 'without' }, { kind: 'warm' }] as const)
  return [...pairs.flat(), ...behind.map((lost) => ({ kind: 'behind', lost }) as const)]
}
