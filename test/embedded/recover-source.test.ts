// @module-tag safety
// The source of a migration is lost for good before the commit. Each test types the commands that evha prints.
import { expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import type { Report } from '../../src/run/api.ts'
import { lastKept } from '../lab/witness.ts'
import { lastSigned, nextBlockOf, shownOf, slowDown } from './chain.ts'
import { clientAnswers } from './client-at-rest.ts'
import { confirm, does, type Lab, migrate, withLab } from './lab.ts'

const recover = (lab: Lab, ...gates: string[]) =>
  lab.evha('recover', lab.runbook, '--lost', 'node-1', '--json', ...confirm(lab, ...gates))

async function recovered(lab: Lab): Promise<void> {
  const { code, stdout, stderr } = await recover(lab, 'recover', 'unseen')
  expect(code, stderr).toBe(0)
  expect(stderr.replace(/\s+/g, ' ')).toContain(
    'node-1. It may start as a second sequencer and fork the chain. Keep it off',
  )
  expect(stderr).toContain('was put away')
  const { producing } = JSON.parse(stdout) as Report
  expect(await nextBlockOf(lab, producing?.node ?? '', 30_000)).not.toBeNull()
  expect(lab.signedTwice()).toEqual([])
}

test(
  'at the cutover gate of an EVM chain: never beside a source that runs, and with the blocks of the warm-up',
  { tags: 'shard-9' },
  () =>
    withLab(
      3,
      async (lab) => {
        await slowDown(lab)
        expect((await migrate(lab)).code).toBe(4)
        const copied = lastSigned(lab)
        await labControl(lab.stateDir, 'refuse-links', 'node-1')
        const refused = await recover(lab, 'recover', 'unseen')
        expect(refused.code, refused.stderr).toBe(3)
        expect(refused.stdout).toContain('its node runs without Raft')

        await expect.poll(() => lastSigned(lab)).toBeGreaterThan(copied + 10)
        await does(lab, 'node-1', 'systemctl stop ev-node.service')
        await expect.poll(() => lastKept(lab.root, 'node-3')).toBe(lastKept(lab.root, 'node-1'))
        const { failure } = JSON.parse((await recover(lab, 'recover', 'unseen')).stdout) as Report
        const [, host = '', flag = ''] =
          /client of (\S+) with (--[\w.-]+)/.exec(failure?.hint ?? '') ?? expect.fail(failure?.message)
        await does(
          lab,
          host,
          `sed -i 's/ node / node ${flag} /' etc/systemd/system/ev-reth.service; systemctl daemon-reload; systemctl restart ev-reth.service`,
        )
        await clientAnswers(lab, host)
        await recovered(lab)
        for (const peer of ['node-2', 'node-3'])
          expect(await shownOf(lab, peer, 'LoadState', 'evha-warm-up-ev-node.service')).toContain('not-found')
      },
      '--evm',
    ),
)
