// A host outside the cluster tries the forwarders. The workstation's network stands in for it: it is neither a member nor a proxy.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished } from 'vitest'
import { releasedEvha, releases } from '../embedded/released-evha.ts'
import { outputOf } from '../output-of.ts'
import { leaderOf, makesBlocks } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import { check, expectExit, goesAlone, migrates, toFinishGate } from '../site/operator.ts'
import { onAll, runOnHost } from '../site/site.ts'
import { addressOf, type Hosts, hostsOf } from './hosts.ts'
import { unnoticed, withRoute } from './users.ts'

const script = join(import.meta.dirname, '..', '..', 'script', 'hosts')
const strangerMaxMs = 1_800_000

/** Tries each HOST:PORT ten times a second, and prints those that take the connection. It ends a second after its input. */
const stranger = `process.stdin.resume().on('end', () => setTimeout(() => process.exit(), 1000))
const reached = new Set()
setInterval(() => {
  for (const to of process.argv.slice(1)) {
    const socket = require('net').connect({ host: to.split(':')[0], port: to.split(':')[1], timeout: 500 })
    socket.on('connect', () => reached.has(to) || (reached.add(to) && console.log(to)))
    socket.on('timeout', () => socket.destroy()).on('error', () => {})
  }
}, 100)`

/** The forwarders that the stranger reaches during `work`. */
async function reachedDuring(hosts: Hosts, work: () => Promise<unknown>): Promise<string[]> {
  // It must reach DA, or its silence would prove nothing.
  const targets = hosts.names.flatMap((host) => [8331, 10_090].map((port) => `${addressOf(host)}:${port}`))
  const control = `${addressOf('da')}:7980`
  const child = spawn(script, ['within', process.execPath, '-e', stranger, control, ...targets])
  const ended = outputOf(child, { says: 'the stranger', timeoutMs: strangerMaxMs })
  await Promise.race([once(child.stdout, 'data'), ended])
  await work().finally(() => child.stdin.end())
  const lines = (await ended).stdout.split('\n')
  expect(lines, 'the stranger has no network').toContain(control)
  return targets.filter((to) => lines.includes(to))
}

const nothing = () => Promise.resolve()

/** No forwarder takes a stranger's connection during `work`, or in the second after it. */
export const closedDuring = async (hosts: Hosts, work: () => Promise<unknown> = nothing): Promise<void> =>
  expect(await reachedDuring(hosts, work), 'forwarders that a stranger reaches').toEqual([])

const served = (hosts: Hosts, work: () => Promise<unknown>) =>
  closedDuring(hosts, () => unnoticed(hosts, () => Promise.all([sleep(3_000), work()])))
const fix = (hosts: Hosts) => expectExit(hosts, 0, 'check RUNBOOK --fix --yes')
const openOn = async (hosts: Hosts) =>
  (await check(hosts)).blockers.filter(({ id }) => id === 'member-ports').map(({ host }) => host)
const rules = async (hosts: Hosts) => (await onAll(hosts, 'iptables-legacy -t raw -S')).join()
const sockets = '$(cd /etc/systemd/system && ls evha-forward-*.socket)'

/** The members see the proxy at this address, and with other source ports. Its host's routes do not name it. */
const behindNat = (address: string) => `ip addr add ${address}/24 dev host0
iptables -t nat -F POSTROUTING
iptables -t nat -A POSTROUTING -p tcp -m multiport --dports 8331,10090 -j SNAT --to-source ${address} --random-fully`

