import { expect, test } from 'vitest'
import { stuck } from '../../src/step/run-command.ts'
import { driveWith, filesOf, type Lab, migrate, pause, resumeWith, withLab } from './lab.ts'

test(
  'abort at the cutover gate removes keys, units and its own directory; the chain never stopped',
  { tags: 'shard-2' },
  () =>
    withLab(3, async (lab) => {
      const before = filesOf(lab)
      expect((await migrate(lab)).code).toBe(4)
      const aborted = await lab.evha('abort', '--json')
      expect(aborted.code, aborted.stderr).toBe(5)
      expect(JSON.parse(aborted.stdout)).toMatchObject({ outcome: 'aborted', state: 'aborted' })

      const after = filesOf(lab)
      const added = [...after.keys()].filter((path) => !before.has(path))
      expect(added).toEqual([
        'node-2/var/lib/ev-node/config/genesis.json',
        'node-2/var/lib/ev-node/config/node_key.json',
        'node-3/var/lib/ev-node/config/genesis.json',
        'node-3/var/lib/ev-node/config/node_key.json',
      ])
      expect([...before.keys()].filter((path) => after.get(path) !== before.get(path))).toEqual([])
      const shown = await lab.on(
        'node-1',
        'systemctl show ev-node.service --property=ActiveState,NRestarts,DropInPaths,NeedDaemonReload',
      )
      expect(shown.stdout).toBe('ActiveState=active\nNRestarts=0\nDropInPaths=\nNeedDaemonReload=no\n')
      expect(await advances(lab)).toBe(true)

      const again = await migrate(lab, 'cutover', 'commit', 'finish')
      expect(again.report.outcome, again.stderr).toBe('migrated')
      expect(lab.signedTwice()).toEqual([])
    }),
)

test('a failure in the window restores the old sequencer without a command; the next attempt migrates', () =>
  withLab(3, async (lab) => {
    const failsOnce = { warmPeers: { apply: () => Promise.reject(stuck('node-2: taken away by the test')) } }
    const end = await driveWith(lab, failsOnce)
    expect(end).toMatchObject({ outcome: 'returned', exitCode: 5 })
    expect(end.failure?.message).toBe('node-2: taken away by the test')
    expect(await advances(lab)).toBe(true)
    for (const peer of ['node-2', 'node-3'])
      expect((await lab.on(peer, 'systemctl is-active ev-node.service')).code).toBe(3)

    const resumed = await lab.evha(
      'resume',
      '--json',
      '--confirm',
      `cutover=${lab.chain}`,
      '--confirm',
      `commit=${lab.chain}`,
    )
    expect(JSON.parse(resumed.stdout), resumed.stderr).toMatchObject({
      outcome: 'migrated',
      attempt: 2,
      nodesVoting: 3,
    })
    expect(lab.signedTwice()).toEqual([])
  }))

test('without a terminal the chain does not stop before somebody can answer at the commit gate; a declined commit returns to the old sequencer', () =>
  withLab(3, async (lab) => {
    const waiting = await migrate(lab, 'cutover')
    expect(waiting.code, waiting.stderr).toBe(4)
    expect(waiting.report).toMatchObject({ outcome: 'waiting', state: 'gate.cutover', standstills: [] })
    expect(waiting.stderr).toContain('--confirm cutover does not count here')

    const declined = await resumeWith(lab, {}, ['cutover'])
    expect(declined).toMatchObject({ outcome: 'returned', exitCode: 5 })
    expect(await advances(lab)).toBe(true)

    // The outage of that attempt is reported once, also after an abort.
    const aborted = await lab.evha('abort', '--json')
    expect(aborted.code, aborted.stderr).toBe(5)
    expect(JSON.parse(aborted.stdout)).toMatchObject({
      outcome: 'aborted',
      standstills: [{ attempt: 1, endedBy: 'return', lastHeight: expect.any(Number) }],
    })
    expect(lab.signedTwice()).toEqual([])
  }))

async function advances(lab: Lab): Promise<boolean> {
  const height = async () =>
    Number((await lab.on('node-1', 'tail -n 1 var/log/signed.log')).stdout.match(/"height":(\d+)/)?.[1] ?? 0)
  const before = await height()
  for (let tries = 0; tries < 300; tries++) {
    await pause(100)
    if ((await height()) > before) return true
  }
  return false
}
