// Makes a cluster as it is after months: each member has a snapshot, a compacted Raft log and a pruned store.

import { setTimeout as sleep } from 'node:timers/promises'
import { unit } from '../hosts/found-chain.ts'
import { type Hosts, homeOf } from '../hosts/hosts.ts'
import { makesBlocks } from '../site/blocks.ts'
import { onAll, runOnHost } from '../site/site.ts'

export const intake = '127.0.0.1:9090'

/** Every header of the test application has its state, so `stateBytes` makes every block that large. */
export const chains = {
  usual: { blockMs: 1_000, stateBytes: 1 },
  fast: { blockMs: 100, stateBytes: 1 },
  large: { blockMs: 1_000, stateBytes: 20_000 },
} as const

export type Chain = (typeof chains)[keyof typeof chains]

/** Before the migration. */
export async function shapeChain(hosts: Hosts, { blockMs, stateBytes }: Chain): Promise<void> {
  // As over WireGuard, and without the offload that would show the filter each request in one piece.
  await onAll(
    hosts,
    `printf '[Link]\\nMTUBytes=1420\\n' >> /etc/systemd/network/10-host0.network; ip link set host0 mtu 1420
    printf '[Service]\\nExecStart=ip link set host0 gso_max_segs 1\\n[Install]\\nWantedBy=multi-user.target\\n' > /etc/systemd/system/no-gso.service
    systemctl enable -q --now no-gso`,
  )
  await runOnHost(
    hosts,
    'node-1',
    `sed -i 's/block_time 1s/block_time ${blockMs}ms/' ${unit}; systemctl daemon-reload; systemctl restart ev-node`,
  )
  await makesBlocks(hosts, 'node-1')
  await runOnHost(hosts, 'node-1', `curl -sf -d @- ${intake}/tx`, `large=${'x'.repeat(stateBytes)}`)
}

/** After the migration. A compacted log keeps ten seconds, and a pruned store five minutes. */
export async function age(hosts: Hosts, { blockMs }: Chain): Promise<void> {
  const settings = Object.entries({
    snapshot_threshold: 20,
    trailing_logs: 30_000 / blockMs,
    pruning_mode: 'all',
    pruning_keep_recent: 300_000 / blockMs,
    pruning_interval: '10s',
  })
  for (const host of hosts.names) {
    const config = `${homeOf(host)}/config/evnode.yaml`
    const edits = settings.map(
      ([key, value]) => `grep -q ' ${key}:' ${config}; sed -i 's/ ${key}:.*/ ${key}: ${value}/' ${config}`,
    )
    await runOnHost(hosts, host, `set -e; ${edits.join('; ')}; sync -f /; systemctl restart ev-node`)
    await makesBlocks(hosts)
  }
  // The node looks every two to four minutes whether a snapshot is due.
  const endMs = Date.now() + 480_000
  for (const host of hosts.names)
    while ((await hosts.on(host, `ls ${homeOf(host)}/raft/snapshots/*/state.bin`)).code !== 0) {
      if (Date.now() > endMs) throw new Error(`${host} takes no snapshot`)
      await sleep(5_000)
    }
}
