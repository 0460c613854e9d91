// A leader that cannot pause its submissions to DA.

import { dirname } from 'node:path'
import { leaderOf, makesBlocks } from '../site/blocks.ts'
import { onAll, runOnHost, until } from '../site/site.ts'
import type { Hosts } from './hosts.ts'

const wrapper = '/usr/local/sbin/iptables-legacy-restore'

/** A directory that was touched once counts as a host's own. So a test that compares files calls this before it lists them. */
export const touchWrapperDir = (hosts: Hosts) => onAll(hosts, `touch ${dirname(wrapper)}`)

/** During `work` another member than node-1 leads, and iptables lacks the match `owner` on every host. */
export async function withoutPause<T>(hosts: Hosts, work: () => Promise<T>): Promise<T> {
  await until('another leader than node-1', async () => {
    if ((await leaderOf(hosts)) !== 'node-1') return true
    await runOnHost(hosts, 'node-1', 'systemctl restart ev-node')
    return makesBlocks(hosts).then(() => undefined)
  })
  const program = `#!/bin/sh\\nsed "s/-m owner/-m missing/" | /usr/sbin/iptables-legacy-restore "$@"\\n`
  await onAll(
    hosts,
    `printf '${program}' > ${wrapper}.new && chmod +x ${wrapper}.new && mv ${wrapper}.new ${wrapper}`,
  )
  try {
    return await work()
  } finally {
    // A power cut would bring the wrapper back as an empty program, which loads no rule and exits 0.
    await onAll(hosts, `rm ${wrapper} && sync -f /`)
  }
}
