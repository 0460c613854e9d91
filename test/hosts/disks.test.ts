// @module-tag safety
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { heightOf } from './blocks.ts'
import {
  addressOf,
  confirm,
  did,
  hostsDir,
  migrate,
  realNode,
  signedTwice,
  until,
  withHosts,
} from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

const data = '/var/lib/ev-node/data'
const disk = 'mkdir -p /mnt/nvme && mount -t tmpfs -o mode=755 nvme /mnt/nvme'
const home = `install -d -o ev-node -g ev-node /var/lib/ev-node ${data}`
/** The stand-in does not prune. */
const pruning = realNode
  ? "sed -i 's/pruning_mode:.*/pruning_mode: all/; s/pruning_keep_recent:.*/pruning_keep_recent: 20/; s/pruning_interval:.*/pruning_interval: 5s/' /var/lib/ev-node/config/evnode.yaml"
  : ':'

const setUps = {
  'node-1': `systemctl stop ev-node && ${disk} && mv ${data} /mnt/nvme/chain && ln -s /mnt/nvme/chain ${data} && ${pruning} && systemctl start ev-node`,
  'node-2': `${home} && mount -t tmpfs vol ${data}`,
  'node-3': `${home} && ${disk} && mkdir /mnt/nvme/db && ln -s /mnt/nvme/db ${data}/testapp &&
    printf '#!/bin/bash\\nexec /usr/bin/date "\${@//%%3N/%%N}"\\n' | install /dev/stdin /usr/local/bin/date`,
}

hostsTest(
  'stores behind links and on mounts of their own go through an abort, a rollback, a migration and repairs',
  { tags: 'shard-5' },
  () =>
    withHosts(3, async (hosts) => {
      for (const [host, command] of Object.entries(setUps)) await did(hosts, host, command)
      await until('the sequencer', async () => (await heightOf(hosts, 'node-1')) ?? undefined)
      const filesOn = async (host: string, dir: string) =>
        (await did(hosts, host, `find ${dir} -name evha-old -prune -o -type f -print`)).stdout

      for (const host of hosts.names)
        await did(hosts, host, `echo '${addressOf(host)} ${host}.internal' >> /etc/hosts`)
      const out = join(hosts.stateDir, 'by-names.yaml')
      const named = hosts.names.flatMap((host, k) => [
        k === 0 ? '--source' : '--peer',
        `root@${addressOf(host)}=${host}.internal`,
      ])
      const init = await hosts.evha(
        'init',
        ...named,
        '--out',
        out,
        '--identity',
        `${hostsDir}/operator_key`,
        '--known-hosts',
        `${hostsDir}/known_hosts`,
      )
      expect(init.code, init.stderr).toBe(0)
      expect(readFileSync(out, 'utf8')).toMatch(/address: "?10\.78\.0\.13/)
      // Everything below runs on that runbook.
      writeFileSync(
        hosts.runbook,
        readFileSync(out, 'utf8')
          .replace('staging: false', 'staging: true')
          .replace('soakSeconds: 60', 'soakSeconds: 3'),
      )

      expect((await migrate(hosts)).report.state).toBe('gate.cutover')
      expect(await filesOn('node-3', '/mnt/nvme/db')).toContain('MANIFEST')
      const aborted = await hosts.evha('abort')
      expect(aborted.code, aborted.stderr).toBe(5)
      expect((await filesOn('node-2', data)) + (await filesOn('node-3', '/mnt/nvme'))).toBe('')

      const first = await migrate(hosts, 'cutover', 'commit')
      expect(first.report.state, first.stderr).toBe('gate.finish')
      expect((await did(hosts, 'node-2', 'systemctl show -p RequiresMountsFor ev-node')).stdout).toContain(
        data,
      )
      // The rollback has to bring the newer blocks of a peer onto node-1's disk.
      await did(hosts, 'node-1', 'systemctl stop ev-node && sleep 8')
      const back = await hosts.evha('rollback', ...confirm(hosts, 'rollback', 'unseen'))
      expect(back.code, back.stderr).toBe(5)

      if (realNode)
        writeFileSync(
          hosts.runbook,
          readFileSync(hosts.runbook, 'utf8').replace('soakSeconds: 3', 'soakSeconds: 60'),
        )
      const { report, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
      expect(report, stderr).toMatchObject({ outcome: 'migrated', nodesVoting: 3, hashContinuity: true })
      expect((await did(hosts, 'node-1', 'systemctl show -p RequiresMountsFor ev-node')).stdout).toContain(
        '/mnt/nvme/chain',
      )

      for (const [host, dir] of [
        ['node-3', '/mnt/nvme/db'],
        ['node-2', data],
      ] as const) {
        await did(hosts, host, 'systemctl stop ev-node && rm /var/lib/ev-node/config/genesis.json')
        const ended = await hosts.evha('repair', hosts.runbook, host, '--json', ...confirm(hosts, 'repair'))
        expect(JSON.parse(ended.stdout) as Report, ended.stderr).toMatchObject({ ok: true, nodesVoting: 3 })
        expect(await filesOn(host, `${dir} -xdev`)).toContain('MANIFEST')
      }
      await did(
        hosts,
        'node-2',
        `systemctl stop ev-node && umount ${data} && echo '/root/detached ${data} ext4 noauto 0 0' >> /etc/fstab && systemctl daemon-reload`,
      )
      expect((await hosts.on('node-2', 'systemctl start ev-node')).code, 'without its volume').toBe(1)
      expect(await filesOn('node-2', data)).toBe('')
      expect(signedTwice(hosts)).toEqual([])
    }),
)
