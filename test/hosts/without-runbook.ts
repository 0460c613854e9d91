// A cluster with a proxy on another host loses its runbook, and one of its members gets another address.
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { expect } from 'vitest'
import { loadRunbook } from '../../src/runbook/load.ts'
import { writes } from '../fixes.ts'
import { leaderOf } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import { check, expectExit, expectReport, migrates } from '../site/operator.ts'
import { onAll, runOnHost } from '../site/site.ts'
import { writeRunbook } from './compose-stack.ts'
import { addressOf, type Hosts } from './hosts.ts'
import { unnoticed, withRoute } from './users.ts'

/** The tests log in at node-3's usual address, so it moves there from this one. */
const old = '10.78.0.33'

export function withoutRunbook(stage: Stage<Hosts>): void {
  stage('the sequencer becomes a cluster, which then gets a proxy', async (hosts) => {
    await runOnHost(hosts, 'node-3', `ip addr add ${old}/24 dev host0`)
    await writes({ 'nodes.2.address': old })(hosts, '')
    await migrates(hosts)
    await withRoute(hosts)
  })

  stage('init finds the proxy, also without the notes that earlier releases did not write', async (hosts) => {
    for (const name of ['edge', 'proxy-1']) {
      rmSync(hosts.runbook)
      await writeRunbook(hosts)
      expect(loadRunbook(hosts.runbook).traffic).toMatchObject({
        route: { port: 9090, listen: { port: 9090 }, proxies: [name] },
        hosts: [{ ssh: { host: addressOf('da') } }],
      })
      expect(readFileSync(hosts.runbook, 'utf8'), 'a member as a full node').not.toContain('/p2p/')
      await onAll(hosts, 'rm -rf /var/lib/evha/proxies')
    }
    expect((await check(hosts)).blockers).toEqual([])
  })

  stage('check and replace refuse a runbook without the proxy, and print its line', async (hosts) => {
    const whole = readFileSync(hosts.runbook, 'utf8')
    writeFileSync(hosts.runbook, whole.replace(/^traffic:\n( .*\n)+/m, ''))
    const { blockers } = await check(hosts)
    expect(blockers).toMatchObject([{ id: 'proxy-retired' }])
    const line = /traffic: .*\] \}/.exec(blockers[0]?.cure ?? '')?.[0] ?? expect.fail()
    expect((await expectExit(hosts, 3, 'replace RUNBOOK', 'replace')).said).toContain(line)
    // An operator's own ssh configuration has the keys.
    const keys = `identityFile: ${hosts.dir}/operator_key, knownHostsFile: ${hosts.dir}/known_hosts`
    appendFileSync(hosts.runbook, `${line.replace(/"(\w+)@(.*?)"/, `{ user: $1, host: $2, ${keys} }`)}\n`)
    expect((await check(hosts)).blockers).toEqual([])
  })

  stage('a member loses its address, takes one replace, and serves the users as leader', async (hosts) => {
    if ((await leaderOf(hosts)) === 'node-3')
      await expectExit(hosts, 0, 'restart RUNBOOK --node node-3', 'restart')
    await runOnHost(hosts, 'node-3', `ip addr del ${old}/24 dev host0; systemctl restart --no-block ev-node`)
    await writes({ 'nodes.2.address': addressOf('node-3') })(hosts, '')
    await unnoticed(hosts, async () => {
      const report = await expectReport(hosts, 0, 'replace RUNBOOK', 'replace')
      expect(report).toMatchObject({ outcome: 'replaced', nodesVoting: 3 })
      expect(report.leftBehind.join()).not.toContain('signer.json')
      await expectExit(hosts, 0, 'restart RUNBOOK --leader node-3', 'restart')
      expect((await check(hosts)).blockers).toEqual([])
    })
    expect(await leaderOf(hosts)).toBe('node-3')
  })
}
