// @module-tag safety
// The application's state does not fit the store, as after a power cut. With EVHA_NODE_BIN the real node runs.
import { expect, test } from 'vitest'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { confirm, does, type Lab, migrate, withLab } from './lab.ts'

const home = 'var/lib/ev-node'
const losesState = `systemctl stop ev-node.service; rm -r ${home}/data/executor`

/** The state root of the test application is its whole state. */
async function stateOn(lab: Lab, node: string) {
  const { rpc } = loadRunbook(lab.runbook).nodes.find(({ name }) => name === node) ?? expect.fail()
  const answer = await fetch(`http://${rpc.host}:${rpc.port}/evnode.v1.StoreService/GetState`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{}',
  })
  const { state } = (await answer.json()) as { state: { lastBlockHeight: string; appHash?: string } }
  return { height: Number(state.lastBlockHeight), root: state.appHash ?? '' }
}

test(
  'repair replaces a broken state, and recover computes it again when no member has a good one',
  { tags: 'shard-4' },
  () =>
    withLab(3, async (lab) => {
      const empty = (await stateOn(lab, 'node-1')).root
      await fetch(lab.txUrl ?? '', { method: 'POST', body: 'kept=yes' })
      await expect.poll(async () => (await stateOn(lab, 'node-1')).root).not.toBe(empty)
      const { root } = await stateOn(lab, 'node-1')
      const { code, stderr } = await migrate(lab, 'cutover', 'commit', 'finish')
      expect(code, stderr).toBe(0)

      await does(lab, 'node-3', `${losesState}; systemctl start ev-node.service`)
      const told = async () => {
        const { findings } = JSON.parse(
          (await lab.evha('check', lab.runbook, '--json')).stdout,
        ) as CheckReport
        return findings.find(({ what }) => what.includes('does not fit its state'))
      }
      await expect.poll(told).toMatchObject({
        host: 'node-3',
        cure: `evha repair ${lab.runbook} node-3 --state-dir ${lab.stateDir}`,
      })
      const repaired = await lab.evha('repair', lab.runbook, 'node-3', ...confirm(lab, 'repair'))
      expect(repaired.code, repaired.stderr).toBe(0)
      expect(await told()).toBeUndefined()

      // No member has run on its wrong state, so no log tells of it.
      await Promise.all(lab.hosts.map(({ name }) => does(lab, name, losesState)))
      const recovered = await lab.evha('recover', lab.runbook, '--json', ...confirm(lab, 'recover'))
      expect(recovered.code, recovered.stderr).toBe(0)
      const { node } = (JSON.parse(recovered.stdout) as Report).producing ?? expect.fail()
      expect((await stateOn(lab, node ?? '')).root).toBe(root)
      await does(
        lab,
        node ?? '',
        `test -e ${home}/evha-old/store-*/testapp/MANIFEST && test ! -e ${home}/warm-up`,
      )
      expect(lab.signedTwice()).toEqual([])
    }),
)
