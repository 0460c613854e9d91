// @module-tag safety
// Hosts whose tools are not GNU's. They keep each tool that `check` accepts, so a tool that it overlooks fails the run.
import { expect } from 'vitest'
import type { CheckReport } from '../../src/run/api.ts'
import { makesBlocks, oneChain } from './blocks.ts'
import { confirm, did, type Hosts, signedTwice, withHosts } from './hosts.ts'
import { composeTest } from './hosts-test.ts'

/** The hosts see this machine's files, and the layer of Docker has both programs. */
const layer = `${process.env['EVHA_DOCKER']}/files`

const inFrontOfGnu = (program: string) => `set -e
ln -s ${layer}/opt/uutils /opt/uutils
for name in $(${program} --list); do [ ! -e "/usr/bin/$name" ] || /usr/bin/ln -s ${program} "/usr/local/bin/$name"; done
[ -L /usr/local/bin/date ]`

const onAll = (hosts: Hosts, command: string) =>
  Promise.all(hosts.names.map((host) => did(hosts, host, command)))

/** Gives the hosts GNU's version of each tool that `check` names, and returns the names. */
async function installNamed(hosts: Hosts): Promise<string[]> {
  const { findings } = JSON.parse((await hosts.evha('check', hosts.runbook, '--json')).stdout) as CheckReport
  const named = new Set(
    findings.flatMap(({ what }) => /^(\S+) (lacks options|is not GNU)/.exec(what)?.[1] ?? []),
  )
  await onAll(hosts, `cd /usr/local/bin; rm -f -- ${[...named].join(' ')}`)
  return [...named].sort()
}

async function typed(
  hosts: Hosts,
  code: number,
  words: readonly string[],
  ...gates: string[]
): Promise<void> {
  const ended = await hosts.evha(...words, ...confirm(hosts, ...gates))
  expect(ended.code, ended.stdout + ended.stderr).toBe(code)
}

for (const [name, program, refused] of [
  ['uutils', '/opt/uutils/usr/bin/coreutils', []],
  [
    'BusyBox',
    `${layer}/opt/busybox/bin/busybox`,
    'chmod chown cmp cp df du fallocate find ls sha256sum tar tee xargs'.split(' '),
  ],
] as const)
  composeTest(`with ${name} a chain is migrated, repaired and rolled back`, { tags: 'shard-6' }, () =>
    withHosts(3, async (hosts) => {
      await onAll(hosts, inFrontOfGnu(program))
      expect.soft(await installNamed(hosts)).toEqual(refused)
      await typed(hosts, 4, ['migrate', hosts.runbook], 'cutover', 'commit')
      await did(hosts, 'node-3', 'systemctl stop ev-node; rm -r /var/lib/ev-node/data')
      await makesBlocks(hosts, 'node-1')
      await typed(hosts, 0, ['repair', hosts.runbook, 'node-3'], 'repair')
      await oneChain(hosts, hosts.names)
      await typed(hosts, 5, ['rollback'], 'rollback')
      await makesBlocks(hosts, 'node-1')
      expect(signedTwice(hosts)).toEqual([])
    }),
  )
