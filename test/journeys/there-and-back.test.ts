// A migration and its ways back, with kills and pulled cables around the commit. Users send through HAProxy.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import type { StepName } from '../../src/base/names.ts'
import { findRun } from '../../src/journal/runs.ts'
import { endsWell, surprise } from '../bench/surprises/surprise.ts'
import { filesOf } from '../hosts/files.ts'
import { addressOf, type Hosts, homeOf, type Started } from '../hosts/hosts.ts'
import { expectAborted, expectFinished, expectReturned, expectRolledBack } from '../hosts/promised.ts'
import { closedDuring, strangerStages } from '../hosts/strangers.ts'
import { unnoticed, withRoute } from '../hosts/users.ts'
import { touchWrapperDir, withoutPause } from '../hosts/without-pause.ts'
import { includesHead, leaderOf, makesBlocks, submitsHead } from '../site/blocks.ts'
import { journey } from '../site/journey.ts'
import {
  check,
  expectExit,
  expectReport,
  goesAlone,
  killedAfter,
  migrates,
  toFinishGate,
  wordsFor,
} from '../site/operator.ts'
import { loggedBlocks } from '../site/raft-logs.ts'
import { onHosts } from '../site/set-ups.ts'
import { invocationOn, runOnHost, until } from '../site/site.ts'

const unit = '/etc/systemd/system/ev-node.service'
const intake = `${addressOf('node-1')}:9090`
const decisionOn = (hosts: Hosts) => hosts.file('node-1', '/var/lib/evha/decision')

/** A unit in the shape of wg-quick's, until the next boot. Its stop cuts the way to these hosts for longer than a leader can bear. */
function withTunnel(hosts: readonly string[]): string {
  const routes = (verb: string) =>
    hosts.map((host) => `ip route ${verb} blackhole ${addressOf(host)}`).join('; ')
  return `cat > /run/systemd/system/tunnel.service <<'UNIT'
[Unit]
After=network-online.target
[Service]
RemainAfterExit=yes
ExecStart=/bin/true
ExecStop=/bin/sh -c '${routes('add')}; sleep 4; ${routes('del')}'
[Install]
WantedBy=multi-user.target
UNIT
systemctl enable --runtime --now tunnel`
}

/** Resumes the run, and pulls the source's cable when this step begins. evha is stopped until the cable is out. */
async function cutAt(hosts: Hosts, step: StepName): Promise<Started> {
  const started = await resumedUntil(hosts, step)
  started.kill('SIGSTOP')
  await hosts.fault('cut', 'node-1').finally(() => started.kill('SIGCONT'))
  return started
}

async function resumedUntil(hosts: Hosts, step: StepName): Promise<Started> {
  const journal = join(findRun(hosts.stateDir).dir, 'journal.jsonl')
  const { length } = readFileSync(journal, 'utf8')
  const started = hosts.start(...wordsFor(hosts, 'resume', ...toFinishGate))
  while (!readFileSync(journal, 'utf8').includes(`"type":"intent","step":"${step}"`, length)) {
    const ended = await Promise.race([started.ended, sleep(20)])
    expect(ended, `evha ended before ${step}`).toBeUndefined()
  }
  return started
}

async function timeOf(hosts: Hosts, height: number, host = 'node-1'): Promise<number> {
  const answer = await hosts.rpcOf(host).block(height)
  return answer.kind === 'ok'
    ? Number(answer.value.header.timeNs) / 1e6
    : expect.fail(`${host} has no block ${height}`)
}

