// @module-tag safety
import { appendFileSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { signedHeaders } from '../lab/witness.ts'
import { asPlanned } from './as-planned.ts'
import { lastSigned } from './chain.ts'
import { confirm, type Lab, migrate, withLab } from './lab.ts'

test('gate by gate: nothing continues without an approval, and a command that comes too early or too late is refused; a rollback before finish continues alone from the highest block, and the chain migrates again', () =>
  withLab(3, async (lab) => {
    const unit = `${lab.root}/node-1/etc/systemd/system/ev-node.service`
    const before = readFileSync(unit, 'utf8')
    await goesOnWhenApproved(lab, await waitsForCutover(lab))
    await isTooLateToAbort(lab)
    await rollsBack(lab)
    expect(readFileSync(unit, 'utf8')).toBe(before)
    expect(existsSync(`${lab.root}/node-1/var/lib/ev-node/raft`)).toBe(false)
    expect(readdirSync(`${lab.root}/node-1/var/lib/evha/old`).some((name) => name.startsWith('raft'))).toBe(
      true,
    )
    await migratesAgain(lab)
  }))

/** The peers still have everything from the first migration, its digests too. */
async function migratesAgain(lab: Lab): Promise<void> {
  const checked = await lab.evha('check', lab.runbook)
  expect(checked.code, checked.stdout).toBe(0)
  expect(checked.stdout).toMatch(/node-2\n +notes +an earlier migration left its copy of the data/)
  expect(checked.stdout).not.toContain('exists already')
  const runs = `${lab.root}/node-2/var/lib/evha/runs`
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')
  const noted = `w1:1.0:1\tfull:${'0'.repeat(64)}\t${boot}`
  appendFileSync(`${runs}/${readdirSync(runs)[0]}/marks`, noted)
  const again = await migrate(lab, 'cutover', 'commit', 'finish')
  expect(again.report, again.stderr).toMatchObject({ outcome: 'migrated', nodesVoting: 3 })
  expect(readFileSync(`${runs}/${again.report.run}/marks`, 'utf8')).toContain(noted)
  expect(lab.signedTwice()).toEqual([])
}

/**
 * Without an approval the chain keeps running. There is nothing to roll back, and evha names abort. Returns the printed
 * command.
 */
async function waitsForCutover(lab: Lab): Promise<string[]> {
  const waiting = await migrate(lab)
  expect(waiting.code).toBe(4)
  expect(waiting.report).toMatchObject({ outcome: 'waiting', state: 'gate.cutover', lastOldHeight: null })
  expect(waiting.stderr).toContain(waiting.report.next ?? 'no command')
  expect((await lab.on('node-1', 'systemctl is-active ev-node.service')).stdout).toBe('active\n')
  for (const flags of [confirm(lab, 'rollback'), ['--dry-run']]) {
    const refused = await lab.evha('rollback', ...flags)
    expect(refused.code).toBe(2)
    expect(refused.stderr).toContain('evha abort')
  }
  return (waiting.report.next ?? '').split(' ').slice(1)
}

/** The printed command approves nothing. With cutover and commit approved too, the run waits for finish. */
async function goesOnWhenApproved(lab: Lab, printed: readonly string[]): Promise<void> {
  const words = printed.filter((word, i) => word !== '--state-dir' && printed[i - 1] !== '--state-dir')
  const gone = await lab.evha(...words, '--json', ...confirm(lab, 'cutover', 'commit'))
  expect(gone.code, gone.stderr).toBe(4)
  expect(JSON.parse(gone.stdout)).toMatchObject({
    outcome: 'migrated',
    state: 'gate.finish',
    nodesVoting: 3,
  })
  expect(lab.signedTwice()).toEqual([])
}

async function isTooLateToAbort(lab: Lab): Promise<void> {
  const late = await lab.evha('abort', '--json')
  expect(late.code).toBe(2)
  expect(late.stderr).toContain('point of no return')
  expect(JSON.parse(late.stdout)).toMatchObject({ outcome: 'migrated', state: 'gate.finish' })
}

async function rollsBack(lab: Lab): Promise<void> {
  const dry = await lab.evha('rollback', '--dry-run')
  expect(dry.stdout, dry.stderr).toMatch(/^Plan: rollback of .*gate\.rollback.*rollback\.block/s)
  expect(JSON.parse((await lab.evha('status', '--json')).stdout)).toMatchObject({ state: 'gate.finish' })
  const asked = await lab.evha('rollback', '--json')
  expect(asked.code, asked.stderr).toBe(4)
  expect((JSON.parse(asked.stdout) as Report).state).toBe('gate.rollback')
  expect((await lab.on('node-2', 'systemctl is-active ev-node.service')).code).toBe(0)

  const highest = Math.max(...signedHeaders(lab.root).map((one) => one.height))
  const back = await asPlanned(lab, 'rollback', ...confirm(lab, 'rollback'))
  expect(JSON.parse(back.stdout)).toMatchObject({ outcome: 'rolledBack', state: 'rolledBack' })
  for (const peer of ['node-2', 'node-3']) {
    const shown = await lab.on(peer, 'systemctl show ev-node.service --property=ActiveState,UnitFileState')
    expect(shown.stdout, peer).toMatch(/^ActiveState=(inactive|failed)\nUnitFileState=disabled\n$/)
    expect((await lab.on(peer, 'systemctl start ev-node.service')).code, peer).toBe(1)
  }
  await expect.poll(() => lastSigned(lab), { timeout: 30_000 }).toBeGreaterThan(highest)
  const again = await lab.evha('rollback')
  expect(again).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('the single sequencer has the chain already'),
  })
  expect(lab.signedTwice()).toEqual([])
}
