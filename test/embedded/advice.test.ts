// @module-tag shard-8
// Faults of a cluster. The test types the commands that `evha explain-log` prints for a member's log.
import { expect, test } from 'vitest'
import { advises } from '../advice.ts'
import { goesAstray } from './astray.ts'
import { nextBlock } from './chain.ts'
import { confirm, does, type Lab, migrate, withLab } from './lab.ts'

const raft = 'var/lib/ev-node/raft'

/** The first log of these members that has the error. */
async function logWith(lab: Lab, error: RegExp, nodes = lab.hosts.map(({ name }) => name)): Promise<string> {
  let found: string | undefined
  await expect
    .poll(
      async () => {
        const logs = await Promise.all(
          nodes.map((node) => lab.on(node, 'journalctl -u ev-node.service -n 400')),
        )
        found = logs.find(({ stdout }) => error.test(stdout))?.stdout
        return found
      },
      { interval: 500 },
    )
    .toBeDefined()
  return found ?? ''
}

async function types(lab: Lab, verb: string, ...more: string[]): Promise<void> {
  const { code, stderr } = await lab.evha(verb, lab.runbook, ...more, ...confirm(lab, verb))
  expect(code, stderr).toBe(0)
}

test('a Raft directory without members, a store with other blocks, and Raft directories from a backup', () =>
  withLab(3, async (lab) => {
    const onAll = (command: string) => Promise.all(lab.hosts.map(({ name }) => does(lab, name, command)))
    expect((await migrate(lab, 'cutover', 'commit', 'finish')).code).toBe(0)

    // No leader reaches the node, because that may give it the members after all.
    const alone = 'etc/systemd/system/ev-node.service.d/alone.conf'
    await does(
      lab,
      'node-2',
      `systemctl stop ev-node.service; rm -r ${raft}/*; printf '{"term":1,"votedFor":""}' > ${raft}/raft-stable.db
printf '[Service]\\nPrivateNetwork=yes\\n' > ${alone}; systemctl daemon-reload; systemctl start ev-node.service`,
    )
    advises(
      '`evha repair RUNBOOK NODE` makes a new one',
      await logWith(lab, /only works on new clusters/, ['node-2']),
    )
    await does(lab, 'node-2', `systemctl stop ev-node.service; rm ${alone}; systemctl daemon-reload`)
    await types(lab, 'repair', 'node-2')

    await goesAstray(lab, 'node-3')
    await does(lab, 'node-3', 'systemctl start ev-node.service')
    advises(
      '`evha repair RUNBOOK NODE` replaces its store',
      await logWith(lab, /invalid state|diverged/, ['node-3']),
    )
    expect((await lab.evha('check', lab.runbook)).stdout).toContain(`evha repair ${lab.runbook} node-3`)
    await types(lab, 'repair', 'node-3')

    await onAll(`cp -a ${raft} backup`)
    for (let blocks = 0; blocks < 5; blocks++) expect(await nextBlock(lab, 60_000)).not.toBeNull()
    await onAll(`systemctl stop ev-node.service; rm -r ${raft}; mv backup ${raft}`)
    await onAll('systemctl start ev-node.service')
    advises('`evha recover RUNBOOK` continues from the highest store', await logWith(lab, /ahead of raft/))
    await types(lab, 'recover')
    expect(await nextBlock(lab, 60_000)).not.toBeNull()
    expect(lab.signedTwice()).toEqual([])
  }))
