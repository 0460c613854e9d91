// @module-tag shard-7
// Members that do not come in by themselves after the commit are restarted, or reported.
import { expect, test } from 'vitest'
import { steps } from '../../src/steps/migrate/steps.ts'
import { shownOf } from './chain.ts'
import { andThen, driveWith, type Lab, type Replaced, withLab } from './lab.ts'

/** Something happens to a member right after all are started. */
const befalls = (lab: Lab, host: string, command: string): Replaced => ({
  startRest: {
    apply: andThen(steps.startRest.apply, async () => {
      const done = await lab.on(host, command)
      expect(done.code, done.stderr).toBe(0)
    }),
  },
})

async function allVote(lab: Lab, replaced: Replaced, healed: string): Promise<void> {
  const before = await shownOf(lab, healed, 'InvocationID')
  const end = await driveWith(lab, replaced)
  expect(end.outcome, end.failure?.message).toBe('migrated')
  const { stdout } = await lab.evha('report', '--json')
  expect(JSON.parse(stdout)).toMatchObject({ nodesVoting: 3, forks: [] })
  expect(await shownOf(lab, healed, 'ActiveState')).toContain('ActiveState=active')
  expect(await shownOf(lab, healed, 'InvocationID')).not.toBe(before)
}

test('a member that a person stops right after its start is restarted: all vote', () =>
  withLab(3, (lab) => allVote(lab, befalls(lab, 'node-3', 'systemctl stop ev-node.service'), 'node-3')))

test('a member that hangs is restarted after its P2P wait: all vote', () =>
  withLab(3, (lab) =>
    allVote(lab, befalls(lab, 'node-3', 'systemctl kill --signal=SIGSTOP ev-node.service'), 'node-3'),
  ))

test('a late joiner that exits at every start gets a separately bootstrapped Raft directory: all vote', () =>
  withLab(3, async (lab) => {
    // A term without members: the state of a node that was contacted before it had bootstrapped.
    const spoiled: Replaced = {
      startQuorum: {
        apply: andThen(steps.startQuorum.apply, async () => {
          const spoil = `cd var/lib/ev-node/raft && rm -rf raft-log.db snapshots && printf '{"term":1,"votedFor":""}' > raft-stable.db`
          const done = await lab.on('node-1', spoil)
          expect(done.code, done.stderr).toBe(0)
        }),
      },
    }
    await allVote(lab, spoiled, 'node-1')
  }))
