// A cluster that a release has made: the steps of the changelog, the chores, and a night with a watcher.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { openKey } from '../../src/evnode/signer-key.ts'
import type { ShownFinding } from '../../src/run/api.ts'
import { blockBelow, recipe, wordsOf } from '../documented.ts'
import { hasReleased, releasedEvha, releases } from '../embedded/released-evha.ts'
import { type Act, type Fault, inTurn, on, tries, types } from '../fixes.ts'
import { signer } from '../hosts/fixes/acts.ts'
import { upkeep } from '../hosts/fixes/cluster.ts'
import { passphrase } from '../hosts/found-chain.ts'
import { addressOf, type Hosts, homeOf, hostsOf } from '../hosts/hosts.ts'
import { unlisted } from '../hosts/left-running.ts'
import { closedDuring } from '../hosts/strangers.ts'
import { refusesBuildThatPassesFilter, upgradeStages } from '../hosts/upgrades.ts'
import { unnoticed, withRoute } from '../hosts/users.ts'
import { repairing, startWatcher } from '../hosts/watching.ts'
import { followerOf, headOf, makesBlocks, submitsHead } from '../site/blocks.ts'
import { journey, type SetUp } from '../site/journey.ts'
import { check, expectExit, expectReport, migrates } from '../site/operator.ts'
import { onHosts, onlyIf, withOldNode } from '../site/set-ups.ts'
import { onAll, runOnHost } from '../site/site.ts'

const madeBy = (commit: string) =>
  onlyIf(hasReleased(commit), withOldNode(onHosts(3, { intake: '127.0.0.1:9090' })))
// CI takes the first, which is the last release.
const commits = Object.values(releases).toReversed()
const lastRelease = commits[0] ?? releases.first
const setUps: Record<string, SetUp<Hosts>> = {
  ...Object.fromEntries(commits.map((one) => [one, madeBy(one)])),
  upgrade: madeBy(lastRelease),
}
const raft = `/dev/tcp/${addressOf('node-1')}/5001`

const exemptions = '/etc/needrestart/conf.d'
const updateLibc = `libc=$(grep -m 1 -o '/.*/libc[.]so.*' /proc/self/maps); cp -p $libc $libc.new; mv $libc.new $libc`

const invocation = 'systemctl show ev-node --property=InvocationID'

