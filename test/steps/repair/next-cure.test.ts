import { expect, test } from 'vitest'
import type { Cure, Diagnosis } from '../../../src/steps/repair/facts.ts'
import { nextCure, nextUnattendedCure } from '../../../src/steps/repair/next-cure.ts'
import { otherCause } from '../../../src/steps/repair/other-causes.ts'

const exits: Diagnosis = { says: 'it said: panic', cure: 'start', hasError: true }

/** The cures of a run whose member shows the same after each of them. */
function curesFor(diagnosis: Diagnosis, next: typeof nextCure = nextCure): Cure[] {
  const tried: Cure[] = []
  let one = next(diagnosis, { tried }, 9)
  while (one !== null && tried.length < 9) {
    tried.push(one.cure)
    one = next(diagnosis, { tried, ...(one.client === 'fromStart' ? { hasNewClient: true } : {}) }, 9)
  }
  return tried
}

test.each<[Partial<Diagnosis>, Cure[]]>([
  [{}, ['start', 'raft', 'store']],
  [{ replays: 0 }, ['start', 'raft', 'store', 'client']],
  [{ cure: 'raft' }, ['raft', 'store']],
  [{ cure: 'store' }, ['store']],
  [{ client: 'start', replays: 0 }, ['start', 'client']],
  [{ cure: 'client', client: 'lead', replays: 5 }, ['client', 'client']],
])('a member with %o gets %o', (found, cures) => {
  expect(curesFor({ ...exits, ...found })).toEqual(cures)
})

test('no weaker cure follows a stronger one, unless a new cause asks for it', () => {
  expect(nextCure(exits, { tried: ['raft'] }, 9)).toMatchObject({
    cure: 'store',
    says: 'it said: panic; a new Raft directory has not helped',
  })
  expect(nextCure({ ...exits, givesFiles: true }, { tried: ['raft'] }, 9)?.cure).toBe('start')
})

test('a watcher replaces no store without a diagnosis, and nothing after an error', () => {
  expect(curesFor(exits, nextUnattendedCure)).toEqual(['start'])
  expect(curesFor({ says: 'it has failed', cure: 'start' }, nextUnattendedCure)).toEqual(['start', 'raft'])
})

test('a link, a disk and an error of all members are no reason for new files', () => {
  const cause = (error: string, others: string[][] = [[], []], syncMs = 2) =>
    otherCause({ error, others, syncMs })
  expect(cause('')).toBeNull()
  expect(cause('sync /data/MANIFEST: input/output error')).toMatch(/disk/)
  expect(cause('fatal error: runtime: out of memory')).toMatch(/too little/)
  expect(cause('', undefined, 250)).toMatch(/disk takes 250 ms/)
  expect(cause('listen tcp 10.0.0.1:5001: bind: cannot assign requested address')).toMatch(/network/)
  expect(cause('blob 7 is too big', [['blob 8 is too big'], ['blob 9 is too big']])).toMatch(/every member/)
  expect(cause('blob 7 is too big', [['blob 8 is too big'], []])).toBeNull()
  expect(cause('leader lock lost', [['leader lock lost'], ['leader lock lost']])).toBeNull()
})
