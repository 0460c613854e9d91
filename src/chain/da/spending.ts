// What a chain spends on DA depends on its transactions and on the price of gas, so evha measures it between two checks.
import { dayMs } from '../../base/time-words.ts'
import type { DaAnswers } from './answers.ts'

/** What the members' accounts have spent together. Only the leader pays, and any member may lead. */
export interface Spending {
  readonly atMs: number
  /** utia by account, at that time. */
  readonly balances: Readonly<Record<string, number>>
  readonly spent: number
  readonly overMs: number
}

/** A shorter time has too few submissions. */
const measuredMinMs = 600_000
/** Older spending counts less and less, and in a longer gap a refill may hide what was spent. */
const rememberedMs = 2 * dayMs

/** Members that share a DA node share its account. */
const balancesIn = (all: readonly DaAnswers[]): Spending['balances'] =>
  Object.fromEntries(
    all.flatMap(({ spec, funds, ownAccount }) =>
      funds.flatMap(({ account, balance }) => {
        const own = ownAccount.kind === 'ok' ? ownAccount.value : spec.name
        return balance.kind === 'ok' ? [[account || own, balance.value] as const] : []
      }),
    ),
  )

export function spendingAfter(all: readonly DaAnswers[], before?: Spending): Spending | undefined {
  const balances = balancesIn(all)
  if (Object.keys(balances).length === 0) return before
  const atMs = Math.max(...all.map((one) => one.atMs))
  const sinceMs = atMs - (before?.atMs ?? 0)
  if (before === undefined || sinceMs < 0 || sinceMs > rememberedMs)
    return { atMs, balances, spent: 0, overMs: 0 }
  const accounts = new Set([...Object.keys(balances), ...Object.keys(before.balances)])
  const drops = [...accounts].map(
    (one) => (before.balances[one] ?? Number.NaN) - (balances[one] ?? Number.NaN),
  )
  // After a refill, or without one of the balances, the spending of this time is not known.
  if (!drops.every((drop) => drop >= 0)) return { ...before, atMs, balances }
  const [spent, overMs] = [drops.reduce((sum, drop) => sum + drop, before.spent), before.overMs + sinceMs]
  const weight = Math.min(1, rememberedMs / overMs)
  return { atMs, balances, spent: spent * weight, overMs: overMs * weight }
}

/** Adds the measured rate to a member's answers, once there is one. */
export const withSpending = (answers: DaAnswers, spending: Spending | undefined): DaAnswers =>
  spending === undefined || spending.overMs < measuredMinMs || spending.spent === 0
    ? answers
    : { ...answers, spendsADay: (spending.spent * dayMs) / spending.overMs }
