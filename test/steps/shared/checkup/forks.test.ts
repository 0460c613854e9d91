import { expect, test } from 'vitest'
import { forkFindings } from '../../../../src/steps/shared/checkup/forks.ts'
import type { MemberStatus } from '../../../../src/steps/shared/cluster/members.ts'
import type { CommonContext } from '../../../../src/steps/shared/step.ts'

/** Members with these heights and the first forked block of each; Infinity for none, NaN when it serves no block. */
function members(heights: readonly number[], forks: readonly number[], slowAnswers = 0) {
  let asked = 0
  const seen = heights.map(
    (height, i) => ({ host: { spec: { name: `node-${i + 1}` } }, height }) as MemberStatus,
  )
  const context = {
    rpc: ({ spec }: MemberStatus['host']) => ({
      block: (height: number) => {
        const from = forks[Number(spec.name.slice(5)) - 1] ?? Number.POSITIVE_INFINITY
        if (Number.isNaN(from) || asked++ < slowAnswers) return Promise.reject(new Error('no answer'))
        return Promise.resolve({
          kind: 'ok',
          value: { hash: height >= from ? `${spec.name} ${height}` : `${height}` },
        })
      },
    }),
  } as unknown as CommonContext
  return forkFindings(context, seen)
}
const never = Number.POSITIVE_INFINITY

test('a member on a fork is named with its first block there, however old that is', async () => {
  const [found, ...others] = await members([2_000_000, 2_000_001, 1_999_990], [never, never, 1_234])
  expect(found).toMatchObject({ level: 'blocks', host: 'node-3', cure: 'evha repair RUNBOOK node-3' })
  expect(found?.what).toContain('from block 1234 on')
  expect(others).toEqual([])
})

test('no member is named when all agree, and when none answers', async () => {
  expect(await members([10, 11, 12], [never, never, never])).toEqual([])
  expect(await members([10, 11, 12], [never, never, never], 1)).toEqual([])
  expect(await members([], [])).toEqual([])
})

test('a fork without a majority blocks, and names no member to repair', async () => {
  const found = await members([10, 11], [never, 5])
  expect(found).toMatchObject([
    { level: 'blocks', host: 'every node', evidence: 'node-1 has 10, node-2 has node-2 10' },
  ])
  expect(found[0]?.cure).not.toContain('repair')
})

test('a member whose block cannot be read does not pass for equal', async () => {
  expect(await members([10, 11, 12], [never, Number.NaN, never])).toMatchObject([
    { level: 'warns', host: 'node-2', what: expect.stringContaining('could not measure') },
  ])
})
