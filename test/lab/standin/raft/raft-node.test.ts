import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Logger } from '../../../../lab/standin/logger.ts'
import { RaftDir } from '../../../../lab/standin/raft/disk/raft-dir.ts'
import type { Entry } from '../../../../lab/standin/raft/entry.ts'
import type { Voter } from '../../../../lab/standin/raft/membership.ts'
import { RaftNode } from '../../../../lab/standin/raft/raft-node.ts'
import { freePorts } from '../../../free-ports.ts'
import { ownAddress } from '../../own-address.ts'
import { withDir } from '../scratch-dir.ts'
import { until } from '../until.ts'
import { blockAt } from './blocks.ts'

const timing = { heartbeatMs: 350, electionMs: 1_000, leaseMs: 175, sendMs: 200 }

class Member {
  readonly voter: Voter
  readonly committed: Entry[] = []
  readonly node: RaftNode
  lost = false
  snapshot = 0

  constructor(voter: Voter, dir: string, snapshotThreshold: number) {
    this.voter = voter
    const logger = new Logger({ format: 'json', level: 'info', write: () => {} })
    this.node = new RaftNode(
      {
        self: voter,
        timing,
        dir: new RaftDir(dir, 3),
        snapshotThreshold,
        trailingLogs: 5,
        isolated: false,
        speed: 1,
        logger,
      },
      {
        onLeading: (leading) => {
          this.lost = this.lost || !leading
        },
        onCommitted: (entry) => this.committed.push(entry),
        onSnapshot: ({ index }) => {
          this.snapshot = index
        },
      },
    )
  }
}

async function withMembers(
  count: number,
  work: (members: Member[], restart: (member: Member) => Promise<Member>) => Promise<void>,
  snapshotThreshold = 1_000,
): Promise<void> {
  await withDir(async (dir) => {
    const host = ownAddress()
    const ports = await freePorts(host, count)
    const voters = ports.map((port, k): Voter => ({ id: `node-${k + 1}`, address: `${host}:${port}` }))
    const running = new Set<Member>()
    const start = async (voter: Voter) => {
      const member = new Member(voter, join(dir, voter.id), snapshotThreshold)
      running.add(member)
      await member.node.open()
      member.node.start(() => voters)
      return member
    }
    const members = await Promise.all(voters.map(start))
    const restart = async (member: Member) => {
      if (running.delete(member)) member.node.close()
      return start(member.voter)
    }
    try {
      await work(members, restart)
    } finally {
      for (const { node } of running) node.close()
    }
  })
}

const leaderAmong = (members: readonly Member[]) =>
  until('a leader', () => {
    const leaders = members.filter(({ node }) => node.isLeader)
    return leaders.length === 1 ? leaders[0] : undefined
  })
const note = (text: string) => blockAt(Number(text))
const heights = ({ committed }: Member) =>
  committed.flatMap((entry) => (entry.kind === 'block' ? [entry.block.header.height] : []))

test('all members commit the same entries in the same order', () =>
  withMembers(3, async (members) => {
    const leader = await leaderAmong(members)
    for (const text of ['1', '2', '3']) await leader.node.propose(note(text))
    await leader.node.barrier()
    for (const member of members)
      await until('all entries', () => (heights(member).length === 3 ? true : undefined))
    expect(members.map(heights)).toEqual([
      [1, 2, 3],
      [1, 2, 3],
      [1, 2, 3],
    ])
  }))

test('without a quorum nothing is committed and the leader steps down', () =>
  withMembers(3, async (members) => {
    const leader = await leaderAmong(members)
    await leader.node.propose(note('1'))
    for (const member of members) if (member !== leader) member.node.close()
    await expect(leader.node.propose(note('2'))).rejects.toThrow('leadership lost while committing log')
    expect(leader.lost).toBe(true)
    expect(heights(leader)).toEqual([1])
    await expect(leader.node.propose(note('3'))).rejects.toThrow('not the leader')
  }))

test('after a leader resigns, a member with the complete log follows it', () =>
  withMembers(3, async (members) => {
    const leader = await leaderAmong(members)
    await leader.node.propose(note('1'))
    await leader.node.resign(20_000)
    expect(leader.node.isLeader).toBe(false)
    const next = await leaderAmong(members.filter((member) => member !== leader))
    await next.node.propose(note('2'))
    for (const member of members) await until('both', () => (heights(member).at(-1) === 2 ? true : undefined))
  }))

test('a returning member gets what it lacks, by a snapshot if the log no longer has it', () =>
  withMembers(
    3,
    async (members, restart) => {
      const leader = await leaderAmong(members)
      const away = members.find((member) => member !== leader)
      if (away === undefined) throw new Error('no follower')
      await leader.node.propose(note('1'))
      away.node.close()
      for (let height = 2; height <= 60; height += 1) await leader.node.propose(note(String(height)))
      const back = await restart(away)
      await until('the newest entry', () =>
        heights(back).at(-1) === 60 || back.snapshot > 40 ? true : undefined,
      )
      await leader.node.propose(note('61'))
      await until('the entry after', () => (heights(back).at(-1) === 61 ? true : undefined))
      expect(back.snapshot).toBeGreaterThan(0)
    },
    10,
  ))

test('a member alone in its cluster leads at once', () =>
  withMembers(1, async (members) => {
    const leader = await leaderAmong(members)
    await leader.node.barrier()
    await leader.node.propose(note('1'))
    expect(heights(leader)).toEqual([1])
  }))
