// The README's five commands: on a sequencer that no plain unit starts, and on fresh hosts. The host of DA is the spare one.

import { readFileSync, rmSync } from 'node:fs'
import { expect } from 'vitest'
import { loadRunbook } from '../../src/runbook/load.ts'
import { recipe } from '../documented.ts'
import { writes } from '../fixes.ts'
import { writeRunbook } from '../hosts/compose-stack.ts'
import { contentsOf } from '../hosts/files.ts'
import { binary } from '../hosts/fixes/acts.ts'
import { unit } from '../hosts/found-chain.ts'
import { addressOf, ethUrlOf, type Hosts } from '../hosts/hosts.ts'
import { runningOn, unlisted } from '../hosts/left-running.ts'
import { asProgram, starters } from '../hosts/starters.ts'
import { equipWatcher, pagedOf, pagerUrl } from '../hosts/watcher-host.ts'
import { makesBlocks } from '../site/blocks.ts'
import { journey, type Stage } from '../site/journey.ts'
import { check, expectExit, migrates, wordsFor } from '../site/operator.ts'
import { onHosts } from '../site/set-ups.ts'
import { onAll, realNode, runOnHost, until } from '../site/site.ts'

const spare = `root@${addressOf('da')}`
const rehearsalOn = (login: string) =>
  recipe('evha rehearse my-chain.yaml --on root@192.0.2.20', { 'root@192.0.2.20': login })

const nodeOn = async (hosts: Hosts, host: string) =>
  (await runOnHost(hosts, host, "pgrep -n -f '^[^ ]*( [^ ]*)?(testap[p]|ev[m](.js)?) start'")).stdout.trim()

/** Files, units, rules, ports, containers and images of the spare host. */
async function stateOfSpare(hosts: Hosts) {
  const { stdout } = await hosts.on(
    'da',
    `systemctl list-units --all --plain --no-legend '*evha*'; find /run /var/lib /opt /etc/systemd/system -maxdepth 1 -name '*evha-r*'
    iptables-save | grep -i evha; ss -Hltn | awk '{ print $4 }' | sort; cat /etc/passwd /etc/group; docker ps -aq; docker images -q; pgrep -af '[.]down'`,
  )
  // userdel writes these again, and keeps backups. The accounts themselves are compared above.
  const files = Object.entries(contentsOf({ ...hosts, names: ['da'] }))
  return [stdout, files.filter(([path]) => !/\/etc\/(passwd|group|g?shadow|sub[ug]id)-?$/.test(path))]
}

const three = onHosts(3, { evhaMs: 850_000 })
const compose = onHosts(3, { evhaMs: 850_000, compose: true })
const evm = onHosts(3, { evhaMs: 1_500_000, evm: true })
const fresh = onHosts(3, { evhaMs: 850_000, onMs: 600_000, fresh: true, intake: '127.0.0.1:9090' })
const today = onHosts(3, {
  evhaMs: 850_000,
  onMs: 600_000,
  fresh: true,
  today: true,
  intake: '127.0.0.1:9090',
})

/** The hosts reach no archive of packages, so this apt-get has only the one. */
const withoutHaproxy = `mv /usr/sbin/haproxy /usr/sbin/haproxy.packed
install /dev/stdin /usr/local/sbin/apt-get <<'END'
#!/bin/sh
case "$*" in install*haproxy) mv /usr/sbin/haproxy.packed /usr/sbin/haproxy; rm "$0" ;; esac
END`

/** Which of the programs that evha installs a host has. */
const installedOn = async (hosts: Hosts, host: string) =>
  (
    await runOnHost(
      hosts,
      host,
      'for one in testapp iptables curl haproxy prometheus; do ! command -v $one > /dev/null || echo $one; done',
    )
  ).stdout
    .split('\n')
    .filter(Boolean)