export function strangerStages(stage: Stage<Hosts>): void {
  stage(
    'check blocks on the open forwarders of 0.8.0, and --fix closes them under users behind NAT',
    async (hosts) => {
      await runOnHost(hosts, 'da', behindNat('10.78.0.77'))
      const { main, remove } = await releasedEvha(releases.ninth)
      onTestFinished(remove)
      await withRoute(hostsOf(3, hosts.stateDir, { main }))
      expect(await reachedDuring(hosts, nothing)).toHaveLength(6)
      expect(await openOn(hosts)).toEqual(hosts.names)
      // The stranger is connected while evha looks for the proxy's address.
      await reachedDuring(hosts, () => unnoticed(hosts, () => fix(hosts)))
      await served(hosts, nothing)
    },
  )

  stage('a disabled forwarder leaves no listener and no rule, and none starts without its rule', (hosts) =>
    closedDuring(hosts, async () => {
      await onAll(hosts, `systemctl disable --now ${sockets}`)
      expect(await rules(hosts)).not.toContain('evha')
      expect((await onAll(hosts, 'ss -Hltn; pgrep -af "rule[.]sh" || :')).join()).not.toMatch(
        /:8331|:10090|keep/,
      )
      const broken = '/usr/local/sbin/iptables-legacy-restore'
      await runOnHost(hosts, 'node-1', `ln -s /bin/false ${broken}`)
      expect((await hosts.on('node-1', `systemctl start ${sockets}`)).code).toBe(1)
      await onAll(hosts, 'rm /etc/systemd/system/evha-forward-*; systemctl daemon-reload')
      const { stdout, stderr } = await hosts.evha('check', hosts.runbook, '--fix', '--yes')
      expect(stdout + stderr).toContain('iptables does not take the rule')
      expect((await runOnHost(hosts, 'node-1', 'ls /etc/systemd/system')).stdout).not.toContain(
        'evha-forward',
      )
      await runOnHost(hosts, 'node-1', `rm ${broken}`)
      await fix(hosts)
    }),
  )

  stage('accept rules and flushes of a firewall open nothing', async (hosts) => {
    await served(hosts, () =>
      onAll(hosts, 'for one in iptables-nft iptables-legacy; do $one -F; $one -I INPUT -j ACCEPT; done'),
    )
    for (const change of ['-I PREROUTING -j ACCEPT', '-F']) {
      await unnoticed(hosts, () =>
        Promise.all([sleep(3_000), onAll(hosts, `iptables-legacy -w -t raw ${change}`)]),
      )
      await closedDuring(hosts)
    }
    await runOnHost(hosts, 'node-2', "systemctl stop 'evha-forward-*-rule-*'; iptables-legacy -w -t raw -F")
    expect(await reachedDuring(hosts, nothing)).toHaveLength(2)
    expect(await openOn(hosts)).toEqual(['node-2'])
    await fix(hosts)
    await closedDuring(hosts)
  })

  stage('they stay closed with the node stopped, through a power cut, and through an abort', (hosts) =>
    closedDuring(hosts, async () => {
      await runOnHost(hosts, 'node-1', 'systemctl stop ev-node; sleep 2; systemctl start ev-node')
      await hosts.fault('kill', 'node-2')
      await hosts.fault('boot', 'node-2')
      await runOnHost(hosts, 'node-2', `until systemctl is-active -q ${sockets}; do sleep 0.5; done`)
      await unnoticed(hosts, async () => {
        await expectExit(hosts, 4, 'migrate RUNBOOK')
        await expectExit(hosts, 5, 'abort')
      })
    }),
  )

  stage('and through a migration and its rollback', (hosts) =>
    served(hosts, async () => {
      await migrates(hosts, 'migrate RUNBOOK', toFinishGate)
      await goesAlone(hosts, 'rollback', 'rollback')
    }),
  )

  stage('a proxy with a new address is admitted, and its old address no longer', async (hosts) => {
    await served(hosts, () => migrates(hosts))
    await runOnHost(hosts, 'da', behindNat('10.78.0.78'))
    await closedDuring(hosts, () => fix(hosts))
    expect(await rules(hosts)).toSatisfy((all: string) => all.includes('.0.78/') && !all.includes('.0.77/'))
    await served(hosts, nothing)
  })

  stage('they stay closed through a recovery, also on the hosts that have left', async (hosts) => {
    const leader = await leaderOf(hosts)
    const lost = hosts.names.filter((host) => host !== leader)
    await closedDuring(hosts, async () => {
      await hosts.fault('kill', ...lost)
      await goesAlone(hosts, `recover RUNBOOK --lost ${lost.join()}`, 'recover')
      await hosts.fault('boot', ...lost)
      await makesBlocks(hosts, leader)
    })
    await closedDuring(hosts)
  })
}
