// @module-tag safety
// A night with the real Prometheus: the shipped alerts fire and end, and the hooks page.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { recipe, wordsOf } from '../documented.ts'
import { writes } from '../fixes.ts'
import { scratch } from '../journal/scratch.ts'
import { freePort } from '../openssh/openssh.ts'
import { check, daBecomes, sequencerWith } from './da.ts'
import { does, evha, migrate, withLab, withProxy } from './lab.ts'
import { hasPrometheus, monitoring, startPrometheus } from './prometheus.ts'

/** The rules wait for half a minute each, four times in a row. */
const timeout = 600_000
const patient = { timeout: 150_000, interval: 500 }

const { panels } = JSON.parse(readFileSync(join(monitoring, 'evha.dashboard.json'), 'utf8')) as {
  panels: { targets: { expr: string }[] }[]
}

function startWatch(args: readonly string[]) {
  let kill: (signal: NodeJS.Signals) => void = () => undefined
  const ended = evha(
    args,
    (own) => {
      kill = own
    },
    {},
    timeout,
  )
  onTestFinished(() => kill('SIGKILL'))
  return (signal: NodeJS.Signals) => {
    kill(signal)
    return ended
  }
}

test.skipIf(!hasPrometheus)(
  'alerts fire and end for a member, DA, the chain and the watcher',
  { timeout },
  () =>
    withLab(
      3,
      async (lab) => {
        const expiry = JSON.stringify({ ExpiresAt: new Date(Date.now() + 30 * 86_400_000) })
        const token = `e30.${Buffer.from(expiry).toString('base64url')}.c2lnbg`
        await sequencerWith(lab, {
          'node.block_time': '500ms',
          'da.auth_token': token,
          'da.request_timeout': '3s',
        })
        const migrated = await migrate(lab, 'cutover', 'commit', 'finish')
        expect(migrated.code, migrated.stderr).toBe(0)
        const [dir, port] = [scratch(), await freePort()]
        const pages = join(dir, 'pages')
        const page = [
          '/bin/sh',
          '-c',
          'echo $EVHA_HOOK $EVHA_FINDING $EVHA_OLD_LEADER $EVHA_NODE >> "$0"',
          pages,
        ]
        await writes({
          hooks: { leaderChanged: [...page], blockerFound: [...page], blockerGone: [...page] },
        })(lab, '')

        const values = { RUNBOOK: lab.runbook, 9464: String(port) }
        const unit = (await lab.evha(...recipe('evha watch RUNBOOK --metrics 9464 --print-unit', values)))
          .stdout
        const ofUnit = /^ExecStart=\S+ \S+ (.*)/m.exec(unit)?.[1]?.split(' ') ?? []
        let end = startWatch(ofUnit)
        const prometheus = await startPrometheus(dir, port)
        onTestFinished(async () => void (await prometheus.stop()))
        const firing = () =>
          expect.poll(
            async () => (await prometheus.firing()).map(({ labels }) => labels['alertname']),
            patient,
          )
        await expect
          .poll(
            () => prometheus.values('evha_members_spare and evha_last_complete_inspection_timestamp_seconds'),
            patient,
          )
          .toEqual([1])
        const input = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
        execFileSync('promtool', ['check', 'metrics'], { input })
        expect(input).not.toContain(token)
        expect((await evha(ofUnit)).stderr).toContain('EADDRINUSE')
        expect(await prometheus.values('round(evha_da_token_left_seconds / 86400)')).toEqual([30, 30, 30])
        for (const { expr } of panels.flatMap(({ targets }) => targets))
          await expect
            .poll(() => prometheus.values(expr.replaceAll('$chain', lab.chain)), { message: expr })
            .not.toEqual([])
        expect(await prometheus.firing()).toEqual([])

        const [leader = '', other = ''] =
          (await check(lab)).nodes
            ?.toSorted((a, b) => Number(b.leads) - Number(a.leads))
            .map(({ node }) => node) ?? []
        await does(lab, leader, 'systemctl stop ev-node.service')
        await expect.poll(() => prometheus.values('evha_leader_changes_total'), patient).toEqual([1])
        await daBecomes(lab, { silent: true })
        await firing().toEqual(expect.arrayContaining(['EvhaMemberOut', 'EvhaDaStalled']))
        expect(
          await prometheus.values(`evha_member_height{node="${leader}"} or evha_da_funds_left_seconds`),
        ).toEqual([])
        await daBecomes(lab, { silent: false })
        const command = (await prometheus.firing()).find(
          ({ labels }) => labels['alertname'] === 'EvhaMemberOut',
        )?.annotations['command']
        expect((await evha(wordsOf(command ?? ''))).stdout).toContain(`evha repair ${lab.runbook} ${leader}`)
        await firing().toEqual(['EvhaMemberOut'])

        await does(lab, other, 'systemctl stop ev-node.service')
        await firing().toContain('EvhaChainDown')
        for (const node of [leader, other]) await does(lab, node, 'systemctl start ev-node.service')
        await firing().toEqual([])
        for (const blocker of [`member-\\S+ ${leader}`, 'da-not-submitted', 'chain-down'])
          await expect
            .poll(() => readFileSync(pages, 'utf8'), patient)
            .toMatch(new RegExp(`blockerFound ${blocker}.*blockerGone ${blocker}`, 's'))
        expect(readFileSync(pages, 'utf8')).toContain(`leaderChanged ${leader} node-`)

        expect((await end('SIGKILL')).stdout).toMatch(/^\S+Z the cluster is down$/m)
        await firing().toEqual(['EvhaWatcherDead'])
        end = startWatch(ofUnit)
        await firing().toEqual([])
        expect((await end('SIGTERM')).code).toBe(0)
        expect(lab.signedTwice()).toEqual([])
      },
      withProxy,
    ),
)
