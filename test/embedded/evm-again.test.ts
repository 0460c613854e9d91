// @module-tag safety
// @module-tag shard-4
// ev-reth does not go back below its final block, so a full node with an empty store exits next to a client that a node
// has already driven.
import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { confirm, does, type Lab, migrate, withLab } from './lab.ts'

const unit = 'evha-warm-up-ev-node.service'

test('a chain whose clients were driven before migrates again: after an abort, and after a rollback', () =>
  withLab(
    3,
    async (lab) => {
      await heldWarm(lab)
      const aborted = await lab.evha('abort', ...confirm(lab))
      expect(aborted.code, aborted.stderr).toBe(5)

      const told = await heldWarm(lab)
      expect(told).toMatch(/node-2, node-3: the execution client has blocks already, so its full node begins/)
      expect(existsSync(`${lab.root}/node-1/var/lib/ev-node/evha-snapshot`)).toBe(false)
      // evha's own full nodes do not count as another start of the node.
      const checked = await lab.evha('check', lab.runbook)
      expect(checked.stdout).not.toContain('evha-warm-up')
      await losesStore(lab, 'node-3')
      await migrates(lab, () => lab.evha('resume', '--json', ...confirm(lab, 'cutover', 'commit')))

      const back = await lab.evha('rollback', '--json', ...confirm(lab, 'rollback'))
      expect(back.code, back.stderr).toBe(5)
      await migrates(lab, () =>
        lab.evha('migrate', lab.runbook, '--json', ...confirm(lab, 'cutover', 'commit')),
      )
      expect(lab.signedTwice()).toEqual([])
    },
    '--evm',
  ))

/** Stops at the cutover gate with every client warm. Returns the messages. */
async function heldWarm(lab: Lab): Promise<string> {
  const { code, report, stderr } = await migrate(lab)
  expect(code, stderr).toBe(4)
  expect(report.state).toBe('gate.cutover')
  for (const { name } of lab.hosts.slice(1))
    expect((await lab.on(name, `systemctl is-active ${unit}`)).code, name).toBe(0)
  return stderr
}

/**
 * Like a host after a power failure: its full node has an older store than its client, here an empty one, and exits at
 * each start.
 */
async function losesStore(lab: Lab, name: string): Promise<void> {
  await does(
    lab,
    name,
    `set -e; systemctl stop ${unit}; find var/lib/ev-node/warm-up/data -type f -delete; systemctl start ${unit}`,
  )
  const log = async () => (await lab.on(name, `journalctl -u ${unit} -n 20 -o cat`)).stdout
  await expect.poll(log).toContain('panic: close of closed channel')
}

async function migrates(lab: Lab, run: () => ReturnType<Lab['evha']>): Promise<void> {
  const { code, stdout, stderr } = await run()
  expect(code, stderr).toBe(4)
  const report = JSON.parse(stdout) as Report
  expect(report).toMatchObject({ outcome: 'migrated', nodesVoting: lab.hosts.length, forks: [] })
  expect(report.clients?.map(({ why }) => why)).toEqual(lab.hosts.map(() => null))
}
