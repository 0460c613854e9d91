// Transactions that a node has accepted, and that no block has.
import { expect } from 'vitest'
import { parseDocument } from 'yaml'
import { encodeQueued } from '../../../src/evnode/store/queue.ts'
import { confirm, type Day, toFinishGate, unit } from './day.ts'
import { day } from './days.ts'

const store = '/var/lib/ev-node/data/testapp'
const waits = Buffer.from('a=1')
const queues = (today: Day, host: string) =>
  today
    .host(host)
    .files.write(`${store}/MANIFEST`, JSON.stringify({ queue: [encodeQueued([waits]).toString('base64')] }))

day('a migration without a proxy needs the choice of the runbook', async (today) => {
  today.set('traffic', {})
  const { blockers } = await today.check(3)
  expect(blockers).toMatchObject([{ id: 'no-proxy' }])
  await today.expectExit(3, 'migrate RUNBOOK')
  const line = /traffic: [^:]*: \[\] \}$/.exec(blockers[0]?.cure ?? '')?.[0] ?? expect.fail()
  today.set('traffic', parseDocument(line).get('traffic'))
  expect((await today.check(0)).findings).toContainEqual(expect.objectContaining({ id: 'no-proxy' }))
})

for (const [what, spoils] of [
  ['has a transaction', (today: Day) => queues(today, 'node-1')],
  ['cannot be read', (today: Day) => today.host('node-1').files.write(`${store}/MANIFEST`, '{}')],
] as const)
  day(`--confirm commit alone does not approve a queue that ${what}`, async (today) => {
    spoils(today)
    const { said } = await today.expectExit(5, `migrate RUNBOOK ${toFinishGate}`)
    expect(said).toContain('counts only together with --confirm queue=sim-chain')
    expect(await today.nextBlock()).toBe('node-1 alone')
    await today.expectExit(4, `resume ${toFinishGate} ${confirm('queue')}`)
    expect(await today.nextBlock()).toBe('the cluster')
  })

day("a repair that cannot send an old store's queue keeps it, and names it", async (today) => {
  await today.migrated()
  const sick = today.writer === 'node-2' ? 'node-3' : 'node-2'
  queues(today, sick)
  await today.runOnHost(sick, `systemctl stop ${unit}; echo torn > ${store}/000001.vlog`)
  const { run, leftBehind } = await today.run(0, `repair RUNBOOK ${sick} ${confirm('repair')}`)
  const kept = `/var/lib/evha/old/queue-${run}`
  expect(leftBehind).toContainEqual(expect.stringMatching(`1 transactions .* ${kept}.* no way to send`))
  expect(today.host(sick).files.read(kept)?.split('\n')[1]).toBe(waits.toString('base64'))
})
