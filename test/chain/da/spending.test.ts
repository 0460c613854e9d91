import { expect, test } from 'vitest'
import { dayMs, hourMs } from '../../../src/base/time-words.ts'
import type { DaAnswers } from '../../../src/chain/da/answers.ts'
import { fundFindings, fundsLastMs } from '../../../src/chain/da/outlook.ts'
import { type Spending, spendingAfter, withSpending } from '../../../src/chain/da/spending.ts'
import { known } from '../../../src/check/measured.ts'
import { lastCheckAfter } from '../../../src/check/verdict.ts'
import { keepLastCheck, readLastCheck } from '../../../src/operate/check/last-check.ts'
import { snapshotWith } from '../../check/snapshot.ts'
import { scratch } from '../../host/locally.ts'

const recorded = known(snapshotWith().nodes[0]?.da ?? expect.fail())

const answersOf = (hour: number, account: string, utia: number): DaAnswers => ({
  ...recorded,
  atMs: hour * hourMs,
  funds: [{ account, balance: { kind: 'ok', value: utia } }],
})

/** The first member's answers after hourly checks. Each check has the balances of the accounts `a` and `b`; two members share `a`. */
function afterChecks(...checks: (readonly [a: number, b: number])[]): DaAnswers {
  const stateDir = scratch()
  let spending: Spending | undefined
  const all = checks.map(([a, b], hour) => [
    answersOf(hour, 'a', a),
    answersOf(hour, 'a', a),
    answersOf(hour, 'b', b),
  ])
  for (const answers of all) {
    const before = readLastCheck(stateDir, 'c')
    spending = spendingAfter(answers, before?.spending) ?? expect.fail()
    keepLastCheck(stateDir, 'c', lastCheckAfter({ ...snapshotWith(), spending }, [1, 1, 1], before))
  }
  return withSpending(all.at(-1)?.[0] ?? expect.fail(), spending)
}

test('the runway is unknown until evha has seen the chain spend', () => {
  expect(fundsLastMs(afterChecks([480e6, 900e6]))).toBeNull()
})

test("a follower's funds last as long as the leader's spending says, and are low long before the headers alone would say so", () => {
  const answers = afterChecks([480e6, 900e6], [480e6, 890e6], [480e6, 880e6])
  expect(fundsLastMs(answers)).toBe(2 * dayMs)
  expect(fundFindings(answers)).toMatchObject([{ id: 'da-funds-low' }])
  expect(fundFindings(afterChecks([480e6, 900e6]))).toEqual([])
})

test('a shared account counts once, and the hour of a refill not at all', () => {
  expect(fundsLastMs(afterChecks([20e6, 1e9], [10e6, 1e9], [490e6, 1e9], [480e6, 1e9]))).toBe(2 * dayMs)
})
