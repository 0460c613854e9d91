import { expect, test } from 'vitest'
import { inRounds, type Round } from '../../src/operate/check/fix.ts'
import type { CheckReport, Cure } from '../../src/run/api.ts'
import { blocks, type Finding } from '../../src/step-kit/finding.ts'

const fixable = (id: Finding['id']): Finding => ({
  ...blocks(id, 'edge', { what: id, why: '', cure: '', evidence: '' }),
  fix: { commands: [], undo: '' },
})

/** A host on which each finding shows only after the one before it is fixed. */
async function fixed(ids: readonly Finding['id'][], answers: readonly ('yes' | 'no' | 'fails')[]) {
  const [left, toGive] = [ids.map(fixable), [...answers]]
  const round = async (): Promise<Round> => {
    const before = left.slice(0, 1)
    const planned = before.map(({ host, what }) => ({ host, what, commands: [], undo: '' }))
    const answer = toGive.shift() ?? expect.fail('one round too many')
    if (answer === 'yes') left.shift()
    return {
      before,
      planned,
      report: { findings: left.slice(0, 1) } as unknown as CheckReport,
      done:
        answer === 'no'
          ? null
          : planned.map((one) => ({ ...one, failed: answer === 'yes' ? null : 'exit 1' })),
      ...(answer === 'yes' ? { cure: { state: 'cured' } as Cure } : {}),
    }
  }
  const { done, report } = await inRounds(round)
  return { done: done?.map(({ what }) => what), left: report.findings.map(({ id }) => id) }
}

const fresh = ['haproxy-missing', 'route-not-installed'] as const

test('one --fix installs HAProxy, and then the proxy', async () => {
  expect(await fixed(fresh, ['yes', 'yes'])).toEqual({ done: fresh, left: [] })
})

test('the operator may decline the proxy, and still learns that HAProxy was installed', async () => {
  expect(await fixed(fresh, ['yes', 'no'])).toEqual({ done: [fresh[0]], left: [fresh[1]] })
})

test('no second round follows a refusal, a failure, or a fix that hid nothing', async () => {
  expect((await fixed(fresh, ['no'])).left).toEqual([fresh[0]])
  expect((await fixed(fresh, ['fails'])).left).toEqual([fresh[0]])
  expect((await fixed(['unit-disabled', 'start-limit'], ['yes'])).left).toEqual(['start-limit'])
})
