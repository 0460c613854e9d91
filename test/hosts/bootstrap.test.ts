// @module-tag safety
// A new chain on three bare machines: aborted without a trace, started, and running again after a power cut everywhere.
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { heightOf, oneChain } from './blocks.ts'
import { changesOf, filesOf } from './files.ts'
import { confirm, did, type Hosts, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

/** `useradd` and `userdel` keep a backup of their lists, and a lock. */
const keptByUseradd = /^\S+ \/etc\/(((passwd|shadow|group|gshadow|subuid|subgid)-)|\.pwd\.lock)$/

const bootstrap = (hosts: Hosts, ...more: string[]) =>
  hosts.evha('bootstrap', hosts.runbook, '--json', ...more)

hostsTest(
  'three machines without a chain: an abort leaves nothing, then one chain runs, also after a power cut',
  () =>
    withHosts(
      3,
      async (hosts) => {
        // Gives each host its own copies of the user lists, so that the comparison below starts with them.
        for (const host of hosts.names) await did(hosts, host, 'useradd --system other && userdel other')
        const before = filesOf(hosts)
        const waits = await bootstrap(hosts)
        expect(waits.code, waits.stderr).toBe(4)
        const back = await hosts.evha('abort')
        expect(back.code, back.stderr).toBe(5)
        const left = Object.keys(changesOf(before, filesOf(hosts))).filter(
          (path) => !keptByUseradd.test(path),
        )
        expect(left).toEqual([])

        const ended = await bootstrap(hosts, ...confirm(hosts, 'bootstrap'))
        expect(ended.code, ended.stderr).toBe(0)
        const report = JSON.parse(ended.stdout) as Report
        expect(report).toMatchObject({ ok: true, nodesVoting: 3, nodesTotal: 3, forks: [] })
        await oneChain(hosts, hosts.names)

        const head = (await heightOf(hosts, 'node-1')) ?? 0
        await hosts.fault('kill', ...hosts.names)
        await hosts.fault('boot', ...hosts.names)
        await until('blocks after the power cut', async () =>
          ((await heightOf(hosts, 'node-1')) ?? 0) > head + 3 ? true : undefined,
        )
        await oneChain(hosts, hosts.names)
        expect(signedTwice(hosts)).toEqual([])
      },
      { bare: true },
    ),
)
