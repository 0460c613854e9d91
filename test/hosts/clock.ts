// A leader's clock jumps ahead. Only processes see that, because all hosts have this machine's clock.

import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { headOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { noteMoment } from '../site/faults.ts'
import { GuardJournals } from '../site/guard-actions.ts'
import type { Stage } from '../site/journey.ts'
import { blocker, check, expectExit, toTheEnd } from '../site/operator.ts'
import { onAll, realNode, runOnHost, until } from '../site/site.ts'
import type { Hosts } from './hosts.ts'
import { unnoticed, usersThrough, withRoute } from './users.ts'

/** A guard adds the seconds of the first file to its clock. A build of the node may do so with the second. */
const [ofGuard, ofNode] = ['/run/guard-clock-ahead', '/run/clock-ahead']
const nodeReadsIt = realNode && readFileSync(process.env['EVHA_NODE_BIN'] ?? '').includes(ofNode)
const dropIns = '/usr/lib/systemd/system/evha-guard-.service.d'

const sets = (seconds: number, ...files: string[]) =>
  files.map((file) => `echo +${seconds} > ${file}.new; mv ${file}.new ${file}`).join('; ')

/** Bash reads this before the guard, which gets the time from `printf`. libfaketime would show Bash a jump up to ten seconds late. */
const fakeClock = `printf() {
  [ "\${3:-}" = '%(%s)T' ] || { builtin printf "$@"; return; }
  local ahead
  read -r ahead < ${ofGuard}
  builtin printf -v "$2" %d $((EPOCHSECONDS + ahead))
}`

const fakesGuardsClock = `${sets(0, ofGuard)}; cat > /run/fake-clock.sh; mkdir -p ${dropIns}
printf '[Service]\\nEnvironment=BASH_ENV=/run/fake-clock.sh\\n' > ${dropIns}/clock.conf
systemctl daemon-reload; systemctl restart evha-guard-ev-node`

/** A block that begins before the guard has reacted would slip through, so the jump comes right after one. */
const afterNextBlock = `height() { curl -s -H 'Content-Type: application/json' -d '{}' 127.0.0.1:7331/evnode.v1.StoreService/GetState | grep -o 'lastBlockHeight[^,]*'; }
was=$(height); while [ "$(height)" = "$was" ]; do :; done`

/** Prints the microseconds until the guard has set its filter, after which it removes this file. */
const reaction = `bash -c 'from=\${EPOCHREALTIME/./}; exec 4<> <(:); while [ -e /run/evha/guard/allowed ]; do read -t 0.001 <&4; done; echo $((\${EPOCHREALTIME/./} - from))'`

const said = async (hosts: Hosts) => (await new GuardJournals(hosts).actions()).map((one) => one.said)

export function clockStages(stage: Stage<Hosts>): void {
  stage('the clocks of all hosts jump: the leader goes on', async (hosts) => {
    await withRoute(hosts)
    await expectExit(hosts, 0, 'migrate RUNBOOK', ...toTheEnd)
    await onAll(hosts, fakesGuardsClock, fakeClock)
    await sleep(5_000)
    const leader = await leaderOf(hosts)
    await unnoticed(hosts, async () => {
      await onAll(hosts, sets(200, ofGuard))
      await sleep(10_000)
      await makesBlocks(hosts)
    })
    expect([await leaderOf(hosts), await said(hosts)]).toEqual([leader, []])
    await onAll(hosts, sets(0, ofGuard))
    await sleep(3_000)
  })

  stage("the leader's clock jumps: one failover, and its queue gets into a block later", async (hosts) => {
    const leader = await leaderOf(hosts)
    await unnoticed(hosts, async () => {
      await sleep(3_000)
      noteMoment(hosts.dir, `the clock of ${leader} jumps`)
      const jump = await runOnHost(
        hosts,
        leader,
        `${afterNextBlock}; ${sets(200, ofNode, ofGuard)}; ${reaction}`,
      )
      process.stdout.write(`the guard held its leader after ${Number(jump.stdout) / 1_000} ms\n`)
      const next = await until('another leader', async () => {
        const now = await leaderOf(hosts)
        return now === leader ? undefined : now
      })
      await makesBlocks(hosts)
      expect(await blocker(hosts, /clock has jumped ahead/)).toMatchObject({ id: 'clock-off', host: leader })
      expect(await leaderOf(hosts)).toBe(next)
      await runOnHost(hosts, leader, sets(0, ofGuard, ofNode))
      await until('the lead back', async () => (await leaderOf(hosts)) === leader || undefined, 180_000)
      await makesBlocks(hosts)
    })
    process.stdout.write(`the guards: ${(await said(hosts)).join('\n')}\n`)
    expect((await check(hosts)).blockers).toEqual([])
  })

  if (!nodeReadsIt) return

  stage(
    'blocks from the future are committed: the chain waits, and no guard ends a member',
    async (hosts) => {
      const [leader, before] = [await leaderOf(hosts), (await said(hosts)).length]
      const count = await usersThrough(hosts, 2, async () => {
        await sleep(3_000)
        noteMoment(hosts.dir, `the clock of ${leader} jumps`)
        await runOnHost(hosts, leader, `${sets(200, ofNode)}; sleep 26; ${sets(0, ofNode)}`)
        const dueMs = Date.now() + 200_000
        await sleep(20_000)
        const { cause, findings } = await check(hosts)
        expect(cause?.id).toBe('chain-waits-for-clock')
        expect(Math.abs(Date.parse(/until (\S+Z)/.exec(cause?.what ?? '')?.[1] ?? '') - dueMs)).toBeLessThan(
          20_000,
        )
        expect(findings.filter(({ cure }) => /evha (repair|recover)/.test(cure))).toEqual([])
        const head = await headOf(hosts)
        await sleep(dueMs - Date.now() - 10_000)
        expect((await said(hosts)).slice(before).filter((line) => line.includes('ends the process'))).toEqual(
          [],
        )
        noteMoment(hosts.dir, 'the wait for the clock ends')
        await until('a new block', async () => (await headOf(hosts)) > head + 30 || undefined, 180_000)
      })
      process.stdout.write(`users: ${JSON.stringify(count)}\n`)
      expect(count).toMatchObject({ lost: 0, twice: 0 })
    },
  )
}
