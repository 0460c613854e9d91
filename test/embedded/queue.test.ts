// @module-tag safety
// @module-tag shard-1
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePorts } from '../lab/own-address.ts'
import { until } from '../lab/standin/until.ts'
import { signedHeaders } from '../lab/witness.ts'
import { nextBlock, nextBlockOf } from './chain.ts'
import { confirm, type Lab, pause, withLab } from './lab.ts'

/** How often each transaction is in the blocks of a member. */
async function sealed(lab: Lab, member: string): Promise<number[]> {
  const url = `http://${lab.hosts.find(({ name }) => name === member)?.rpc}/evnode.v1.StoreService/GetBlock`
  const times = new Map<string, number>()
  for (let height = 1; ; height += 1) {
    const headers = { 'content-type': 'application/json' }
    const answer = await fetch(url, {
      method: 'POST',
      headers,
      body: JSON.stringify({ height: `${height}` }),
    })
    if (!answer.ok) return [...times.values()]
    const { block } = (await answer.json()) as { block: { data?: { txs?: string[] } } }
    for (const one of block.data?.txs ?? []) times.set(one, (times.get(one) ?? 0) + 1)
  }
}

test('the commit gate counts the queue, and a later leader seals just so many transactions again', () =>
  withLab(3, async (lab) => {
    const address = lab.hosts[0]?.address ?? ''
    const [port] = await freePorts(address, 1)
    // With long blocks and a short interval, transactions reach the queue between the last block and the stop.
    const flags = `block_time 1s --evnode.node.scrape_interval 20ms`
    const changed = await lab.on(
      'node-1',
      `sed -i -e 's/block_time 100ms/${flags}/' -e 's/ --kv-endpoint[ =][^ ]*//' -e 's/--evnode.log.format/--kv-endpoint 0.0.0.0:${port} &/' etc/systemd/system/ev-node.service
      systemctl daemon-reload && systemctl restart ev-node.service`,
    )
    expect(changed.code, changed.stderr).toBe(0)
    expect(await nextBlockOf(lab, 'node-1', 30_000)).not.toBeNull()
    const send = async () => {
      for (let k = 0; ; k += 1) {
        await fetch(`http://${address}:${port}/tx`, { method: 'POST', body: `k${k}` })
        await pause(10)
      }
    }
    // The sender ends with the old sequencer.
    const sending = send().catch(() => undefined)
    const ended = await lab.evha('migrate', lab.runbook, '--json', ...confirm(lab, 'cutover', 'commit'))
    await sending
    const { run } = JSON.parse(ended.stdout) as { run: string }
    const said = readFileSync(join(lab.stateDir, 'runs', run, 'journal.jsonl'), 'utf8')
    const queued = Number(
      /"queue","(\d+) transactions? waits? in the store; each member would run/.exec(said)?.[1],
    )
    expect(queued, /"queue",.*?]/.exec(said)?.[0] ?? ended.stderr).toBeGreaterThan(0)

    const newest = () =>
      signedHeaders(lab.root).reduce((one, other) => (other.height > one.height ? other : one))
    const first = newest().host
    await lab.on(first, 'systemctl stop ev-node.service')
    await until('another leader', () => newest().host !== first || undefined)
    await nextBlock(lab, 30_000)
    expect((await sealed(lab, newest().host)).filter((times) => times > 1)).toHaveLength(queued)
  }))
