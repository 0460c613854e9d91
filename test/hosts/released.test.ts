// @module-tag safety
// The steps of the changelog, on a cluster that a release has made.
import { describe, expect, onTestFinished } from 'vitest'
import type { CheckReport } from '../../src/run/api.ts'
import { wordsOf } from '../documented.ts'
import { hasReleased, releasedEvha, releases } from '../embedded/released-evha.ts'
import { makesBlocks, oneChain } from './blocks.ts'
import { confirm, hostsOf, migrate, signedTwice, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { usersThrough, withRoute } from './users.ts'

describe.skipIf(!hasReleased(releases.first)).each([
  [releases.first, 'shard-4'],
  [releases.second, 'shard-11'],
  [releases.third, 'shard-13'],
])('a cluster of %s', (commit, tags) => {
  hostsTest('is fixed by the printed commands, and then survives a power cut of all members', { tags }, () =>
    withHosts(
      3,
      async (hosts) => {
        const { main, remove } = await releasedEvha(commit)
        onTestFinished(remove)
        const old = hostsOf(3, hosts.stateDir, { main })
        const hasRoute = commit === releases.third
        if (hasRoute) await withRoute(old)
        const made = await migrate(old, 'cutover', 'commit', 'finish')
        expect(made.code, made.stderr).toBe(0)
        const types = async (...words: string[]) => {
          const { code, stdout, stderr } = await hosts.start(...words).ended
          expect(code, stdout + stderr).toBe(0)
          return stdout
        }
        const cures = async () => {
          const { findings } = JSON.parse(
            (await hosts.evha('check', hosts.runbook, '--json')).stdout,
          ) as CheckReport
          return findings.flatMap(({ cure }) => cure.match(/evha (restart|check \S+ --fix)[^;`,]*/g) ?? [])
        }
        expect(JSON.parse(await types('report', '--json'))).toMatchObject({ run: made.report.run, ok: true })
        expect((await cures()).join()).toContain('--fix')

        const update = async () => {
          await types('check', hosts.runbook, '--fix', '--yes')
          const restart =
            (await cures()).find((cure) => cure.includes('--config')) ?? expect.fail('no restart')
          await types(...wordsOf(restart), ...confirm(hosts, 'restart'))
        }
        if (hasRoute)
          expect(await usersThrough(hosts, 5, update)).toMatchObject({ refused: 0, lost: 0, twice: 0 })
        else await update()
        expect(await cures()).toEqual([])

        await hosts.fault('kill', ...hosts.names)
        await hosts.fault('boot', ...hosts.names)
        for (const host of hosts.names) await makesBlocks(hosts, host)
        await oneChain(hosts, hosts.names)
        expect(signedTwice(hosts)).toEqual([])
      },
      { intake: '127.0.0.1:9090', evhaMs: 300_000 },
    ),
  )
})
