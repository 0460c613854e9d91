// @module-tag safety
import { expect } from 'vitest'
import { heightOf, oneChain } from './blocks.ts'
import { dropIn, unit } from './found-chain.ts'
import { did, type Hosts, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

const log = '/var/log/ev-node/node.log'

/** Adds flags to the sequencer's. */
const withFlags = (flags: string) => `sed -i 's/--evnode.log.format json/& ${flags}/' ${unit}`

const intoFile = `printf 'StandardOutput=append:${log}\\nStandardError=append:${log}\\n' >> ${dropIn}`
const warningsAlone = withFlags('--evnode.log.level warn')

/** The setting of a hardened image, for each login. */
const strictUmask = `sed -i 's/^UMASK.*/UMASK 027/' /etc/login.defs &&
  { grep -q pam_umask /etc/pam.d/common-session || echo 'session optional pam_umask.so' >> /etc/pam.d/common-session; }`

hostsTest(
  'a sequencer that only writes warnings to a file is migrated to hardened hosts',
  { tags: 'shard-4' },
  () =>
    withHosts(3, async (hosts) => {
      await Promise.all(hosts.names.map((host) => did(hosts, host, strictUmask)))
      for (const host of hosts.names) expect((await did(hosts, host, 'umask')).stdout).toMatch(/^0?027$/m)
      await changed(hosts, `${intoFile} && ${warningsAlone}`)
      await migrated(hosts)
    }),
)

/** Changes the unit of the sequencer, and waits until it runs with that. */
async function changed(hosts: Hosts, change: string): Promise<void> {
  await Promise.all(hosts.names.map((host) => did(hosts, host, 'mkdir -p /var/log/ev-node')))
  await did(hosts, 'node-1', `${change} && systemctl daemon-reload && systemctl restart ev-node.service`)
  await until('the RPC of the sequencer', async () => await heightOf(hosts, 'node-1'))
}

async function migrated(hosts: Hosts): Promise<void> {
  const { code, report, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
  expect(code, stderr).toBe(0)
  expect(report).toMatchObject({
    outcome: 'migrated',
    nodesVoting: hosts.names.length,
    hashContinuity: true,
    forks: [],
  })
  expect(report.steps.filter(({ state }) => state === 'window.stop')).toHaveLength(1)
  await oneChain(hosts, hosts.names)
  expect(signedTwice(hosts)).toEqual([])
}