/** Nobody edits the runbook, and whatever the hosts lack comes from evha and their real apt-get. */
function onFreshHosts(stage: Stage<Hosts>, release: RegExp): void {
  let DIGEST = ''

  stage('init writes a runbook for hosts that have only their base system', async (hosts) => {
    for (const host of [...hosts.names, 'da']) {
      expect((await runOnHost(hosts, host, 'cat /etc/debian_version')).stdout).toMatch(release)
      expect(await installedOn(hosts, host), host).toEqual(host === 'node-1' ? ['testapp'] : [])
    }
    rmSync(hosts.runbook)
    const logins = hosts.names.map((host, k) => [
      `root@192.0.2.1${k + 1}`,
      `${hosts.login}@${addressOf(host)}`,
    ])
    await expectExit(hosts, 0, [
      ...recipe(
        'evha init --source root@192.0.2.11 --peer root@192.0.2.12 --peer root@192.0.2.13 --out my-chain.yaml',
        Object.fromEntries(logins),
      ),
      // An operator has the first two in ~/.ssh, and a terminal asks for the third.
      ...['--identity', `${hosts.dir}/operator_key`, '--known-hosts', `${hosts.dir}/known_hosts`],
      ...['--proxy', `${hosts.login}@${addressOf('node-2')}`],
    ])
  })

  stage('check passes after one --fix', async (hosts) => {
    expect((await expectExit(hosts, 3, recipe('evha check my-chain.yaml'))).said).toContain('--fix')
    await expectExit(hosts, 0, recipe('evha check RUNBOOK --fix --yes'))
    expect((await expectExit(hosts, 0, recipe('evha check my-chain.yaml'))).said).not.toContain('--fix')
    expect(await installedOn(hosts, 'node-2')).toContain('haproxy')
  })

  stage('the rehearsal passes on the spare host, and starts nothing in production', async (hosts) => {
    const before = await runningOn(hosts)
    expect(before[1]).toContain('unit evha-proxy-')
    const { stderr, said } = await expectExit(unlisted(hosts), 0, rehearsalOn(spare))
    expect(await runningOn(hosts)).toEqual(before)
    expect(stderr).toMatch(/the guard of \S+ passed the test/)
    expect(said, said).toMatch(/transactions \d\d+ sent, 0 refused, 0 lost/)
    DIGEST = /--rehearsal (\w+)/.exec(stderr)?.[1] ?? expect.fail(stderr)
  })

  stage('the migration makes a cluster that takes transactions through the proxy', async (hosts) => {
    await migrates(hosts, recipe('evha migrate my-chain.yaml --rehearsal DIGEST', { DIGEST }))
    await makesBlocks(hosts)
    const port =
      loadRunbook(hosts.runbook).traffic.route?.listen.port ?? expect.fail('the runbook has no proxy')
    await runOnHost(hosts, 'node-3', `curl -fsS -d first=day http://${addressOf('node-2')}:${port}/tx`)
    await expect
      .poll(() => onAll(hosts, 'curl -s http://127.0.0.1:9090/kv?key=first'))
      .toEqual(hosts.names.map(() => expect.stringMatching(/^day/)))
    expect((await check(hosts)).blockers).toEqual([])
  })

  stage('the test alert arrives at the webhook, and Prometheus sees the cluster', async (hosts) => {
    await equipWatcher(hosts)
    const words = recipe('evha watch my-chain.yaml --set-up https://pager.example/hook', {
      'https://pager.example/hook': pagerUrl,
    })
    const { stderr } = await runOnHost(hosts, 'da', `evha ${words.join(' ')}`)
    await runOnHost(hosts, 'da', /^ {2}(sudo sh \S+)$/m.exec(stderr)?.[1] ?? expect.fail(stderr))
    await expect.poll(() => pagedOf(hosts)).toContain('EvhaTest')
    await expect
      .poll(
        async () =>
          (await hosts.on('da', 'promtool query instant http://127.0.0.1:9090 evha_cluster_up')).stdout,
      )
      .toContain('=> 1 @')
    const listeners = (await runOnHost(hosts, 'da', 'ss -Hltunp')).stdout.split('\n')
    expect(
      listeners
        .filter((line) => line.includes('"prometheus'))
        .map((line) => line.split(/ +/)[4])
        .sort(),
    ).toEqual(['127.0.0.1:9090', '127.0.0.1:9093'])
  })
}

