// @module-tag safety
// @module-tag shard-7
// Today's evha continues a run that the released evha left at a gate: to its end, and back.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { goesOnAlone } from './chain.ts'
import { confirm, does, type Lab, withLab } from './lab.ts'
import { giveSystemdRun, hasReleased, type Released, releasedEvha, releases } from './released-evha.ts'

describe.skipIf(!hasReleased(releases.first))('a run that the released evha left at', () => {
  let released: Released
  beforeAll(async () => {
    released = await releasedEvha(releases.first)
  })
  afterAll(() => released.remove())

  /** It exits with 4 at the first gate without approval. */
  async function leftAt(
    state: string,
    lab: Lab,
    ...approved: Parameters<typeof confirm>[1][]
  ): Promise<void> {
    giveSystemdRun(lab)
    const left = await released.run(
      'migrate',
      lab.runbook,
      '--json',
      '--state-dir',
      lab.stateDir,
      ...confirm(lab, ...approved),
    )
    expect(left.code, left.stderr).toBe(4)
    expect((JSON.parse(left.stdout) as Report).state).toBe(state)
  }

  test('the cutover gate goes to the cluster', () =>
    withLab(3, async (lab) => {
      await leftAt('gate.cutover', lab)
      const gone = await lab.evha('resume', '--json', ...confirm(lab, 'cutover', 'commit', 'finish'))
      expect(gone.code, gone.stderr).toBe(0)
      expect(JSON.parse(gone.stdout)).toMatchObject({ state: 'done', nodesVoting: 3, forks: [] })
      expect(lab.signedTwice()).toEqual([])
    }))

  test('the finish gate is finished', () =>
    withLab(3, async (lab) => {
      await leftAt('gate.finish', lab, 'cutover', 'commit')
      const finished = await lab.evha('resume', '--json', ...confirm(lab, 'finish'))
      expect(finished.code, finished.stderr).toBe(0)
      expect(JSON.parse(finished.stdout)).toMatchObject({ state: 'done', nodesVoting: 3, forks: [] })
    }))

  test('its end gets the fence of a member by check --fix', () =>
    withLab(3, async (lab) => {
      await leftAt('gate.finish', lab, 'cutover', 'commit')
      const finished = await released.run('resume', '--state-dir', lab.stateDir, ...confirm(lab, 'finish'))
      expect(finished.code, finished.stderr).toBe(0)
      const fixed = await lab.evha('check', lab.runbook, '--fix', '--yes')
      expect(fixed.code, fixed.stdout + fixed.stderr).toBe(0)
      await does(lab, 'node-1', "sed -i 's/enable: true/enable: false/' var/lib/ev-node/config/evnode.yaml")
      expect((await lab.on('node-1', 'systemctl restart ev-node.service')).code).toBe(1)
      expect(lab.signedTwice()).toEqual([])
    }))

  test('the finish gate is rolled back', () =>
    withLab(3, async (lab) => {
      await leftAt('gate.finish', lab, 'cutover', 'commit')
      await goesOnAlone(lab, await lab.evha('rollback', '--json', ...confirm(lab, 'rollback')))
    }))
})
