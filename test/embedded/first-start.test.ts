// @module-tag shard-12
// The single sequencer exits once after evha has started it, and its unit has systemd's default: no restart.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Ended } from '../output-of.ts'
import { killedAt, nextBlockOf, setWindow } from './chain.ts'
import { confirm, does, type Lab, migrate, withLab } from './lab.ts'

/** The real node says this once when a process has left an empty memtable (node.md: Database files). */
const error = 'while opening memtables error: while opening fid: 1 error: Create a new file'

/** Returns the file whose existence makes the next start fail, late enough for the unit to look started. */
async function withoutRestart(lab: Lab): Promise<string> {
  const flag = `${lab.root}/fails-once`
  const fails = `if [ "$1 $2" = "start --home" ] && rm ${flag} 2>/dev/null; then sleep 3; echo 'Error: ${error}' >&2; exit 1; fi`
  for (const { name } of lab.hosts) {
    const binary = (await lab.on(name, 'command -v testapp')).stdout.trim()
    writeFileSync(
      binary,
      readFileSync(binary, 'utf8').replace('\n', () => `\n${fails}\n`),
    )
  }
  const dropIns = `${lab.root}/node-1/etc/systemd/system/ev-node.service.d`
  await does(
    lab,
    'node-1',
    `mkdir -p ${dropIns} && printf '[Service]\\nRestart=no\\n' > ${dropIns}/own.conf && systemctl daemon-reload`,
  )
  return flag
}

async function producesAgain(lab: Lab, flag: string, ended: Ended): Promise<void> {
  expect(ended.code, ended.stderr).toBe(5)
  expect(existsSync(flag)).toBe(false)
  expect(ended.stderr).toContain(`node-1: the node exited: ${error}; evha starts ev-node.service again`)
  expect(await nextBlockOf(lab, 'node-1', 30_000)).not.toBeNull()
  expect(lab.signedTwice()).toEqual([])
}

test('an abort in the window starts the sequencer again', () =>
  withLab(3, async (lab) => {
    const flag = await withoutRestart(lab)
    // The dead-man switch must not start the sequencer before the abort does.
    setWindow(lab, { deadManSeconds: 60 })
    await killedAt('step.warmPeers.before', lab, 'migrate', lab.runbook)
    writeFileSync(flag, '')
    await producesAgain(lab, flag, await lab.evha('abort'))
  }))

test('a rollback starts the sequencer again', () =>
  withLab(3, async (lab) => {
    const flag = await withoutRestart(lab)
    const { report, stderr } = await migrate(lab, 'cutover', 'commit')
    expect(report, stderr).toMatchObject({ state: 'gate.finish', nodesVoting: 3 })
    writeFileSync(flag, '')
    await producesAgain(lab, flag, await lab.evha('rollback', ...confirm(lab, 'rollback')))
  }))