journey(
  'first day',
  {
    setUps: { terminal: three, wrapper: three, pipe: three, 'user-unit': three, compose, evm, fresh, today },
  },
  (stage, setUp) => {
    if (setUp === 'fresh') return onFreshHosts(stage, /^13\./)
    if (setUp === 'today') return onFreshHosts(stage, /^(forky|14\.)/)
    const starter = setUp === 'compose' || setUp === 'evm' ? undefined : starters[setUp]
    let sequencer = ''
    let DIGEST = ''

    stage('init writes a runbook that passes check', async (hosts) => {
      if (starter !== undefined) {
        if (!realNode) await onAll(hosts, `cat > ${binary}`, asProgram)
        await runOnHost(
          hosts,
          'node-1',
          `systemctl disable -q --now ev-node && rm -r ${unit} ${unit}.d && systemctl daemon-reload`,
        )
        await runOnHost(hosts, 'node-1', starter.start)
        await makesBlocks(hosts, 'node-1')
      }
      rmSync(hosts.runbook, { force: true })
      sequencer = await nodeOn(hosts, 'node-1')
      await writeRunbook(
        hosts,
        '--yes',
        '--proxy',
        setUp === 'compose' ? 'none' : `root@${addressOf('node-2')}`,
      )
      // These clients listen on their hosts' addresses, which `check` asks the operator to name.
      if (setUp === 'evm')
        for (const [k, host] of hosts.names.entries())
          await writes({ [`nodes.${k}.execution.ethUrl`]: ethUrlOf(host) })(hosts, '')
      await writes({ staging: false, 'window.budgetSeconds': 45 })(hosts, '')
      expect((await expectExit(hosts, 0, recipe('evha check my-chain.yaml'))).said).not.toContain(
        'a different command line',
      )
    })

    stage('a rehearsal refuses a host of production, and cleans up after a kill', async (hosts) => {
      const before = await stateOfSpare(hosts)
      expect((await expectExit(hosts, 3, rehearsalOn(`root@${addressOf('node-2')}`))).said).toContain(
        'is node-2 of hosts-chain',
      )
      const started = hosts.start(...wordsFor(hosts, rehearsalOn(spare)))
      const begun = until('its first unit', async () =>
        hosts.file('da', '/etc/systemd/system/evha-rehearsal-1.service'),
      )
      expect(await Promise.race([started.ended, begun])).toEqual(expect.any(String))
      started.kill('SIGKILL')
      await started.ended
      await expectExit(
        hosts,
        0,
        recipe('evha rehearse RUNBOOK --on root@spare --clean', { 'root@spare': spare }),
      )
      expect(await stateOfSpare(hosts)).toEqual(before)
    })

    stage('a rehearsal on one spare host passes, leaves nothing, and prints the migration', async (hosts) => {
      // The package stays, and a host lists only the files that were written on it.
      await runOnHost(hosts, 'da', 'touch /usr/sbin/haproxy')
      const before = await stateOfSpare(hosts)
      if (setUp !== 'compose') await runOnHost(hosts, 'da', withoutHaproxy)
      const { stderr, said } = await expectExit(hosts, 0, [...rehearsalOn(spare), '--data', '20MiB'])
      expect(await stateOfSpare(hosts)).toEqual(before)
      expect(stderr).toMatch(/the guard of \S+ passed the test/)
      if (setUp !== 'compose') expect(said, said).toMatch(/transactions \d\d+ sent, 0 refused, 0 lost/)
      DIGEST = /--rehearsal (\w+)/.exec(stderr)?.[1] ?? ''
      expect(stderr).toContain(
        wordsFor(hosts, recipe('evha migrate RUNBOOK --rehearsal DIGEST', { DIGEST })).join(' '),
      )
    })

    stage('the sequencer is migrated as it runs, without a restart before the cutover', async (hosts) => {
      await expectExit(hosts, 4, recipe('evha migrate my-chain.yaml --rehearsal DIGEST', { DIGEST }))
      expect(await nodeOn(hosts, 'node-1')).toBe(sequencer)
      expect((await migrates(hosts, 'resume')).attempt).toBe(1)
      expect((await check(hosts)).findings.map(({ id }) => id)).not.toContain('build-unproved')
      if (starter === undefined) return
      if (starter.old !== '')
        expect((await hosts.on('node-1', starter.old)).stderr).toMatch(/Assertion failed/)
      expect(
        (await runOnHost(hosts, 'node-2', `cat /proc/${await nodeOn(hosts, 'node-2')}/environ`)).stdout,
      ).toContain('GOGC=77')
    })

    stage('watch writes the files for a page, and prints the command that installs them', async (hosts) => {
      const { stderr } = await expectExit(
        hosts,
        0,
        recipe('evha watch my-chain.yaml --set-up https://pager.example/hook'),
      )
      const dir = /^ {2}sudo sh (\S+)\/install.sh$/m.exec(stderr)?.[1] ?? expect.fail(stderr)
      const target = /--metrics (\S+)/.exec(
        readFileSync(`${dir}/evha-watch-${hosts.chain}.service`, 'utf8'),
      )?.[1]
      expect(readFileSync(`${dir}/prometheus.yml`, 'utf8')).toContain(`- ${target}`)
      expect(readFileSync(`${dir}/alertmanager.yml`, 'utf8')).toContain('url: https://pager.example/hook')
    })
  },
)
