import { expect, test } from 'vitest'
import { readConfig } from '../../src/evnode/config/config.ts'
import { notListed } from '../../src/steps/shared/checkup/not-listed.ts'
import type { MemberStatus } from '../../src/steps/shared/cluster/members.ts'

const at = (i: number) => `10.0.0.${i}`
const idOf = (i: number) => `node-${i}@${at(i)}:5001`

function seen(i: number, up: boolean): MemberStatus {
  const host = { spec: { name: `node-${i}`, address: at(i), raftPort: 5001 } } as MemberStatus['host']
  const unit = { active: up ? 'active' : 'inactive' } as MemberStatus['unit']
  return { host, unit, height: up ? 7 : null, isLeader: i === 1, reason: up ? null : 'unitNotRunning' }
}

/** The configuration of each node lists these members. */
const lists = (members: readonly number[]) => (name: string) =>
  readConfig(
    `raft:\n  node_id: ${name}\n  raft_addr: 10.0.0.${name.at(-1)}:5001\n  peers: "${members.map(idOf).join(',')}"\n`,
  ).raft

test('a node that the cluster does not list is told as no member, with the command that makes it one', () => {
  const { names, findings } = notListed([seen(1, true), seen(2, true), seen(3, false)], lists([1, 2]))
  expect([...names]).toEqual(['node-3'])
  expect(findings).toMatchObject([
    { host: 'node-3', level: 'blocks', cure: expect.stringContaining('`evha replace RUNBOOK`') },
  ])
  // It offers neither a repair nor a start of its old unit.
  expect(JSON.stringify(findings)).not.toMatch(/repair|systemctl/)
})

test('a member that is down stays a member', () => {
  expect(notListed([seen(1, true), seen(2, true), seen(3, false)], lists([1, 2, 3])).names.size).toBe(0)
})

test('lists with other names than the runbook prove nothing', () => {
  const others = () =>
    readConfig('raft:\n  node_id: a\n  raft_addr: 10.9.9.9:5001\n  peers: "b@10.9.9.8:5001"\n').raft
  expect(notListed([seen(1, true), seen(3, false)], others).names.size).toBe(0)
})
