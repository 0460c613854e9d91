// A rollback has stopped the members, and the hosts start the cluster again. Its last block is in Raft logs, and in no store.

import { expect } from 'vitest'
import { takeGuardsOut } from '../guard/take-out.ts'
import { raftLogFile, raftLogOn } from '../node-disk.ts'
import { confirm, type Day } from './day.ts'
import { day } from './days.ts'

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
    expect(await restartsWithBlockIn(today, ['node-3'], () => today.cutOff('node-3'))).toHaveLength(1)
  },
)