journey(
  'there and back',
  {
    setUps: {
      units: onHosts(3, { intake }),
      five: onHosts(5, { intake }),
      strangers: onHosts(3, { intake: '127.0.0.1:9090' }),
    },
  },
  (stage, setUp) => {
    if (setUp === 'strangers') return strangerStages(stage)
    let files: ReadonlyMap<string, string>
    let longestMs = 0
    const witnessed: (...all: Parameters<typeof unnoticed>) => Promise<void> = async (hosts, work) => {
      longestMs = Math.max(longestMs, (await unnoticed(hosts, work)).longestWaitMs)
    }

    stage("check --fix installs the users' proxy beside the operator's own HAProxy", async (hosts) => {
      const config = 'defaults\n  mode http\nfrontend own\n  bind :8080\n  http-request return status 418\n'
      await runOnHost(hosts, 'da', 'cat > /etc/haproxy/haproxy.cfg && systemctl start haproxy', config)
      const own = await invocationOn(hosts, 'da', 'haproxy')
      await closedDuring(hosts, () => withRoute(hosts))
      expect([
        await invocationOn(hosts, 'da', 'haproxy'),
        hosts.file('da', '/etc/haproxy/haproxy.cfg'),
      ]).toEqual([own, config])
      const closed = 'INPUT ! -i lo -p tcp --dport 9090 -j DROP'
      await runOnHost(hosts, 'da', `iptables -I ${closed}`)
      expect((await check(hosts)).findings.find(({ id }) => id === 'proxy-port-closed')?.cure).toMatch(
        /port 9090$/,
      )
      await runOnHost(hosts, 'da', `iptables -D ${closed}`)
      await touchWrapperDir(hosts)
      files = filesOf(hosts)
    })

    stage(
      'an abort at the cutover gate leaves the hosts as they were, and the chain never stopped',
      async (hosts) => {
        const sequencer = await invocationOn(hosts, 'node-1')
        expect((await expectExit(hosts, 4, 'migrate RUNBOOK')).said).toContain(
          'node-1 sends straight to node-2, node-3',
        )
        await closedDuring(hosts, () => expectExit(hosts, 5, 'abort'))
        expectAborted(hosts, files)
        expect(await invocationOn(hosts, 'node-1')).toBe(sequencer)
      },
    )

    stage(
      'the unit gets a comment at the gate: evha asks again, and after Ctrl-C in the window the sequencer is back',
      async (hosts) => {
        await expectExit(hosts, 4, 'migrate RUNBOOK')
        await runOnHost(hosts, 'node-1', `echo '# managed' >> ${unit}`)
        files = new Map([...files, ...[...filesOf(hosts)].filter(([path]) => path === `node-1 ${unit}`)])
        expect((await expectExit(hosts, 4, 'resume', ...toFinishGate)).said).toContain(
          `${unit} has changed: only comments`,
        )
        expect(hosts.file('node-3', unit)).toContain('# managed')
        await runOnHost(hosts, 'node-3', 'iptables -I INPUT -p tcp --dport 5001 -j DROP')
        expect((await expectExit(hosts, 3, 'resume', ...toFinishGate)).said).toContain('cannot reach node-3')
        await runOnHost(hosts, 'node-3', 'iptables -D INPUT -p tcp --dport 5001 -j DROP')
        const evha = await resumedUntil(hosts, 'finalSync')
        evha.kill('SIGINT')
        const { stderr } = await evha.ended
        expect(decisionOn(hosts), stderr).toMatch(/^returned /)
        await makesBlocks(hosts, 'node-1')
        expectReturned(hosts, files)
      },
    )

    stage(
      'evha is killed before the commit, and evnode.yaml is broken: the sequencer returns by itself',
      (hosts) =>
        witnessed(hosts, async () => {
          const config = `${homeOf('node-1')}/config/evnode.yaml`
          await runOnHost(
            hosts,
            'node-1',
            `systemd-run -q sh -c 'until pgrep -f "^flock .*/data/" >/dev/null; do sleep 0.3; done; echo "{ broken" >> ${config}'`,
          )
          await killedAfter(hosts, 'warmPeers', 'resume', ...toFinishGate)
          await makesBlocks(hosts, 'node-1')
          await runOnHost(hosts, 'node-1', `grep -q broken ${config}.evha-edited && rm ${config}.evha-edited`)
          await expect
            .poll(async () => (await hosts.on('node-2', 'systemctl is-active ev-node')).code)
            .toBe(3)
          expect((await hosts.on('node-2', 'systemctl start ev-node')).code).toBe(1)
          expectReturned(hosts, files)
        }),
    )

    // CI has the source's return in the stage above, a pulled cable in the one below, and both in test/sim/cut-off.test.ts.
    if (setUp === 'five')
      stage(
        "the source's cable is pulled before the commit: it continues alone, and no peer signs",
        (hosts) =>
          witnessed(hosts, async () => {
            const { ended } = await cutAt(hosts, 'proveEqual')
            await makesBlocks(hosts, 'node-1')
            expect(decisionOn(hosts)).toMatch(/^returned /)
            expect(await loggedBlocks(hosts, 'node-2')).toEqual([])
            await hosts.fault('join', 'node-1')
            const { code, stderr } = await ended
            expect(code, stderr).toBe(5)
          }),
      )

    stage(
      "the source's cable is pulled after the commit: the peers make blocks, and it joins them later",
      (hosts) =>
        witnessed(hosts, async () => {
          const { ended } = await cutAt(hosts, 'startQuorum')
          await makesBlocks(hosts, 'node-2')
          expect(decisionOn(hosts)).toMatch(/^committed /)
          await hosts.fault('join', 'node-1')
          const { code, stderr } = await ended
          expect(code, stderr).toBe(4)
          await makesBlocks(hosts)
        }),
    )

    stage('a rollback stops nothing when the sequencer could not start', async (hosts) => {
      const [dropIn, store] = [`${unit}.d/50-new.conf`, `${homeOf('node-1')}/data/testapp/MANIFEST`]
      await runOnHost(hosts, 'node-1', `printf '[Service]\\nExecStartPre=/bin/false\\n' > ${dropIn}`)
      expect((await expectExit(hosts, 3, 'rollback', 'rollback')).said).toContain(
        'ExecStartPre=/bin/false ended with status 1',
      )
      await runOnHost(hosts, 'node-1', `rm ${dropIn}; chown root ${store}`)
      const { said } = await expectExit(hosts, 3, 'rollback', 'rollback')
      await runOnHost(hosts, 'node-1', /chown -R [^;]*/.exec(said)?.[0] ?? expect.fail(said))
      await makesBlocks(hosts)
    })

    stage(
      'a rollback without a pause leaves one sequencer with finality, and a boot starts no member',
      async (hosts) => {
        const before = (await expectReport(hosts, 0, 'report')).users ?? expect.fail()
        await withoutPause(hosts, async () => {
          await includesHead(hosts)
          await witnessed(hosts, () => goesAlone(hosts, 'rollback', 'rollback'))
        })
        // Whether the source had read the last submission is chance, so its store must not count.
        const journal = readFileSync(join(findRun(hosts.stateDir).dir, 'journal.jsonl'), 'utf8')
        expect(journal).toMatch(/"readDa":\["node-[2-5]"\].*"best":"node-[2-5]"/s)
        const { outcome, users, pace } = await expectReport(hosts, 0, 'report')
        expect(outcome).toBe('rolledBack')
        expect(users?.held).toBeGreaterThan(before.held)
        // A user's wait lasts until the block, and so is a little longer than the proxy's.
        expect((users?.longestWaitMs ?? 0) / longestMs).toSatisfy(
          (share: number) => share > 0.5 && share < 1.2,
        )
        const [from = 0, to = 0] = await Promise.all([2, 22].map((height) => timeOf(hosts, height)))
        expect((pace?.beforeMs ?? 0) / ((to - from) / 20)).toBeCloseTo(1, 0)
        expectRolledBack(hosts, files)
        await hosts.fault('kill', 'node-2')
        await closedDuring(hosts, () => hosts.fault('boot', 'node-2'))
        expect((await hosts.on('node-2', 'systemctl start ev-node')).code).toBe(1)
        await includesHead(hosts, ['node-1'])
      },
    )

    stage('evha is killed after the commit: the hosts start the cluster by themselves', (hosts) =>
      witnessed(hosts, async () => {
        await killedAfter(hosts, 'decide', 'migrate RUNBOOK', ...toFinishGate)
        await makesBlocks(hosts, 'node-1', 'node-2')
      }),
    )

    stage('resume finishes the migration, and the blocks reach DA', async (hosts) => {
      await unnoticed(hosts, () => migrates(hosts, 'resume'))
      expectFinished(hosts, files)
      await submitsHead(hosts, 'node-1')
    })

    stage(
      'faults that a seed picks are not called healthy, and the printed commands end them',
      async (hosts, witness) => {
        for (const [k, kind] of (['file', 'file', 'port'] as const).entries()) {
          // CI has time for one fault of each kind.
          if (setUp === 'units' && k === 1) continue
          // The pace and the findings depend on the machine's load, so they are not judged here.
          const series = { seed: 1, kind, blockMs: Number.POSITIVE_INFINITY, lastsMs: 30_000 }
          const result = await surprise(hosts, k + 1, series, witness)
          process.stdout.write(`${JSON.stringify(result)}\n`)
          expect(result).toSatisfy(endsWell)
        }
      },
    )

    stage("the leader's host is rebooted without evha, with a tunnel, and no user notices", async (hosts) => {
      const leader = await leaderOf(hosts)
      const before = await invocationOn(hosts, leader, 'systemd-journald')
      await runOnHost(hosts, leader, withTunnel(hosts.names.filter((host) => host !== leader)))
      await unnoticed(hosts, async () => {
        await sleep(3_000)
        // The reboot may end the connection before the command has answered. The new boot shows that it worked.
        await hosts.on(leader, 'reboot')
        await until('its next boot', async () => {
          const now = await invocationOn(hosts, leader, 'systemd-journald').catch(() => before)
          return [before, ''].includes(now) ? undefined : true
        })
        await makesBlocks(hosts)
      })
      await runOnHost(hosts, leader, "journalctl -t evha-guard | grep -q 'planned hand-over'")
    })

    stage(
      'only the leader survives a power cut: recover keeps the block that its guard has rolled back',
      async (hosts) => {
        const leader = await leaderOf(hosts)
        // The guard notes no more blocks, and DA gets none.
        await runOnHost(
          hosts,
          leader,
          `systemctl kill -s STOP evha-guard-ev-node; iptables -A OUTPUT -p tcp --dport 7980 -j REJECT; sleep 3
        journalctl -u ev-node -n 0 -f | { grep -q -m 1 'produced block'; systemctl kill -s STOP ev-node; pkill -x -P $$ journalctl; }; sync -f /`,
        )
        await hosts.fault('kill', ...hosts.names)
        await hosts.fault('boot', leader)
        await runOnHost(hosts, leader, 'until systemctl is-active -q ev-node; do sleep 0.5; done')
        const had = Number(
          (await runOnHost(hosts, leader, 'cat /var/lib/evha/guard/rolled-back-from')).stdout,
        )
        await runOnHost(
          hosts,
          leader,
          `journalctl -b -u ev-node -o cat | grep 'went back from height ${had} '`,
        )
        const cutMs = Date.now()
        const lost = hosts.names.filter((host) => host !== leader)
        await closedDuring(hosts, () => goesAlone(hosts, `recover RUNBOOK --lost ${lost.join()}`, 'recover'))
        expect(await timeOf(hosts, had, leader)).toBeLessThan(cutMs)
      },
    )
  },
)