/** The set-up `upgrade` takes the cure for the old node. */
const curesIn = (findings: readonly ShownFinding[]) =>
  findings
    .filter(({ id }) => id !== 'binary-old')
    .flatMap(({ cure }) => cure.match(/evha (restart|check \S+ --fix)[^;`,]*/g) ?? [])
const curesOf = async (hosts: Hosts) => curesIn((await check(hosts)).findings)

async function byRelease(commit: string, { stateDir }: Hosts): Promise<Hosts> {
  const { main, remove } = await releasedEvha(commit)
  onTestFinished(remove)
  return hostsOf(3, stateDir, { main, evhaMs: 600_000 })
}

/** The release's watcher may repair, and runs on while today's evha changes the hosts. It must find nothing to repair. */
async function watchedBy(old: Hosts, work: () => Promise<unknown>): Promise<void> {
  const watcher = startWatcher(old, 9463, repairing(old))
  onTestFinished(async () => void (await watcher.end()))
  await watcher.shows('evha_members_voting 3')
  await work()
  const head = await headOf(old)
  const seen = async () => Number(/^evha_member_height\S+ (\d+)/m.exec(await watcher.scrape())?.[1])
  await expect.poll(seen, { interval: 1_000 }).toBeGreaterThan(head)
  const metrics = await watcher.shows('evha_members_voting 3', 'evha_cluster_up 1')
  expect(metrics).not.toMatch(/^evha_repairs_total\S* [1-9]/m)
  await watcher.end()
}

const refusesStranger: Act = (site) =>
  expect.poll(async () => (await site.on('da', `: < ${raft}`)).stderr).toContain('refused')

/** As on a cluster that 0.3.0 or an earlier release has made. */
const openPort: Fault = {
  breaks: inTurn(
    on('node-1', 'rm /var/lib/evha/guard/admitted'),
    on('da', `until (: < ${raft}); do sleep 0.5; done; systemd-run -q bash -c 'exec sleep 300 3< ${raft}'`),
  ),
  says: new RegExp(`shuts out ${addressOf('da')} on port 5001`),
  fix: ['--fix'],
}

journey('old cluster', { setUps }, (stage, setUp) => {
  const commit = setUp === 'upgrade' ? lastRelease : setUp
  const hasProxies = commit !== releases.first && commit !== releases.second
  const hasPolling = [releases.seventh, releases.eighth, releases.ninth].some((one) => one === commit)

  stage("the release migrates the chain, and today's evha reads its report", async (hosts) => {
    const old = await byRelease(commit, hosts)
    if (hasProxies) await withRoute(old)
    const { run } = await migrates(old)
    expect(await expectReport(hosts, 0, 'report')).toMatchObject({ run, ok: true })
  })

  if (setUp === 'upgrade') return upgradeStages(stage)

  stage('the printed commands bring the cluster up to date', async (hosts) => {
    await onAll(hosts, `mkdir -p ${exemptions}`)
    if (!hasProxies) await withRoute(hosts)
    const fix = () => expectExit(hosts, 0, recipe('evha check RUNBOOK --fix --yes'))
    const nodes = await onAll(hosts, invocation)
    await unnoticed(hosts, async () => {
      await (commit === lastRelease ? watchedBy(await byRelease(commit, hosts), fix) : fix())
      expect(await onAll(hosts, invocation), 'a node has stopped').toEqual(nodes)
      await refusesStranger(hosts, '')
      await closedDuring(hosts)
      await onAll(hosts, '! grep -E "^(8331|10090) " /var/lib/evha/guard/admitted')
      let { findings } = await check(hosts)
      expect(findings.some(({ id }) => id === 'da-subscribed')).toBe(!hasPolling)
      const restart = curesIn(findings).find((cure) => cure.includes('--config'))
      if (restart !== undefined) {
        await expectExit(unlisted(hosts), 0, wordsOf(restart), 'restart')
        findings = (await check(hosts)).findings
      }
      await types(unlisted(hosts), findings.find(({ id }) => id === 'build-unproved')?.cure ?? '')
      expect(await curesOf(hosts)).toEqual([])
      await onAll(hosts, 'grep -q //poll@ /var/lib/*/config/evnode.yaml')
      await onAll(hosts, 'systemctl is-active evha-guard-ev-node')
      const asRoot = '/var/lib/evha/da/keep-da-start.sh /etc/systemd/system.attached/ev-node.service.d/*.sh'
      expect((await onAll(hosts, `grep -L 'PATH=$owned' ${asRoot} || :`)).join('').trim()).toBe('')
      await onAll(hosts, `grep -q evha-guard-ev-node ${exemptions}/evha-ev-node.service.conf`)
      // nft could not load a saved ruleset with the guard's rules.
      expect((await onAll(hosts, 'iptables-nft-save')).join()).not.toContain('evha')
    })
  })

  stage("a build that passes the guard's filter is refused before the gate", refusesBuildThatPassesFilter)

  stage('each printed fix removes its finding', async (hosts) => {
    await tries(hosts, [
      ...upkeep,
      openPort,
      { breaks: on('da', updateLibc), says: /files in use by evha-proxy/, fix: ['--fix'] },
    ])
    await refusesStranger(hosts, '')
  })

  stage("repair gives root's files back to the node, and copies nothing", async (hosts) => {
    const victim = await followerOf(hosts)
    const data = `${homeOf(victim)}/data`
    await runOnHost(
      hosts,
      victim,
      `systemctl stop ev-node; chown -R root: ${data}; systemctl start --no-block ev-node`,
    )
    await expectExit(unlisted(hosts), 0, `repair RUNBOOK ${victim}`, 'repair')
    expect(await expectReport(hosts, 0, 'report')).toMatchObject({
      outcome: 'repaired',
      repair: { done: 'start' },
    })
    expect((await runOnHost(hosts, victim, `find ${data} -user root`)).stdout).toBe('')
  })

  // CI has a watcher's repairs in test/sim/days/watch.test.ts, a new store in plans-and-stores, and no time for three reboots.
  if (commit === lastRelease) return

  stage('a watcher repairs a store that a power cut has broken', async (hosts) => {
    const watcher = startWatcher(hosts, 9464, repairing(hosts))
    onTestFinished(async () => void (await watcher.end()))
    await watcher.shows('evha_members_voting 3', 'evha_last_complete')
    const victim = await followerOf(hosts)
    // The guard heals what an ordinary cut leaves. Here the disk has the size of a file, and not yet its content.
    const manifest = `${homeOf(victim)}/data/testapp/MANIFEST`
    await runOnHost(
      hosts,
      victim,
      `systemctl kill -s STOP ev-node evha-guard-ev-node; sync -f /; cp ${manifest} /run/manifest
      dd if=/dev/zero of=${manifest} bs=8 count=1 conv=notrunc,fsync; dd if=/run/manifest of=${manifest} conv=notrunc`,
    )
    await hosts.fault('kill', victim)
    await watcher.shows('evha_members_voting 2', 'evha_cluster_up 1')
    await hosts.fault('boot', victim)
    await watcher.shows('evha_members_voting 3')
    await expect.poll(watcher.scrape).toContain('outcome="repaired"} 1')
    expect(await expectReport(hosts, 0, 'report')).toMatchObject({
      outcome: 'repaired',
      repair: { done: 'store' },
    })
    await makesBlocks(hosts)
  })

  stage('the members get a new passphrase and a reboot, one after the other', async (hosts) => {
    await runOnHost(hosts, 'node-2', updateLibc)
    expect(await curesOf(hosts)).toContainEqual(expect.stringContaining('--reboot'))
    // A cluster without evha's files must survive its reboots too.
    await onAll(hosts, blockBelow('operate.md', '## Stop using evha'))
    const file = join(hosts.stateDir, 'new-passphrase')
    writeFileSync(file, '\uFEFFnëw pass\r\n')
    const boots = () => onAll(hosts, 'cat /proc/sys/kernel/random/boot_id')
    const before = await boots()
    const line = recipe('evha restart RUNBOOK --passphrase-file ./new-passphrase', {
      './new-passphrase': file,
    })
    await unnoticed(hosts, () => expectExit(unlisted(hosts), 0, [...line, '--reboot'], 'restart'))
    expect((await boots()).filter((id) => before.includes(id))).toEqual([])
    const shown = `stat -c '%U %a' ${passphrase}*; cat ${passphrase}; find /var/lib/*/config -name 'signer.json?*'`
    expect(new Set(await onAll(hosts, shown))).toEqual(new Set(['ev-node 600\nnëw pass\n']))
    expect(openKey(hosts.file('node-1', signer) ?? '', 'a passphrase of the hosts')).toBeNull()
    await submitsHead(hosts, 'node-1')
    expect((await check(hosts)).findings.map(({ id }) => id)).not.toContain('restart-due')
  })
})
