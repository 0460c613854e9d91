import { expect, test } from 'vitest'
import { textOf } from '../../src/base/advice.ts'
import { explainError } from '../../src/evnode/log/errors.ts'
import { fixture } from './fixture.ts'

const recorded = fixture('errors.tsv')
  .trim()
  .split('\n')
  .slice(1)
  .map((line) => line.split('\t'))
  .filter(([, exit]) => exit === '1')

test('there are recorded errors to explain', () => {
  expect(recorded.length).toBeGreaterThan(20)
})

test.each(recorded)('%s is explained', (_name, _exit, line = '') => {
  const found = explainError(line)
  expect(found?.cause).toMatch(/\w/)
  expect(textOf(found?.cure ?? '')).toMatch(/\w/)
  expect(explainError(`Error: ${line}`)).toEqual(found)
})

test('each kind of recorded error has its own explanation', () => {
  const same = new Set([
    'no DA address',
    'environment variable DA set',
    'second process on one home',
    'offline height while running',
  ])
  const causes = recorded
    .filter(([name = '']) => !same.has(name))
    .map(([, , line = '']) => explainError(line)?.cause)
  expect(new Set(causes).size).toBe(causes.length)
})

test('an error that evha does not prevent is marked as such', () => {
  expect(explainError('leader lock lost')?.prevented).toBe(false)
  expect(explainError('local bind address is not advertisable')?.prevented).toBe(true)
})

test.each(['', 'produced block', 'dial tcp 10.0.0.1:5001: connect: connection refused'])(
  '%j is not explained',
  (line) => {
    expect(explainError(line)).toBeUndefined()
  },
)

test('a fork is not blamed on the execution client, although the node names that', () => {
  const [, , line = ''] = recorded.find(([name]) => name === 'stale store meets the chain') ?? []
  expect(line).toContain('critical execution client failure')
  expect(explainError(line)?.cause).toContain('other blocks than the cluster')
})
