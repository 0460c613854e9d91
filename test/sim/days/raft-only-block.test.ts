// The members have been stopped, and the last block is, or may be, in Raft logs and in no store.

import { expect } from 'vitest'
import { takeGuardsOut } from '../guard/take-out.ts'
import { raftLogFile, raftLogOn } from '../node-disk.ts'
import { confirm, type Day } from './day.ts'
import { day } from './days.ts'
import { atStart, type Part } from './parts.ts'

/** Returns the heights that have two signatures once the cluster runs again. */
async function restartsWithBlockIn(today: Day, logs: readonly string[], meanwhile = () => {}) {
  const { chain, hosts, timeline } = today.sim
  await today.migrated('at the finish gate')
  await today.killed('after', 'stopAll', `rollback ${confirm('rollback')}`)
  const newest = hosts
    .flatMap((host) => raftLogOn(host) ?? [])
    .reduce((a, b) => (b.height > a.height ? b : a))
  const below = chain.store(newest.store)
  const block = chain.sign(below, timeline.now, 'the last leader')
  // Nobody has submitted it.
  chain.withhold(block)
  const log = { height: block.height, store: chain.onTop(block, below).id, endsInBarrier: false }
  for (const host of logs.map((name) => today.host(name)))
    host.files.write(raftLogFile(host), JSON.stringify({ ...raftLogOn(host), ...log }))
  meanwhile()
  await today.until('blocks of the cluster', () => today.head > block.height + 2, 120_000)
  return chain.signedTwice()
}

day('a block that Raft has committed is not signed again', async (today) => {
  expect(await restartsWithBlockIn(today, ['node-1', 'node-2'])).toEqual([])
})

day('without the guards a committed block is signed again', { breaks: /is signed twice/ }, async (today) => {
  expect(await restartsWithBlockIn(today, ['node-1', 'node-2'], () => takeGuardsOut(today.sim))).toHaveLength(
    1,
  )
})

day(
  'a block that only one member has logged is signed again while that member is away',
  { breaks: /is signed twice/ },
  async (today) => {
    expect(await restartsWithBlockIn(today, ['node-3'], () => today.host('node-3').down())).toHaveLength(1)
  },
)

const unread = 'the Raft log of node-2 cannot be read'
const spoil = (today: Day) => today.host('node-2').files.write(raftLogFile(today.host('node-2')), 'no log')

async function replacesWith(today: Day, stopMembers: Part): Promise<string> {
  today.names(1, 2, 3)
  await today.migrated()
  today.names(1, 2, 3, 4, 5)
  const { code, said } = await today.type(`replace RUNBOOK ${confirm('replace')}`, { stopMembers })
  expect(code).toBe(1)
  return said
}

day('replace stops no member while a Raft log cannot be read', { hosts: 5 }, async (today) => {
  let started = ''
  const spoils = atStart(() => {
    started ||= today.invocationOn('node-1')
    spoil(today)
  })
  expect(await replacesWith(today, spoils)).toContain(unread)
  expect(today.invocationOn('node-1')).toBe(started)
})

day('replace keeps the old members when a stopped Raft log cannot be read', { hosts: 5 }, async (today) => {
  const { files } = today.host('node-2')
  const path = raftLogFile(today.host('node-2'))
  let whole = ''
  const onceStopped = (): void => {
    whole = files.read(path) ?? ''
    if (today.isUp('node-2')) today.sim.timeline.in(1, onceStopped)
    else spoil(today)
  }
  // The simulated node cannot start on a damaged log, so it gets its own back.
  const spoils: Part = (real) => ({
    apply: (context) => {
      onceStopped()
      return real.apply(context).finally(() => files.write(path, whole))
    },
  })
  expect(await replacesWith(today, spoils)).toContain(unread)
  expect(await today.nextBlock()).toBe('the cluster')
  expect(today.isUp('node-4')).toBe(false)
})
