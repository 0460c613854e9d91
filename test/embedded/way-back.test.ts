// @module-tag shard-10
// A rollback that cannot see everything: refused while the cluster produces, and a choice after it is down.
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import { labFiles } from '../../lab/layout.ts'
import type { Report } from '../../src/run/api.ts'
import type { StepContext } from '../../src/step/step.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { goesOnAlone, nextBlock } from './chain.ts'
import { confirm, type Lab, migrate, rollbackWith, withLab } from './lab.ts'

const soonMs = 30_000
const unitOf = (lab: Lab) => `${lab.root}/node-1/etc/systemd/system/ev-node.service`

/** DA stops answering when every node is stopped and evha is about to rank the stores. */
const dyingDa = (lab: Lab) => ({
  rankStores: {
    precheck: async (context: StepContext) => {
      await labControl(lab.stateDir, 'silence-da')
      await steps.rankStores.precheck?.(context)
    },
  },
})

/** The cluster runs, and the run waits at its last gate. */
async function migrated(lab: Lab): Promise<void> {
  const gone = await migrate(lab, 'cutover', 'commit')
  expect(gone.report, gone.stderr).toMatchObject({ state: 'gate.finish', outcome: 'migrated' })
}

/** All nodes are stopped, and evha asks the operator how to continue. */
async function waitsHalfSeen(lab: Lab): Promise<void> {
  const end = await rollbackWith(lab, dyingDa(lab), ['rollback'])
  expect(end, end.failure?.message).toMatchObject({ exitCode: 4, outcome: 'waiting' })
  expect(await nextBlock(lab, 1_000)).toBeNull()
}

test('a DA that dies between gate and ranking: evha asks it again while it is silent, then starts the cluster again', () =>
  withLab(3, async (lab) => {
    await migrated(lab)
    await waitsHalfSeen(lab)
    const asked = await lab.evha('resume', '--json')
    expect(asked.code, asked.stderr).toBe(4)
    expect((JSON.parse(asked.stdout) as Report).state).toBe('gate.unseen')
    expect(asked.stderr).toContain('DA may hold a higher block than the stores')
    expect(asked.stderr).not.toContain(`unseen=${lab.chain}`)

    const forward = await lab.evha('resume', '--json', '--confirm', `forward=${lab.chain}`)
    expect(forward.code, forward.stderr).toBe(4)
    expect(JSON.parse(forward.stdout)).toMatchObject({ state: 'gate.finish', nodesVoting: 3 })
    expect(await nextBlock(lab, soonMs)).not.toBeNull()
    expect(lab.signedTwice()).toEqual([])
  }))

test('a DA that is silent for good: refused while the cluster produces, and left out with its own flag', () =>
  withLab(3, async (lab) => {
    await migrated(lab)
    await labControl(lab.stateDir, 'silence-da')
    const refused = await lab.evha('rollback', '--json', ...confirm(lab, 'rollback'))
    expect(refused.code, refused.stderr).toBe(3)
    expect(refused.stderr).toContain('DA may hold a higher block than the stores')
    expect(await nextBlock(lab, soonMs), 'nothing was stopped').not.toBeNull()

    const without = await lab.evha('rollback', '--json', ...confirm(lab, 'rollback', 'unseen'))
    await goesOnAlone(lab, without)
    const report = await lab.evha('report', '--commands')
    expect(report.stdout).toContain('DA may hold a higher block than the stores')
  }))

test('a DA that demands a token, given as a flag: a rollback reads it, waits when DA dies, and continues when it is back', () =>
  withLab(3, async (lab) => {
    const token = 'a-token-for-da'
    const unit = readFileSync(unitOf(lab), 'utf8')
    writeFileSync(unitOf(lab), unit.replace(' start ', ` start --evnode.da.auth_token=${token} `))
    await lab.on('node-1', 'systemctl daemon-reload; systemctl restart ev-node.service')
    writeFileSync(labFiles(lab.stateDir).daToken, token)
    await migrated(lab)
    await waitsHalfSeen(lab)
    await labControl(lab.stateDir, 'answer-da')
    await goesOnAlone(lab, await lab.evha('resume', '--json'))
  }))
