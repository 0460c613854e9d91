// @module-tag safety
// Users send through the lab's proxy while evha works. test/hosts/users.test.ts does the same with the real HAProxy.

import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { stuck } from '../../src/step/run-command.ts'
import { freshOf } from '../../src/steps/migrate/cutover/fresh.ts'
import { stopSource } from '../../src/steps/migrate/cutover/stop-source.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { andThen, confirm, driveWith, type Lab, migrate, withLab, withProxy } from './lab.ts'
import { unnoticed, usersThrough, withUsersLab } from './users.ts'

async function typed(lab: Lab, code: number, ...words: string[]): Promise<Report> {
  const ended = await lab.evha(...words, '--json')
  expect(ended.code, ended.stderr).toBe(code)
  return JSON.parse(ended.stdout) as Report
}

test('no transaction is refused, lost or executed twice in a migration and a rollback', () =>
  withUsersLab(3, (lab) =>
    unnoticed(lab, async () => {
      const { code, report, stderr } = await migrate(lab, 'cutover', 'commit')
      expect(code, stderr).toBe(4)
      expect(report.users).toMatchObject({ refused: 0 })
      expect(report.users?.held).toBeGreaterThan(0)
      expect(report.users?.longestWaitMs).toBeGreaterThan((report.gapMs ?? 0) / 10)
      const back = await typed(lab, 5, 'rollback', ...confirm(lab, 'rollback'))
      expect(back.users?.held).toBeGreaterThan(report.users?.held ?? 0)
      expect(back.notes).toEqual([expect.stringContaining(`users send to ${new URL(lab.txUrl ?? '').host}`)])
    }),
  ))

test('nor in a return, a restart of every member and a replacement', { tags: 'shard-3' }, () =>
  withUsersLab(5, async (lab) => {
    const three = withSomeNodes(lab.runbook, 'node-1', 'node-2', 'node-3')
    await unnoticed(lab, async () => {
      const verify = () => Promise.reject(stuck('the commit gate cannot be shown'))
      expect((await driveWith({ ...lab, runbook: three }, { weighCommit: { verify } })).outcome).toBe(
        'returned',
      )
      expect((await typed(lab, 0, 'report')).users?.held).toBeGreaterThan(0)
      await typed(lab, 0, 'resume', ...confirm(lab, 'cutover', 'commit', 'finish'))
      const restarted = await typed(lab, 0, 'restart', three, ...confirm(lab, 'restart'))
      expect(restarted.users?.held).toBeGreaterThan(0)
      const replaced = await typed(lab, 0, 'replace', lab.runbook, ...confirm(lab, 'replace'))
      expect(replaced.users?.held).toBeGreaterThan(0)
    })
    const checked = await lab.evha('check', lab.runbook, '--json')
    expect(
      (JSON.parse(checked.stdout) as CheckReport).findings.filter(({ host }) => host === 'proxy'),
    ).toEqual([])
    const drilled = await typed(
      lab,
      0,
      'drill',
      lab.runbook,
      '--rounds',
      '1',
      '--by',
      'kill',
      ...confirm(lab, 'drill'),
    )
    expect(drilled.users).toEqual({ held: 0, longestWaitMs: 0, refused: 0 })
    expect(drilled.notes?.join()).toContain('loses the transactions that it accepted in its last')
  }),
)

test('without the hold, the same migration loses transactions', { tags: 'shard-3' }, () =>
  withUsersLab(3, async (lab) => {
    const apply: typeof stopSource.apply = ({ runbook, ...context }) =>
      stopSource.apply({
        ...context,
        runbook: { ...runbook, traffic: { ...runbook.traffic, route: null } },
      })
    const { refused, lost } = await usersThrough(lab, () => driveWith(lab, { stopSource: { apply } }))
    expect(refused + lost).toBeGreaterThan(0)
  }),
)

test('a queue that the seal has left sends the first attempt back', { tags: 'shard-2' }, () =>
  withUsersLab(3, (lab) =>
    unnoticed(lab, async () => {
      const apply = andThen(stopSource.apply, (context) => {
        freshOf(context).queued = { attempt: context.attempt, count: Promise.resolve(7) }
        return Promise.resolve()
      })
      const first = await driveWith(lab, { stopSource: { apply } })
      expect(first.outcome).toBe('returned')
      expect(first.failure?.message).toContain('7 transactions were still in its queue')
      await typed(lab, 0, 'resume', ...confirm(lab, 'cutover', 'commit', 'finish'))
    }),
  ),
)

test('`check` finds a proxy that is down or has another configuration, and `--fix` mends it', () =>
  withLab(
    3,
    async (lab) => {
      const onProxy = async (...more: string[]) => {
        const { stdout } = await lab.evha('check', lab.runbook, '--json', ...more)
        return (JSON.parse(stdout) as CheckReport).findings
          .filter(({ host }) => host === 'proxy')
          .map(({ what }) => what)
      }
      expect(await onProxy()).toEqual([])
      const config = `${lab.proxy?.dir}/var/lib/evha-proxy/${lab.chain}.cfg`
      writeFileSync(config, readFileSync(config, 'utf8').replace('retries', '# retries'))
      expect(await onProxy()).toEqual([`the proxy differs from the runbook in ${config}`])
      expect(await onProxy('--fix', '--yes')).toEqual([])
      await lab.on('../proxy', `systemctl stop evha-proxy-${lab.chain}.service`)
      expect(await onProxy()).toEqual(['the proxy is inactive'])
      expect(await onProxy('--fix', '--yes')).toEqual([])
      await unnoticed(lab, () => lab.evha('plan', lab.runbook))
    },
    withProxy,
  ))
