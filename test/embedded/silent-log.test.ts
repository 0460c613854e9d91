// @module-tag safety
// @module-tag shard-3
// Sequencers whose journal has nothing about their blocks: N and the warm nodes are proved without it.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { hostFiles } from '../../lab/layout.ts'
import { readJournalLines } from '../../lab/systemd/journal-files.ts'
import type { Report } from '../../src/run/api.ts'
import { nextBlockOf, setWindow } from './chain.ts'
import { confirm, does, type Lab, withLab } from './lab.ts'
import { restartedLazily, restartedWith } from './restarted.ts'

/** Migrates up to and including `finish`, with one window. */
async function migrated(lab: Lab): Promise<Report> {
  const ended = await lab.evha(
    'migrate',
    lab.runbook,
    '--json',
    ...confirm(lab, 'cutover', 'commit', 'finish'),
  )
  expect(ended.code, ended.stderr).toBe(0)
  const report = JSON.parse(ended.stdout) as Report
  expect(report).toMatchObject({ outcome: 'migrated', nodesVoting: 3, hashContinuity: true, forks: [] })
  expect(report.steps.filter(({ state }) => state === 'window.stop')).toHaveLength(1)
  expect(lab.signedTwice()).toEqual([])
  return report
}

test('a sequencer that logs to a file is migrated, and its members log there too', () =>
  withLab(3, async (lab) => {
    const log = `${lab.root}/node.log`
    await restartedWith(lab, `StandardOutput=append:${log}\nStandardError=append:${log}`)
    expect(await nextBlockOf(lab, 'node-1', 15_000)).not.toBeNull()
    await migrated(lab)
    expect(readFileSync(log, 'utf8')).toContain('raft node started with existing local state')
    const journal = readJournalLines(hostFiles(`${lab.root}/node-2`).journal, 'ev-node.service')
    expect(journal.filter(({ tag }) => !tag.startsWith('systemd'))).toEqual([])
  }))

test('a sequencer that logs warnings alone is migrated', () =>
  withLab(3, async (lab) => {
    await does(
      lab,
      'node-1',
      `sed -i 's/--evnode.log.format/--evnode.log.level warn &/' etc/systemd/system/ev-node.service
systemctl daemon-reload; systemctl restart ev-node.service`,
    )
    expect(await nextBlockOf(lab, 'node-1', 15_000)).not.toBeNull()
    await migrated(lab)
    expect((await lab.on('node-2', 'journalctl -u ev-node.service')).stdout).not.toContain('"level":"info"')
  }))

test('a lazy chain is migrated right after a restart, with a soak shorter than the time between two blocks', () =>
  withLab(3, async (lab) => {
    setWindow(lab, { soakSeconds: 1 })
    expect(await nextBlockOf(lab, 'node-1', 15_000)).not.toBeNull()
    await restartedLazily(lab, '8s')
    const report = await migrated(lab)
    expect(report.firstClusterHeight).toBe((report.lastOldHeight ?? 0) + 1)
  }))
