// @module-tag safety
// Today's evha finishes a run of each procedure that a release left at its gate. The runs of one test follow
// each other on one lab, so the released evha also works on hosts that today's has changed, and the other way round.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { nextBlock } from './chain.ts'
import { confirm, does, type Lab, withLab } from './lab.ts'
import { hasReleased, type Released, releasedEvha, releases } from './released-evha.ts'

describe.skipIf(!hasReleased(releases.third)).each([releases.second, releases.third])(
  'a run that %s left at a gate is finished',
  (commit) => {
    let released: Released
    beforeAll(async () => {
      released = await releasedEvha(commit)
    })
    afterAll(() => released.remove())

    /** The released evha gets no approval for these gates, and today's gets them. Returns today's report. */
    async function finished(lab: Lab, gates: readonly string[], ...command: string[]): Promise<Report> {
      const left = await released.run(...command, '--json', '--state-dir', lab.stateDir)
      expect(left.code, left.stderr).toBe(4)
      const { run, state } = JSON.parse(left.stdout) as Report
      expect(state).toBe(`gate.${gates[0]}`)
      const resumed = await lab.evha('resume', '--json', ...confirm(lab, ...gates))
      expect(resumed.code, resumed.stderr).toBe(0)
      const report = JSON.parse(resumed.stdout) as Report
      expect(report).toMatchObject({ run, procedure: command[0], ok: true, forks: [] })
      expect(await nextBlock(lab, 30_000)).not.toBeNull()
      expect(lab.signedTwice()).toEqual([])
      return report
    }

    test('migrate, restart, drill, repair, and recover where the release has it', { tags: 'shard-5' }, () =>
      withLab(3, async (lab) => {
        const migrated = await finished(lab, ['cutover', 'commit', 'finish'], 'migrate', lab.runbook)
        expect(migrated).toMatchObject({ outcome: 'migrated', nodesVoting: 3 })
        expect(await finished(lab, ['restart'], 'restart', lab.runbook)).toMatchObject({
          outcome: 'restarted',
        })
        expect(await finished(lab, ['drill'], 'drill', lab.runbook, '--rounds', '1')).toMatchObject({
          outcome: 'drilled',
        })
        const lost = await lab.on('node-3', 'systemctl stop ev-node.service; rm -rf var/lib/ev-node/raft')
        expect(lost.code, lost.stderr).toBe(0)
        const repaired = await finished(lab, ['repair'], 'repair', lab.runbook, 'node-3')
        expect(repaired).toMatchObject({ outcome: 'repaired', nodesVoting: 3 })
        if (commit === releases.second) return
        for (const name of ['node-2', 'node-3']) await does(lab, name, 'systemctl stop ev-node.service')
        expect(await finished(lab, ['recover'], 'recover', lab.runbook)).toMatchObject({
          outcome: 'recovered',
        })
      }),
    )

    test('a plan that it saved is followed', { tags: 'shard-10' }, () =>
      withLab(3, async (lab) => {
        const plan = `${lab.stateDir}/plan.json`
        expect((await released.run('plan', lab.runbook, '--out', plan)).code).toBe(0)
        const waiting = await lab.evha('migrate', plan)
        expect(waiting.code, waiting.stderr).toBe(4)
      }),
    )

    test('bootstrap', () =>
      withLab(
        3,
        async (lab) => {
          expect(await finished(lab, ['bootstrap'], 'bootstrap', lab.runbook)).toMatchObject({
            nodesVoting: 3,
          })
        },
        '--bare',
      ))

    test('migrate from its last gate, and replace', { tags: 'shard-2' }, () =>
      withLab(5, async (lab) => {
        const three = withSomeNodes(lab.runbook, 'node-1', 'node-2', 'node-3')
        await finished(lab, ['finish'], 'migrate', three, ...confirm(lab, 'cutover', 'commit'))
        expect(await finished(lab, ['replace'], 'replace', lab.runbook)).toMatchObject({
          outcome: 'replaced',
          nodesVoting: 5,
        })
      }),
    )
  },
)
