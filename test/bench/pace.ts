// The rate that evha predicts for blocks of 100 ms, beside the rate of the cluster's blocks.

import { setTimeout as sleep } from 'node:timers/promises'
import { writes } from '../fixes.ts'
import { unit } from '../hosts/found-chain.ts'
import { type Hosts, withHosts } from '../hosts/hosts.ts'
import { chainOf, heightOf, makesBlocks } from '../site/blocks.ts'
import { migrates, toFinishGate } from '../site/operator.ts'
import { runOnHost } from '../site/site.ts'
import { machine } from './figures.ts'

const measuredMs = 20_000
/** A round trip passes two cables twice. */
const cablesPerTrip = 4

async function rate(hosts: Hosts): Promise<string> {
  const from = (await heightOf(hosts, 'node-1')) ?? Number.NaN
  await sleep(measuredMs)
  const times = (await chainOf(hosts, 'node-1', from))?.timesMs ?? []
  return ((1_000 * (times.length - 1)) / (Math.max(...times) - Math.min(...times))).toFixed(1)
}

process.stdout.write(`${machine()}\n`)
for (const tripMs of [0, 60])
  await withHosts(
    3,
    async (hosts) => {
      if (tripMs > 0) await hosts.far(tripMs / cablesPerTrip)
      await runOnHost(
        hosts,
        'node-1',
        `sed -i 's/block_time 1s/block_time 100ms/' ${unit}; systemctl daemon-reload; systemctl restart ev-node`,
      )
      await makesBlocks(hosts, 'node-1')
      const before = await rate(hosts)
      const checked = await hosts.evha('check', hosts.runbook, '--json')
      await writes({ 'raft.waiveSlowerBlocks': 'the bench' })(hosts, '')
      const report = await migrates(hosts, 'migrate RUNBOOK', toFinishGate)
      const said = (checked.stdout + report.said)
        .match(/[\d.]+ a second (now|before)[^"\n]{0,120}/g)
        ?.join('\n  ')
      process.stdout.write(
        `${tripMs} ms: check ends with ${checked.code}; ${report.outcome} with a gap of ${report.gapMs} ms; ${before} blocks a second, then ${await rate(hosts)}\n  ${said}\n`,
      )
    },
    { evhaMs: 400_000 },
  )
