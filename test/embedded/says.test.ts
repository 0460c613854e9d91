// @module-tag shard-5
// What evha says about the producer matches the hosts, for a stopped chain, a returned one and a cluster.
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { CheckReport } from '../../src/run/api.ts'
import { killedAt, nextBlockOf, setWindow } from './chain.ts'
import { confirm, type Lab, migrate, withLab } from './lab.ts'

test('an abort of a refused run says who produces: nobody, when the sequencer is down', () =>
  withLab(3, async (lab) => {
    await lab.on('node-1', 'systemctl stop ev-node.service')
    expect((await migrate(lab)).code).toBe(3)
    const aborted = await lab.evha('abort')
    expect(aborted.code, aborted.stderr).toBe(5)
    expect(aborted.stdout).toMatch(/was aborted\.\nSeen .* UTC: nobody produces\.\n/)
    expect(`${aborted.stdout}${aborted.stderr}`).not.toMatch(/produces as the single sequencer/)
  }))

const findingsOf = async (lab: Lab, runbook: string) => {
  const checked = await lab.evha('check', runbook, '--json')
  expect(checked.code, checked.stderr).toBe(3)
  return JSON.parse(checked.stdout) as CheckReport
}

test('a wrong source gives one finding, with the node that signs and the line to write; after that nothing blocks', () =>
  withLab(3, async (lab) => {
    const right = readFileSync(lab.runbook, 'utf8')
    const runbook = `${lab.stateDir}/wrong.yaml`
    writeFileSync(runbook, right.replace(/^source: node-1$/m, 'source: node-2'))
    const { findings, isCluster } = await findingsOf(lab, runbook)
    expect(isCluster).toBe(false)
    expect(findings).toEqual([
      expect.objectContaining({
        host: 'node-2',
        what: 'it is not the sequencer of this chain: node-1 is',
        cure: `write \`source: node-1\` into ${runbook}`,
      }),
    ])
    writeFileSync(runbook, right)
    expect((await lab.evha('check', runbook)).code).toBe(0)
  }))

test('killed in the window: explain first sees no producer, then node-1 again; the commands that it prints work', () =>
  withLab(3, async (lab) => {
    // Long enough for the first look, also on a busy machine.
    setWindow(lab, { deadManSeconds: 20 })
    expect((await killedAt('step.warmPeers.after', lab, 'migrate', lab.runbook)).code).toBeNull()
    const still = JSON.parse((await lab.evha('explain', '--json')).stdout)
    expect(still).toMatchObject({ state: 'window.warm', producing: { by: 'nobody' } })
    expect(still.runningNow).toMatch(/^nobody produces/)
    expect(await nextBlockOf(lab, 'node-1', 80_000)).not.toBeNull()
    const back = JSON.parse((await lab.evha('explain', '--json')).stdout)
    expect(back).toMatchObject({ state: 'window.warm', producing: { by: 'single', node: 'node-1' } })
    expect(back.runningNow).toMatch(/^node-1 produces as the single sequencer, block \d+ \(seen /)
    expect(back.says).toContain('the hosts have gone back')
    expect(back.choices[0].does).toMatch(/^records that the hosts went back/)
    for (const { command } of back.choices) {
      const words = command.split(' ').slice(1, -2)
      const typed = await lab.evha(...words)
      // It finds out that the hosts went back, and asks at the first gate; the abort then ends the run.
      expect(typed.code, `${command}: ${typed.stderr}`).toBe(words[0] === 'resume' ? 4 : 5)
    }
    const explained = await lab.evha('explain', '--state', 'gate.commit')
    expect(explained.code).toBe(0)
    const again = await migrate(lab, 'cutover', 'commit', 'finish')
    expect(again.report, again.stderr).toMatchObject({ outcome: 'migrated', producing: { by: 'cluster' } })
    expect((await lab.evha('explain')).stdout).toMatch(/running now +the cluster produces, block \d+/)
    expect((await lab.evha('resume', ...confirm(lab))).code).toBe(0)
    // The runbook of a finished migration: its members are not peers to clean up.
    const checked = await lab.evha('check', lab.runbook, '--json')
    expect(checked.code, checked.stdout).toBe(0)
    expect(JSON.parse(checked.stdout)).toMatchObject({ isCluster: true, ok: true })
    expect(lab.signedTwice()).toEqual([])
  }))
