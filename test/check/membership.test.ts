import { expect, test } from 'vitest'
import { textOf } from '../../src/base/advice.ts'
import { membershipFindings } from '../../src/check/rules/membership.ts'
import { judge } from '../../src/check/verdict.ts'
import { membersInSnapshots } from '../../src/evnode/store/raft-members.ts'
import type { NodeSpec } from '../../src/runbook/node-spec.ts'
import { blocks } from '../../src/step-kit/finding.ts'
import { is, on, snapshotWith } from './snapshot.ts'

const member = (k: number) => `node-${k}@10.0.0.${k}:5001`
const runbook = {
  nodes: [1, 2, 3].map((k) => ({ name: `node-${k}`, address: `10.0.0.${k}`, raftPort: 5001 }) as NodeSpec),
}
const told = (...lists: readonly (readonly number[])[]) =>
  membershipFindings(
    runbook,
    lists.map((list, i) => ({ by: `node-${i + 1}`, members: list.map(member) })),
  ).map(({ level, host, what, cure }) => `${level} ${host}: ${what}; ${textOf(cure)}`)

test('the Raft state of every node agrees with the runbook', () => {
  expect(told([1, 2, 3], [1, 2, 3], [1, 2, 3])).toEqual([])
})

test('a member that was restored from before a replacement is repaired', () => {
  expect(told([1, 2, 3], [1, 2, 4], [1, 2, 3])).toEqual([
    expect.stringMatching(
      /^blocks node-2: its Raft directory lists different members.*evha repair RUNBOOK node-2$/,
    ),
  ])
})

test('a runbook that lacks members blocks', () => {
  const five = [1, 2, 3, 4, 5]
  expect(told(five, five, five)).toEqual([
    expect.stringContaining(
      `blocks every node: the cluster has members that the runbook does not name: ${member(4)}, ${member(5)}`,
    ),
  ])
})

test('the newest complete snapshot names the members', () => {
  const meta = (Index: number, ...ks: number[]) =>
    JSON.stringify({
      Version: 1,
      Index,
      Configuration: {
        Servers: ks.map((k) => ({ Suffrage: 0, ID: `node-${k}`, Address: `10.0.0.${k}:5001` })),
      },
    })
  const text = [meta(10_000, 3, 1), meta(9_000, 1, 2), meta(11_000, 4).slice(0, 30), ''].join('\n')
  expect(membersInSnapshots(text)).toEqual([member(1), member(3)])
  expect(membersInSnapshots('')).toEqual([])
})

const drift = blocks('route-not-installed', 'node-2', {
  what: 'its proxy differs',
  why: '',
  cure: 'evha check RUNBOOK --fix',
  evidence: '',
})
const withDrift = { route: { value: [{ ...drift, fix: { commands: [['true']], undo: '' } }] } }
const [second, third, fourth] = [2, 3, 4].map((k) => `node-${k}@127.0.0.1${k}:27579`)

test.each([
  ['names it', { value: [second, third, fourth] }],
  ['cannot be read', { unknown: 'no answer' }],
])('an outdated runbook takes no member out of the proxy, when the Raft state %s', (_, raftMembers) => {
  expect(judge(snapshotWith(withDrift)).cause?.id).toBe('route-not-installed')
  const { findings } = judge(
    snapshotWith(
      withDrift,
      is(1, 'stopped'),
      on('*', { raftMembers, 'settings.config.raft.peers': [second, third, fourth] }),
    ),
  )
  const blockers = findings.filter(({ level }) => level === 'blocks')
  expect(blockers.map(({ id }) => id)).toEqual(['members-unlisted', 'not-a-member'])
})
