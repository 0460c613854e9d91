// @module-tag safety
// Hosts are lost for good. Each test types the commands that evha prints.

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { whileFlowing } from '../go-ethereum/traffic.ts'
import { lastKept } from '../lab/witness.ts'
import type { Ended } from '../output-of.ts'
import { goesAstray } from './astray.ts'
import { killedAt, lastSigned, nextBlock, nextBlockOf } from './chain.ts'
import { clientAnswers } from './client-at-rest.ts'
import { confirm, does, type Lab, migrate, withLab, withProxy } from './lab.ts'
import { comesBack, loses } from './lost.ts'
import { expectMesh } from './mesh.ts'
import { usersThrough, withUsersLab } from './users.ts'

/**
 * node-3 falls behind, the leader dies, and evha cannot reach the third host. That follower still serves the later
 * blocks. A leader would not, because it exits without its quorum, and one that is stopped makes the follower a leader.
 */
async function losesQuorum(lab: Lab) {
  await does(lab, 'node-3', 'systemctl stop ev-node.service')
  await expect.poll(() => lastKept(lab.root, 'node-2') - lastKept(lab.root, 'node-3')).toBeGreaterThan(10)
  const [gone, serving] =
    lastSigned(lab, 'node-1') > lastSigned(lab, 'node-2') ? ['node-1', 'node-2'] : ['node-2', 'node-1']
  await does(lab, gone, 'systemctl kill --signal=KILL ev-node.service')
  await loses(lab, gone)
  await labControl(lab.stateDir, 'refuse-links', serving)
  const [served, last] = [lastKept(lab.root, serving), lastKept(lab.root, gone)]
  // The leader may die with a block that only it has, and that height is signed again (docs/recover.md).
  const signedTwice = () => lab.signedTwice().filter((height) => height <= served || height > last)
  return { gone, serving, signedTwice }
}

function reportOf({ code, stdout, stderr }: Ended, wanted: number): Report {
  expect(code, stderr).toBe(wanted)
  return JSON.parse(stdout) as Report
}

async function cluster(lab: Lab, ...gates: ('cutover' | 'commit' | 'finish')[]): Promise<void> {
  const { code, stderr } = await migrate(lab, 'cutover', 'commit', ...gates)
  expect(code, stderr).toBe(gates.length === 0 ? 4 : 0)
}

test(
  'a quorum is lost in a restart: abort ends the run, recover fetches the last blocks, and migrate leads to a cluster again',
  { tags: 'shard-12' },
  () =>
    withLab(
      3,
      async (lab) => {
        await cluster(lab, 'finish')
        const restart = [
          'restart',
          lab.runbook,
          '--config',
          'raft.heartbeat_timeout=400ms',
          ...confirm(lab, 'restart'),
        ]
        await killedAt('step.restartNode.before', lab, ...restart)
        const { serving, gone, signedTwice } = await losesQuorum(lab)

        const aborted = reportOf(await lab.evha('abort', '--json'), 5)
        expect(aborted.leftBehind.join()).toMatch(/node-1 was left out.*node-2 was left out/)
        const down = await lab.evha('check', lab.runbook, '--json')
        expect((JSON.parse(down.stdout) as CheckReport).findings.map(({ cure }) => cure).join()).toContain(
          `evha recover ${lab.runbook}`,
        )

        const mistyped = await lab.evha('recover', lab.runbook, '--dry-run', '--lost', 'node1')
        expect(mistyped.code).toBe(2)
        expect(mistyped.stderr).toContain('--lost: the runbook has no node node1')
        const unnamed = await lab.evha('recover', lab.runbook, ...confirm(lab, 'recover'))
        expect(unnamed.code, unnamed.stderr).toBe(4)
        expect(unnamed.stderr).toContain('counts only together with --lost node-1,node-2')
        expect(unnamed.stderr).toContain('FORK')
        const recovered = await lab.evha(
          'resume',
          '--json',
          '--lost',
          'node-1,node-2',
          ...confirm(lab, 'recover'),
        )
        expect(reportOf(recovered, 0)).toMatchObject({
          procedure: 'recover',
          outcome: 'recovered',
          producing: { by: 'single', node: 'node-3' },
        })
        expect(await nextBlockOf(lab, 'node-3', 30_000)).not.toBeNull()
        expect(readFileSync(lab.runbook, 'utf8')).toMatch(/^source: node-3$/m)
        const proxied = readFileSync(`${lab.proxy?.dir}/var/lib/evha-proxy/${lab.chain}.cfg`, 'utf8')
        expect([...new Set(proxied.match(/(?<=^\s*server )node-\d/gm))]).toEqual(['node-3'])

        // Each host is fenced before the next one comes back, so the old members never are a quorum.
        await labControl(lab.stateDir, 'accept-links', serving)
        const unused = () => lab.on(serving, 'test -e var/lib/ev-node/config/evnode.yaml.evha-new')
        expect((await unused()).code).toBe(0)
        expect((await lab.evha('abort', aborted.run)).stderr).toContain(`cleaned: ${serving}`)
        expect((await unused()).code).toBe(1)
        reportOf(
          await lab.evha(
            'recover',
            lab.runbook,
            '--json',
            '--lost',
            gone,
            '--confirm',
            `recover=${lab.chain}`,
          ),
          0,
        )
        expect((await lab.on(serving, 'systemctl start ev-node.service')).code).toBe(1)
        await comesBack(lab, gone)
        const findings = async () =>
          (JSON.parse((await lab.evha('check', lab.runbook, '--json')).stdout) as CheckReport).findings
        await expect
          .poll(findings)
          .toContainEqual(expect.objectContaining({ id: 'member-not-fenced', host: gone }))
        reportOf(await lab.evha('recover', lab.runbook, '--json', ...confirm(lab, 'recover')), 0)
        await cluster(lab, 'finish')
        const checked = await lab.evha('check', lab.runbook)
        expect(checked.code, checked.stdout + checked.stderr).toBe(0)
        expect(signedTwice()).toEqual([])
      },
      withProxy,
    ),
)

