import { expect, test } from 'vitest'
import {
  explainStatus,
  isIn,
  probeMember,
  probeTwice,
  readLastFatalError,
} from '../../src/cluster/members.ts'
import type { NodeRpc } from '../../src/evnode/rpc/rpc.ts'
import type { CommonContext, Host, StepContext } from '../../src/step-kit/step.ts'
import { recording } from '../remote/recording.ts'
import { unreachable } from '../unreachable.ts'

interface Member {
  /** The unit's state; null: the host does not answer. */
  readonly active?: string | null
  /** How the RPC answers the question for the role. */
  readonly role?: Awaited<ReturnType<NodeRpc['raftNode']>>['kind']
  readonly height?: number | null
  /** What each start has logged, by its invocation. */
  readonly logs?: Readonly<Record<string, string>>
}

function member(
  { active = 'active', role = 'ok', height = 100, logs = {} }: Member,
  signal = new AbortController().signal,
) {
  const asked: string[] = []
  const remote = recording('node-1', ({ says }) => {
    if (active === null) throw unreachable('node-1')
    const [, invocation] = /^read the log of invocation (.+)/.exec(says) ?? []
    if (invocation !== undefined) return { stdout: logs[invocation] ?? '' }
    return { stdout: `ActiveState=${active}\nInvocationID=abc\n` }
  })
  const host = { spec: { name: 'node-1', unit: 'ev-node.service' }, remote } as unknown as Host
  const answer = (question: string, value: object) => async () => {
    asked.push(question)
    return value
  }
  const rpc = {
    state: answer(
      'state',
      height === null ? { kind: 'timeout' } : { kind: 'ok', value: { lastBlockHeight: height } },
    ),
    raftNode: answer('raftNode', { kind: role, value: { isLeader: true } }),
  }
  const context = { run: '', signal, rpc: () => rpc } as unknown as CommonContext
  return { host, context, asked, probe: () => probeMember(context, host) }
}

test('a healthy member has no reason', async () => {
  const status = await member({}).probe()
  expect(status).toMatchObject({ reason: null, height: 100, isLeader: true, unit: { invocation: 'abc' } })
  expect(isIn(status)).toBe(true)
})

test.each([
  ['hostUnreachable', null, 'its host does not answer'],
  ['unitNotRunning', 'failed', 'ev-node.service is failed'],
  ['unitNotRunning', 'activating', 'ev-node.service is activating'],
])('%s (%s): the RPC is not asked, and all readers get one sentence', async (reason, active, sentence) => {
  const { probe, asked } = member({ active })
  const status = await probe()
  expect(status).toMatchObject({ reason, height: null, isLeader: false })
  expect([isIn(status), asked]).toEqual([false, []])
  for (const to of ['check', 'wait', 'heal'] as const) expect(explainStatus(status, to)).toBe(sentence)
})

test.each(['closed', 'timeout', 'refused', 'garbled', 'noRaft'] as const)(
  '%s: the node gives no role',
  async (role) => {
    const status = await member({ role }).probe()
    expect(status).toMatchObject({ reason: role, height: 100, isLeader: false })
    expect(isIn(status)).toBe(false)
    expect(explainStatus(status, 'check')).toBe(
      `its unit runs, but its RPC does not answer like a cluster member (${role})`,
    )
    expect(explainStatus(status, 'wait')).toBe(`its RPC is not open yet (${role})`)
    expect(explainStatus(status, 'heal')).toBe('its head stays at 100')
    expect((await member({ role, height: null }).probe()).reason).toBe(role)
  },
)

test('noHead: the node gives its role, and may lead', async () => {
  const status = await member({ height: null }).probe()
  expect(status).toMatchObject({ reason: 'noHead', isLeader: true })
  expect(isIn(status)).toBe(false)
  expect(explainStatus(status, 'check')).toBe(
    'its unit runs, but its RPC does not answer like a cluster member',
  )
  expect(explainStatus(status, 'heal')).toBe('its RPC does not answer')
})

test.each([
  ['check', 'timeout', probeTwice],
  ['the probe of a member', 'noRaft', probeMember],
] as const)('%s asks once more after the answer %s', async (_who, role, probe) => {
  const [slow, quick] = [member({ role }), member({})]
  let asked = 0
  const rpc = (host: Host) => ({
    ...quick.context.rpc(host),
    raftNode: () => (asked++ === 0 ? slow : quick).context.rpc(host).raftNode(),
  })
  const status = await probe({ ...quick.context, rpc } as StepContext, quick.host)
  expect([status.reason, asked]).toEqual([null, 2])
})

test('an interrupted probe does not blame the host', async () => {
  await expect(member({ active: null }, AbortSignal.abort()).probe()).rejects.toThrow()
})

test.each([
  ['Error: first\nError: last\nUsage:\n', 'last'],
  ['Error: leader lock lost\n', ''],
  ['', ''],
])('the last fatal error of the log %j is %j', async (log, error) => {
  const { context, host } = member({ logs: { only: log } })
  expect(await readLastFatalError(context, host, ['only'])).toBe(error)
})

test('when the newest start has logged no error yet, the start before it is quoted', async () => {
  const { context, host } = member({ logs: { a: 'Error: first\n', b: 'Error: second\n', c: '' } })
  expect(await readLastFatalError(context, host, ['a', 'b', 'c'])).toBe('second')
})
