import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  distantNodes,
  isTooShort,
  nodeTiming,
  timingAsked,
  timingFor,
} from '../../src/evnode/config/timing.ts'

test.each([null, 0.2, 23, 50])('with %s ms a leader outlasts a second without its network', (rtt) => {
  expect(timingFor(rtt)).toMatchObject({ heartbeatMs: 2000, electionMs: 2000, leaseMs: 2000, sendMs: 200 })
  expect(timingFor(rtt).because).toMatch(/^timeouts of 2000 ms/)
})

test("with a long round trip the guide's rules apply", () => {
  expect(timingFor(200)).toMatchObject({ heartbeatMs: 2000, electionMs: 4000, leaseMs: 2000, sendMs: 400 })
  expect(timingFor(900)).toMatchObject({ heartbeatMs: 4500, electionMs: 18_000, leaseMs: 2250, sendMs: 1800 })
  expect(timingFor(200).because).toContain('the largest round trip is 200 ms')
})

test('chosen timeouts last while the network gets a fifth slower, and not for twice the distance', () => {
  const chosen = timingFor(160)
  expect(isTooShort(chosen, 160 * 1.2)).toBe(false)
  expect(isTooShort(chosen, 160 * 2)).toBe(true)
  expect(isTooShort(nodeTiming, 60)).toBe(false)
  expect(isTooShort(nodeTiming, 160)).toBe(true)
})

test('the node can start with the values for any round trip', () => {
  fc.assert(
    fc.property(fc.double({ min: 0, max: 2000, noNaN: true }), (rtt) => {
      const { because: _, ...timing } = timingFor(rtt)
      expect(timingAsked(timing)).toMatchObject(timing)
    }),
  )
})

test("the guide's short timeouts are accepted on request, with a warning", () => {
  const guide = { heartbeatMs: 92, electionMs: 368, leaseMs: 46, sendMs: 50 }
  expect(timingAsked(guide)).toMatchObject(guide)
  expect(timingAsked(guide).because).toContain('leaders exit when a host is busy')
  expect(timingAsked(nodeTiming).because).toBe('as the runbook asks')
})

test.each([
  [{ ...nodeTiming, leaseMs: 351 }, 'lease'],
  [{ ...nodeTiming, electionMs: 349 }, 'election'],
  [{ ...nodeTiming, sendMs: 4 }, 'at least 5 ms'],
  [{ ...nodeTiming, leaseMs: Number.NaN }, 'at least 5 ms'],
])('%j is refused', (timing, word) => {
  expect(() => timingAsked(timing)).toThrow(word)
})

const mesh = (rtt: (one: string, other: string) => number) =>
  ['a', 'b', 'c', 'd'].flatMap((from) =>
    ['a', 'b', 'c', 'd'].filter((to) => to !== from).map((to) => ({ from, to, rttMs: rtt(from, to) })),
  )

test('a node at twice the distance of the others is named, but not noise on a short link', () => {
  expect(distantNodes(mesh((one, other) => (one === 'd' || other === 'd' ? 40 : 20)))).toEqual(['d'])
  expect(distantNodes(mesh(() => 20))).toEqual([])
  expect(distantNodes(mesh((one, other) => (one === 'd' || other === 'd' ? 0.4 : 0.1)))).toEqual([])
})
