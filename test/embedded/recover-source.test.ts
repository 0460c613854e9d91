// The source of a migration is lost for good before the commit. Each test types the commands that evha prints.
import { expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import type { Report } from '../../src/run/api.ts'
import { lastKept } from '../lab/witness.ts'
import { killedAt, lastSigned, nextBlockOf, shownOf, slowDown } from './chain.ts'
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
  'in the window: a peer continues from its copy, and only after the gate unseen',
  { tags: 'shard-8' },
  () =>
    withLab(3, async (lab) => {
      await killedAt('step.warmPeers.before', lab, 'migrate', lab.runbook)
      await does(lab, 'node-1', 'systemctl stop evha-dead-man-ev-node.service')
      await labControl(lab.stateDir, 'refuse-links', 'node-1')
      expect((await lab.evha('resume')).stderr.replace(/\s+/g, ' ')).toContain(
        `evha recover ${lab.runbook} --lost node-1`,
      )
      const asked = await recover(lab, 'recover')
      expect((JSON.parse(asked.stdout) as Report).state, asked.stderr).toBe('gate.unseen')
      expect(asked.stderr.replace(/\s+/g, ' ')).toContain('node-1 may have signed alone')
      expect((await lab.evha('abort')).code).toBe(5)
      expect((await lab.on('node-2', 'systemctl start ev-node.service')).code).toBe(1)
      await recovered(lab)
    }),
)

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

test('a source that comes back during the recovery continues its migration', { tags: 'shard-10' }, () =>
  withLab(3, async (lab) => {
    await killedAt('step.warmPeers.before', lab, 'migrate', lab.runbook)
    await does(lab, 'node-1', 'systemctl stop evha-dead-man-ev-node.service')
    await labControl(lab.stateDir, 'refuse-links', 'node-1')
    expect((await recover(lab, 'recover')).code).toBe(4)
    await labControl(lab.stateDir, 'accept-links', 'node-1')
    await labControl(lab.stateDir, 'reboot', 'node-1')
    expect(await nextBlockOf(lab, 'node-1', 60_000)).not.toBeNull()
    const refused = await lab.evha('resume', ...confirm(lab, 'recover', 'unseen'))
    expect(refused.stderr).toMatch(/`evha abort[^`]*` ends this recovery; then `evha resume/)
    expect((await lab.evha('abort')).code).toBe(5)
    const { code, stderr } = await lab.evha('resume', ...confirm(lab, 'cutover', 'commit', 'finish'))
    expect(code, stderr).toBe(0)
    expect(lab.signedTwice()).toEqual([])
  }),
)

test(
  'before the first copy only a backup helps, and the printed commands lead on from it',
  { tags: 'shard-4' },
  () =>
    withLab(3, async (lab) => {
      await does(lab, 'node-1', 'cp -a etc/systemd/system backup')
      await killedAt('step.copySigner.before', lab, 'migrate', lab.runbook)
      await does(lab, 'node-1', 'systemctl stop ev-node.service')
      await labControl(lab.stateDir, 'refuse-links', 'node-1')
      const refused = await recover(lab, 'recover', 'unseen')
      expect(refused.stdout).toMatch(/restore one from a backup.*`evha abort/)

      // The backup knows nothing of the run.
      await does(
        lab,
        'node-1',
        'rm -rf var/lib/evha run/evha etc/systemd/system; mv backup etc/systemd/system; systemctl daemon-reload; systemctl start ev-node.service',
      )
      await labControl(lab.stateDir, 'accept-links', 'node-1')
      const aborted = await lab.evha('abort')
      expect(aborted.code, aborted.stderr).toBe(5)
      const { code, stderr } = await migrate(lab, 'cutover', 'commit', 'finish')
      expect(code, stderr).toBe(0)
      expect(lab.signedTwice()).toEqual([])
    }),
)
