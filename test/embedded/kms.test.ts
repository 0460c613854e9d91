// @module-tag safety
// @module-tag shard-6
// A chain whose key a KMS holds: no host has a key file, and each must prove that it can sign.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hostFiles } from '../../lab/layout.ts'
import type { Report } from '../../src/run/api.ts'
import { advises } from '../advice.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { nextBlock } from './chain.ts'
import { intoKms, withKeyFile } from './kms.ts'
import { confirm, does, evha, type Lab, withLab } from './lab.ts'

/** Types a command with these gates approved, and expects its outcome. */
async function ends(
  lab: Lab,
  outcome: string,
  command: readonly string[],
  ...gates: string[]
): Promise<Report> {
  const ended = await lab.evha(...command, '--json', ...confirm(lab, ...gates))
  const report = JSON.parse(ended.stdout) as Report
  expect(report, ended.stderr).toMatchObject({ outcome, forks: [] })
  return report
}

const homeOf = (lab: Lab, node: string) => hostFiles(join(lab.root, node)).home

test('each host proves that it may sign, and the fence holds without a key file', () =>
  withLab(3, async (lab) => {
    const kms = await intoKms(lab)
    expect(await lab.evha('check', lab.runbook)).toMatchObject({ code: 0 })

    kms.becomes('refusing')
    const refused = await ends(lab, 'failed', ['migrate', lab.runbook], 'cutover', 'commit')
    expect(refused.failure?.message).toMatch(/cannot sign with the KMS: .*AccessDeniedException/)
    kms.becomes('another key')
    const other = await ends(lab, 'failed', ['resume'], 'cutover', 'commit')
    expect(other.failure?.message).toMatch(/its KMS key has the address \S+, but the chain's proposer is/)
    expect(other.standstills).toEqual([])
    kms.becomes('right')
    const gate = await lab.evha('resume')
    expect(gate.code).toBe(4)
    expect(`${gate.stdout}${gate.stderr}`.replace(/\s+/g, ' ')).toMatch(
      /every host has signed with it.*weaker fence/,
    )

    const killed = await evha(
      ['resume', '--state-dir', lab.stateDir, ...confirm(lab, 'cutover', 'commit')],
      undefined,
      {
        EVHA_CRASH_AT: 'step.fence.after',
      },
    )
    expect(killed.code, killed.stderr).toBeNull()
    const genesis = join(homeOf(lab, 'node-1'), 'config', 'genesis.json')
    expect(existsSync(genesis)).toBe(false)
    await expect.poll(() => existsSync(genesis)).toBe(true)
    await lab.evha('resume')

    await ends(lab, 'migrated', ['resume'], 'cutover', 'commit')
    await ends(lab, 'rolledBack', ['rollback'], 'rollback')
    expect(withKeyFile(lab)).toEqual([])
    expect(lab.signedTwice()).toEqual([])
  }))

test('a cluster is repaired, grown and recovered', () =>
  withLab(5, async (lab) => {
    await intoKms(lab)
    const three = withSomeNodes(lab.runbook, 'node-1', 'node-2', 'node-3')
    expect(await ends(lab, 'migrated', ['migrate', three], 'cutover', 'commit', 'finish')).toMatchObject({
      nodesVoting: 3,
    })

    const otherKey = async () => (await lab.evha('check', three)).stdout.includes('names another KMS key')
    const setKey = (from: string, to: string) =>
      does(
        lab,
        'node-3',
        `sed -i 's/key_id=${from}/key_id=${to}/' etc/systemd/system/ev-node.service; systemctl daemon-reload`,
      )
    await setKey('', 'old-')
    expect(await otherKey()).toBe(true)
    await setKey('old-', '')
    expect(await otherKey()).toBe(false)

    await does(lab, 'node-2', 'systemctl stop ev-node.service')
    rmSync(homeOf(lab, 'node-2'), { recursive: true })
    await ends(lab, 'repaired', ['repair', three, 'node-2'], 'repair')
    expect(await ends(lab, 'replaced', ['replace', lab.runbook], 'replace')).toMatchObject({ nodesVoting: 5 })
    await ends(lab, 'recovered', ['recover', lab.runbook], 'recover')
    expect(withKeyFile(lab)).toEqual([])
    expect(lab.signedTwice()).toEqual([])
  }))

test('on an EVM chain the proof leaves the execution clients alone', () =>
  withLab(
    3,
    async (lab) => {
      await intoKms(lab)
      const gate = await lab.evha('migrate', lab.runbook)
      expect(`${gate.stdout}${gate.stderr}`.replace(/\s+/g, ' ')).toContain('every host has signed with it')
      const report = await ends(lab, 'migrated', ['resume'], 'cutover', 'commit', 'finish')
      expect(report.clients?.map(({ why }) => why)).toEqual([null, null, null])
    },
    '--evm',
  ))

// The real node would ask Google's metadata server.
test.skipIf(process.env['EVHA_NODE_BIN'])('a new chain with a key of GCP', () =>
  withLab(
    3,
    async (lab) => {
      const credentialsFile = join(lab.stateDir, 'kms.json')
      writeFileSync(credentialsFile, JSON.stringify({ seed: '07'.repeat(32) }))
      const kms = JSON.stringify({ provider: 'gcp', key: 'projects/p/cryptoKeyVersions/1', credentialsFile })
      const runbook = readFileSync(lab.runbook, 'utf8').replace(/^ *passphraseFile:.*\n/gm, '')
      writeFileSync(lab.runbook, runbook.replace(/^newChain:.*$/m, `newChain:\n  kms: ${kms}`))
      expect(await ends(lab, 'bootstrapped', ['bootstrap', lab.runbook], 'bootstrap')).toMatchObject({
        nodesVoting: 3,
      })
      await ends(lab, 'restarted', ['restart', lab.runbook], 'restart')
      await ends(lab, 'drilled', ['drill', lab.runbook, '--by', 'stop'], 'drill')
      expect(withKeyFile(lab)).toEqual([])
    },
    '--bare',
  ),
)

test("an alias of the key ends the node's start; with the ARN that explain-log asks for, it makes blocks", () =>
  withLab(3, async (lab) => {
    await intoKms(lab)
    const restartWith = (sed: string) =>
      lab.on('node-1', `sed -i '${sed}' ${lab.stateDir}/kms.env; systemctl restart ev-node.service`)
    const log = async () => (await lab.on('node-1', 'journalctl -u ev-node.service -n 400')).stdout
    await restartWith('$a KEY=alias/sequencer')
    await expect.poll(log).toContain('unexpected key ID')
    advises('write the full ARN of the key', await log())
    await restartWith('$d')
    expect(await nextBlock(lab, 60_000)).not.toBeNull()
  }))
