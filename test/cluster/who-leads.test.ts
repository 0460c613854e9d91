import { expect, test } from 'vitest'
import type { MemberStatus } from '../../src/cluster/members.ts'
import { whoLeads } from '../../src/cluster/who-leads.ts'
import type { StepContext } from '../../src/step-kit/step.ts'
import { recording } from '../remote/recording.ts'

const context = { signal: undefined } as unknown as StepContext

interface Member {
  readonly height: number | null
  readonly leads?: boolean
  /** The last block that its log shows as its own. */
  readonly made?: number
}

/** The leader of three members. */
function leaderOf(...members: readonly Member[]): Promise<string> {
  const seen = members.map(({ height, leads = false, made }, i) => {
    const name = `node-${i + 1}`
    const line = `1764000000.5 ${name} evm[1]: {"level":"info","height":${made},"message":"produced block"}\n`
    const told = (says: string, log: string) =>
      says.startsWith('read the state') ? 'InvocationID=abc\n' : made === undefined ? '' : log
    return {
      host: { spec: { name }, remote: recording(name, ({ says }) => ({ stdout: told(says, line) })) },
      unit: { active: 'active', invocation: 'abc' },
      height,
      isLeader: leads,
    } as unknown as MemberStatus
  })
  return whoLeads(context, seen)
}

test('the maker of the newest block leads, whatever the nodes report', async () => {
  const old = { height: 50, leads: true, made: 41 }
  expect(await leaderOf(old, { height: 50, made: 50 }, { height: 50 })).toBe('node-2')
  expect(await leaderOf(old, { height: 50, leads: true, made: 50 }, { height: 50 })).toBe('node-2')
  expect(await leaderOf({ height: 50 }, { height: 50 }, { height: 49, made: 50 })).toBe('node-3')
})

test('with silent logs, a node that says it leads is believed unless its head stays behind', async () => {
  const follows = { height: 50 }
  const leads = { height: 50, leads: true }
  expect(await leaderOf(follows, leads, follows)).toBe('node-2')
  expect(await leaderOf({ height: 41, leads: true }, follows, leads)).toBe('node-3')
  expect(await leaderOf({ height: 41, leads: true }, follows, follows)).toBe('')
  expect(await leaderOf(leads, leads, follows)).toBe('')
  expect(await leaderOf(follows, follows, follows)).toBe('')
})
