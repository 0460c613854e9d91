// @module-tag safety
// The recipes of the manual, typed as they are written, on runbooks for production.
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { recipe, wordsOf } from '../documented.ts'
import { writes } from '../fixes.ts'
import { lastKept } from '../lab/witness.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { killedAt } from './chain.ts'
import { includes } from './da.ts'
import { confirm, does, evha, type Lab, withLab } from './lab.ts'
import { comesBack, loses } from './lost.ts'

const typist =
  (lab: Lab, runbook = lab.runbook) =>
  async (line: string, exitCode: number, ...gates: string[]): Promise<string> => {
    const words = recipe(line, {
      ...Object.fromEntries(['RUNBOOK', 'runbook.yaml', 'my-chain.yaml'].map((name) => [name, runbook])),
      ...Object.fromEntries(
        ['plan.json', './new-build', 'node.log'].map((name) => [name, join(lab.stateDir, name)]),
      ),
      ...Object.fromEntries(
        ['cutover', 'commit', 'recover'].map((gate) => [`${gate}=CHAIN_ID`, `${gate}=${lab.chain}`]),
      ),
    })
    const { code, stdout, stderr } = await lab.evha(...words, ...confirm(lab, ...gates))
    expect(code, `${line}\n${stdout}${stderr}`).toBe(exitCode)
    return stdout
  }

test('from a plan to a cluster that is upgraded, drilled and repaired', { tags: 'shard-9' }, () =>
  withLab(3, async (lab) => {
    const types = typist(lab)
    await writes({ staging: false })(lab, '')
    await types('evha migrate RUNBOOK --waive-rehearsal NAME', 4)
    expect((await lab.evha('abort')).code).toBe(5)
    await types('evha plan RUNBOOK --out plan.json', 0)
    await types('evha migrate plan.json --waive-rehearsal NAME', 4)
    const made = await types('evha resume --json --confirm cutover=CHAIN_ID --confirm commit=CHAIN_ID', 4)
    expect(JSON.parse(made)).toMatchObject({ outcome: 'migrated', ok: true, state: 'gate.finish' })
    expect((await lab.evha('resume', ...confirm(lab, 'finish'))).code).toBe(0)
    expect(await types('evha check RUNBOOK', 0)).toContain('on DA')
    expect(await types('evha explain', 0)).toContain('the cluster produces')

    const [build, installed] = [join(lab.stateDir, 'new-build'), join(lab.root, 'node-3/bin/testapp')]
    copyFileSync(installed, build)
    appendFileSync(build, '\n# the new build\n')
    await types('evha restart runbook.yaml --binary ./new-build', 0, 'restart')
    expect(readFileSync(installed).includes('# the new build')).toBe(true)
    await types('evha restart runbook.yaml --config raft.election_timeout=3s', 0, 'restart')
    await types('evha drill runbook.yaml --by kill', 0, 'drill')
    await does(lab, 'node-3', 'systemctl stop ev-node.service; rm -rf var/lib/ev-node/*')
    await types('evha repair runbook.yaml node-3', 0, 'repair')
    const watched = await evha(
      recipe('evha check RUNBOOK --watch', { RUNBOOK: lab.runbook }),
      (kill, stdout) => stdout.once('data', () => kill('SIGINT')),
    )
    expect(watched.stdout).toContain('3 of 3')
    writeFileSync(
      join(lab.stateDir, 'node.log'),
      (await lab.on('node-3', 'journalctl -u ev-node.service')).stdout,
    )
    expect(await types('evha explain-log node.log', 0)).toContain('it works')
    await types('evha recover runbook.yaml', 0, 'recover')
    expect(lab.signedTwice()).toEqual([])
  }),
)

test('a new chain grows, although the replacement is aborted without a majority', { tags: 'shard-12' }, () =>
  withLab(
    5,
    async (lab) => {
      await writes({ staging: false, 'copy.passphrase': true })(lab, '')
      const onThree = typist(lab, withSomeNodes(lab.runbook, 'node-1', 'node-2', 'node-3'))
      await onThree('evha check my-chain.yaml', 0)
      await onThree('evha bootstrap my-chain.yaml', 0, 'bootstrap')
      const types = typist(lab)
      await types('evha replace runbook.yaml', 4)
      await killedAt('step.joinRest.before', lab, 'resume', ...confirm(lab, 'replace'))

      const lost = ['node-1', 'node-2', 'node-3']
      await Promise.all(lost.map((host) => loses(lab, host)))
      const ended = await lab.evha('abort', '--json')
      expect(ended.code, ended.stderr).toBe(6)
      expect(ended.stderr).toContain('not cleaned: node-1 (no answer)')
      const { next, ...report } = JSON.parse(ended.stdout) as Report
      expect(report).toMatchObject({ outcome: 'suspended', putAway: expect.anything() })
      await Promise.all(lost.map((host) => comesBack(lab, host)))
      const cleaned = await evha([...wordsOf(next ?? ''), '--json'])
      expect(JSON.parse(cleaned.stdout), cleaned.stderr).toMatchObject({
        outcome: 'replaced',
        nodesVoting: 5,
      })
      await includes(lab)

      for (const host of lost) await loses(lab, host)
      const kept = Math.max(lastKept(lab.root, 'node-4'), lastKept(lab.root, 'node-5'))
      const recovers =
        'evha recover runbook.yaml --lost node-1,node-2,node-3 --confirm recover=CHAIN_ID --json'
      expect(JSON.parse(await types(recovers, 0, 'unseen'))).toMatchObject({ outcome: 'recovered' })
      // A lost leader may have a block that only it knows, and that height is signed again (docs/recover.md).
      expect(lab.signedTwice().filter((height) => height <= kept)).toEqual([])
    },
    '--bare',
  ),
)
