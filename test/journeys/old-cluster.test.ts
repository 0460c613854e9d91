// A cluster that a release has made: the steps of the changelog, the chores, and a night with a watcher.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { openKey } from '../../src/evnode/signer-key.ts'
import { blockBelow, recipe, wordsOf } from '../documented.ts'
import { hasReleased, releasedEvha, releases } from '../embedded/released-evha.ts'
import { on, tries, types } from '../fixes.ts'
import { signer } from '../hosts/fixes/acts.ts'
import { upkeep } from '../hosts/fixes/cluster.ts'
import { passphrase } from '../hosts/found-chain.ts'
import { addressOf, type Hosts, homeOf, hostsOf } from '../hosts/hosts.ts'
import { unnoticed, withRoute } from '../hosts/users.ts'
import { repairing, startWatcher } from '../hosts/watching.ts'
import { followerOf, makesBlocks, submitsHead } from '../site/blocks.ts'
import { journey } from '../site/journey.ts'
import { check, ends, migrates, runs } from '../site/operator.ts'
import { onHosts, onlyIf } from '../site/set-ups.ts'
import { did, onAll } from '../site/site.ts'

const madeBy = (commit: string) => onlyIf(hasReleased(commit), onHosts(3, { intake: '127.0.0.1:9090' }))
// CI takes the newest release whose clusters need both `--fix` and a restart.
const commits = [releases.third, releases.fifth, releases.fourth, releases.second, releases.first]

const exemptions = '/etc/needrestart/conf.d'
const updateLibc = `libc=$(grep -m 1 -o '/.*/libc[.]so.*' /proc/self/maps); cp -p $libc $libc.new; mv $libc.new $libc`

const curesOf = async (hosts: Hosts) =>
  (await check(hosts)).findings.flatMap(
    ({ cure }) => cure.match(/evha (restart|check \S+ --fix)[^;`,]*/g) ?? [],
  )

/** What the release has left on the hosts is in no report of today's evha. */
const unlisted = (hosts: Hosts): Hosts => ({ ...hosts, evha: (...args) => hosts.start(...args).ended })

journey(
  'old cluster',
  { setUps: Object.fromEntries(commits.map((one) => [one, madeBy(one)])) },
  (stage, commit) => {
    const hasProxies = commit !== releases.first && commit !== releases.second

    stage("the release migrates the chain, and today's evha reads its report", async (hosts) => {
      const { main, remove } = await releasedEvha(commit)
      onTestFinished(remove)
      const old = hostsOf(3, hosts.stateDir, { main, evhaMs: 600_000 })
      if (hasProxies) await withRoute(old)
      const { run } = await migrates(old)
      expect(await runs(hosts, 0, 'report')).toMatchObject({ run, ok: true })
    })

    stage('the printed commands bring the cluster up to date', async (hosts) => {
      await onAll(hosts, `mkdir -p ${exemptions}`)
      const raft = `/dev/tcp/${addressOf('node-1')}/5001`
      await did(hosts, 'da', `systemd-run -q bash -c 'exec sleep 300 3< ${raft}'`)
      // The first `--fix` closes Raft's port, also when it is typed for a new route.
      const saidBefore = hasProxies ? '' : await withRoute(hosts)
      await unnoticed(hosts, async () => {
        const { said } = await ends(hosts, 0, recipe('evha check RUNBOOK --fix --yes'))
        expect(saidBefore.replace(/\s+/g, ' ') + said).toContain(`shuts out ${addressOf('da')} on port 5001`)
        expect((await hosts.on('da', `: < ${raft}`)).stderr).toContain('refused')
        const restart = (await curesOf(hosts)).find((cure) => cure.includes('--config'))
        if (restart !== undefined) await ends(unlisted(hosts), 0, wordsOf(restart), 'restart')
        const unproved = (await check(hosts)).findings.find(({ id }) => id === 'build-unproved')
        await types(unlisted(hosts), unproved?.cure ?? '')
        expect(await curesOf(hosts)).toEqual([])
        await onAll(hosts, 'systemctl is-active evha-guard-ev-node')
        await onAll(hosts, `grep -q evha-guard-ev-node ${exemptions}/evha-ev-node.service.conf`)
        // nft could not load a saved ruleset with the guard's rules.
        expect((await onAll(hosts, 'iptables-nft-save')).join()).not.toContain('evha')
      })
    })

    stage('each printed fix removes its finding', (hosts) =>
      tries(hosts, [
        ...upkeep,
        { breaks: on('da', updateLibc), says: /files in use by evha-proxy/, fix: ['--fix'] },
      ]),
    )

    stage("repair gives root's files back to the node, and copies nothing", async (hosts) => {
      const victim = await followerOf(hosts)
      const data = `${homeOf(victim)}/data`
      await did(
        hosts,
        victim,
        `systemctl stop ev-node; chown -R root: ${data}; systemctl start --no-block ev-node`,
      )
      await ends(unlisted(hosts), 0, `repair RUNBOOK ${victim}`, 'repair')
      expect(await runs(hosts, 0, 'report')).toMatchObject({ outcome: 'repaired', repair: { done: 'start' } })
      expect((await did(hosts, victim, `find ${data} -user root`)).stdout).toBe('')
    })

    stage('a watcher repairs a store that a power cut has broken', async (hosts) => {
      const watcher = startWatcher(hosts, 9464, repairing(hosts))
      onTestFinished(async () => void (await watcher.end()))
      await watcher.shows('evha_members_voting 3', 'evha_last_complete')
      const victim = await followerOf(hosts)
      // The guard heals what an ordinary cut leaves. Here the disk has the size of a file, and not yet its content.
      const manifest = `${homeOf(victim)}/data/testapp/MANIFEST`
      await did(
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
      expect(await runs(hosts, 0, 'report')).toMatchObject({ outcome: 'repaired', repair: { done: 'store' } })
      await makesBlocks(hosts)
    })

    stage('the members get a new passphrase and a reboot, one after the other', async (hosts) => {
      await did(hosts, 'node-2', updateLibc)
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
      await unnoticed(hosts, () => ends(unlisted(hosts), 0, [...line, '--reboot'], 'restart'))
      expect((await boots()).filter((id) => before.includes(id))).toEqual([])
      const shown = `stat -c '%U %a' ${passphrase}*; cat ${passphrase}; find /var/lib/*/config -name 'signer.json?*'`
      expect(new Set(await onAll(hosts, shown))).toEqual(new Set(['ev-node 600\nnëw pass\n']))
      expect(openKey(hosts.file('node-1', signer) ?? '', 'a passphrase of the hosts')).toBeNull()
      await submitsHead(hosts, 'node-1')
      expect((await check(hosts)).findings.map(({ id }) => id)).not.toContain('restart-due')
    })
  },
)
