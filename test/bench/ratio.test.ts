import { expect, test } from 'vitest'
import { ratioOf } from './ratio.ts'

test('twice and half as long cancel each other', () => {
  expect(ratioOf([0.5, 1, 2]).middle).toBe(1)
})

test('one stalled turn does not decide', () => {
  expect(ratioOf([1, 1, 1, 1, 30]).middle).toBe(1)
})

test("the interval is that of Wilcoxon's table: none for four turns, all of five, and without 10 of 55 means at each end for ten", () => {
  expect(ratioOf([1, 2, 3, 4]).between).toBeNull()
  expect(ratioOf([1, 2, 3, 4, 5]).between).toEqual([1, 5])
  expect(ratioOf([1, 1, 1, 1, 4, 4, 4, 4, 4, 4]).between).toEqual([2, 4])
})
