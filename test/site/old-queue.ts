// A member whose store must be replaced has transactions in its queue, as a leader has after a crash.
import { expect } from 'vitest'
import { marksLogName } from '../../src/evnode/store/da-marks.ts'
import { logOfChanges } from '../../src/evnode/store/memtable-log.ts'
import { encodeQueued, queuePrefix } from '../../src/evnode/store/queue.ts'
import { followerOf, headOf, leaderOf, makesBlocks } from './blocks.ts'
import { expectReport } from './operator.ts'
import { runOnHost, type Site, until } from './site.ts'

/** How many of the chain's blocks have this transaction. */
async function timesIn(site: Site, transaction: string): Promise<number> {
  const leader = await leaderOf(site)
  const heights = Array.from({ length: await headOf(site, [leader]) }, (_, k) => k + 1)
  const all = (await site.rpcOf(leader).transactions(heights)).flatMap((one) =>
    one.kind === 'ok' ? one.value : [],
  )
  return all.filter((one) => one === Buffer.from(transaction).toString('base64')).length
}

/** `home` is the node's, as a command on its host names it. */
export async function repairsWithQueue(site: Site, home: string, txUrl: string): Promise<void> {
  const [sealed, waiting] = ['sealed=1', 'waiting=1']
  await fetch(txUrl, { method: 'POST', body: sealed })
  await until('the first transaction', async () => (await timesIn(site, sealed)) || undefined)
  const sick = await followerOf(site)
  const batch = encodeQueued([sealed, waiting].map((one) => Buffer.from(one)))
  const log = logOfChanges(new Map([[`${queuePrefix}8000000000000000`, batch]]), 2n ** 48n)
  await runOnHost(
    site,
    sick,
    `systemctl stop ev-node.service; rm ${home}/config/genesis.json; cd ${home}/data/testapp; base64 -d > ${marksLogName}; : > LOCK`,
    log.toString('base64'),
  )
  const { leftBehind } = await expectReport(site, 0, `repair RUNBOOK ${sick}`, 'repair')
  await makesBlocks(site)
  expect([await timesIn(site, sealed), await timesIn(site, waiting)]).toEqual([1, 1])
  expect(leftBehind.join()).not.toContain('queue')
}