test(
  'recover starts no sequencer beside a quorum that it cannot reach, below a block on DA, or unasked after a fork',
  { tags: 'shard-4' },
  () =>
    withLab(3, async (lab) => {
      await cluster(lab, 'finish')
      await does(lab, 'node-3', 'systemctl stop ev-node.service')
      const lost = ['node-1', 'node-2']
      for (const name of lost) await labControl(lab.stateDir, 'refuse-links', name)
      const recover = () =>
        lab.evha('recover', lab.runbook, '--json', '--lost', lost.join(), ...confirm(lab, 'recover'))
      expect(reportOf(await recover(), 3).failure?.message).toContain('their members run and are a quorum')

      const onDa = () => Math.max(...lost.map((name) => lastSigned(lab, name))) - lastKept(lab.root, 'node-3')
      await expect.poll(onDa).toBeGreaterThan(30)
      for (const name of lost) await loses(lab, name)
      const asked = await recover()
      expect(reportOf(asked, 4).state).toBe('gate.unseen')
      expect(asked.stderr).toContain('as DA says')
      expect((await lab.on('node-3', 'systemctl start ev-node.service')).code).toBe(1)

      reportOf(await lab.evha('abort', '--json'), 5)
      for (const name of lost) await comesBack(lab, name)
      expect(await nextBlock(lab, 60_000)).not.toBeNull()
      expect(lab.signedTwice()).toEqual([])

      await expect.poll(() => lastKept(lab.root, 'node-1') - lastKept(lab.root, 'node-3')).toBeLessThan(3)
      await goesAstray(lab, 'node-1')
      const forked = await lab.evha('recover', lab.runbook, '--json', ...confirm(lab, 'recover'))
      expect(reportOf(forked, 4).state).toBe('gate.unseen')
      expect(forked.stderr).toMatch(/the branch of node-1 ends at \d+/)
      const twice = lab.signedTwice()
      const chosen = await lab.evha('resume', '--json', ...confirm(lab, 'recover', 'unseen'))
      expect(reportOf(chosen, 0).producing?.node).toMatch(/node-[23]/)
      expect(lab.signedTwice()).toEqual(twice)
    }),
)

test(
  'an EVM chain loses its quorum: transfers that waited get into blocks, and the chain is migrated again',
  { tags: 'shard-1' },
  () =>
    withLab(
      3,
      async (lab) => {
        await cluster(lab, 'finish')
        const lost = ['node-1', 'node-2']
        const recover = async (...names: string[]) => {
          const flag = names.length === 0 ? [] : ['--lost', names.join()]
          reportOf(await lab.evha('recover', lab.runbook, '--json', ...flag, ...confirm(lab, 'recover')), 0)
        }
        const urls = [lab.hosts[2]?.execution?.ethUrl ?? '']
        const { did, transfers } = await whileFlowing(
          { urls, chainId: lab.evm?.chainId ?? 0, everyMs: 500 },
          async () => {
            const day = await losesQuorum(lab)
            await recover(...lost)
            expect(await nextBlockOf(lab, 'node-3', 30_000)).not.toBeNull()
            return day
          },
        )
        const end = await transfers
        expect(end).toMatchObject({ missing: [], twice: [] })
        expect(end.taken).toBeGreaterThan(0)

        for (const name of lost) await labControl(lab.stateDir, 'accept-links', name)
        await recover()
        // The dead leader's client may have a block that the chain never got. The check's cure is an empty client.
        const data = lab.hosts.find(({ name }) => name === did.gone)?.execution?.dataDir ?? expect.fail()
        await does(
          lab,
          did.gone,
          `systemctl stop ev-reth.service; rm -r ${data}/*; systemctl start ev-reth.service`,
        )
        await clientAnswers(lab, did.gone)
        await cluster(lab, 'finish')
        const checked = await lab.evha('check', lab.runbook, '--json')
        expect(checked.code, checked.stdout).toBe(0)
        expectMesh(checked.stdout)
        expect(did.signedTwice()).toEqual([])
      },
      '--evm',
    ),
)

test('users notice no recovery of a running cluster', { tags: 'shard-5' }, () =>
  withUsersLab(3, async (lab) => {
    await cluster(lab)
    const seen = await usersThrough(lab, async () => {
      const ended = await lab.evha('recover', lab.runbook, '--json', ...confirm(lab, 'recover'))
      expect(reportOf(ended, 0).producing).toMatchObject({ node: 'node-1' })
      expect(ended.stderr).toContain('was put away')
    })
    expect(seen).toMatchObject({ refused: 0, lost: 0, twice: 0 })
    expect(lab.signedTwice()).toEqual([])
  }),
)
