// The hosts know more than the runbook, or than this evha: a newer release, a proxy, a member at another address.
import { expect } from 'vitest'
import { evhaRelease } from '../../../src/base/release.ts'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'

const note = '/var/lib/evha/release'
const guard = `/etc/systemd/system.attached/${unit}.d/evha-guard.sh`
const home = '/var/lib/ev-node'
const replace = `replace RUNBOOK ${confirm('replace')}`
const onAll = (today: Day, path: string) => [...new Set(today.sim.hosts.map(({ files }) => files.read(path)))]

day("an older evha replaces a newer one's guards only when it is told to", async (today) => {
  await today.migrated()
  expect(onAll(today, note)).toEqual([`${evhaRelease}\n`])
  // One host is enough, and 0.100 is newer than 0.99.
  const newer = evhaRelease.replace(/\.\d+\./, '.100.')
  await today.runOnHost('node-2', `echo ${newer} > ${note}`)
  for (const { name } of today.sim.hosts) await today.runOnHost(name, `echo '# newer' >> ${guard}`)
  const guards = onAll(today, guard)
  expect((await today.check(0)).findings).toContainEqual(
    expect.objectContaining({ id: 'evha-outdated', host: 'node-2' }),
  )
  expect((await today.expectExit(3, 'check RUNBOOK --fix --yes')).said).toContain(
    `install evha ${newer} or later`,
  )
  const { said } = await today.expectExit(3, `restart RUNBOOK ${confirm('restart')}`)
  expect(said).toContain('--confirm downgrade=CHAIN_ID')
  expect(said).toContain('changed: nothing')
  expect(onAll(today, guard)).toEqual(guards)

  await today.expectExit(5, `abort ${confirm('downgrade')}`)
  expect(onAll(today, note)).toEqual([`${newer}\n`])
  await today.expectExit(0, `check RUNBOOK --fix --yes ${confirm('downgrade')}`)
  expect(onAll(today, guard).join()).not.toContain('# newer')
  expect(onAll(today, note)).toEqual([`${evhaRelease}\n`])
})

day('check and replace refuse a runbook that lacks a proxy on another host', { hosts: 5 }, async (today) => {
  today.names(1, 2, 3)
  await today.migrated()
  const noted = 'mkdir /var/lib/evha/proxies; echo edge 9090 :80 ops@10.0.0.50 > /var/lib/evha/proxies/edge'
  await today.runOnHost('node-2', noted)
  const cure = 'traffic: { port: 9090, listen: 80, proxies: [{ name: edge, ssh: "ops@10.0.0.50" }] }'
  const { blockers } = await today.check(3)
  expect(blockers).toMatchObject([{ id: 'proxy-retired', cure: expect.stringContaining(cure) }])
  today.names(1, 2, 3, 4, 5)
  expect((await today.expectExit(3, replace)).said).toContain(cure)
  await today.runOnHost('node-2', blockers[0]?.cure.split('on each member: ')[1] ?? '')
  await today.expectExit(0, replace)
})

/** The host of node-3 gets another address, and the operator writes that into the runbook. */
async function moves(today: Day): Promise<void> {
  await today.migrated()
  const host = today.host('node-3')
  Object.assign(host, { spec: { ...host.spec, address: '10.0.0.33' } })
  today.set('nodes.2.address', '10.0.0.33')
  today.set('nodes.2.ssh', 'root@10.0.0.33')
}

day('a member whose address has changed takes one replace, and keeps name and key', async (today) => {
  await moves(today)
  const identity = today.host('node-3').files.read(`${home}/config/node_key.json`)
  today.set('nodes.2.da', { address: 'http://10.0.0.33:7980' })
  const report = await today.run(0, replace)
  expect(report).toMatchObject({ outcome: 'replaced', nodesVoting: 3, forks: [] })
  expect(report.leftBehind.join()).not.toMatch(/delete|no longer a member/)
  const { files } = today.host('node-3')
  expect(files.read(`${home}/config/node_key.json`)).toBe(identity)
  expect(files.read(`${home}/config/evnode.yaml`)).not.toMatch(/10\.0\.0\.3\b/)
  expect(files.read(`${home}/config/evnode.yaml`)).toContain('10.0.0.33:7980')
  await today.check(0)
  await today.runOnHost('node-1', `systemctl stop ${unit}`)
  expect(await today.nextBlock()).toBe('the cluster')
})

day('after an abort a member that has moved has its key, cannot start, and can move again', async (today) => {
  await moves(today)
  await today.expectExit(4, 'replace RUNBOOK')
  await today.expectExit(5, 'abort')
  expect(today.host('node-3').files.exists(`${home}/config/signer.json`)).toBe(true)
  expect((await today.on('node-3', `systemctl start ${unit}`)).code).toBe(1)
  await today.killed('after', 'layNew', replace)
  expect(await today.run(0, `resume ${confirm('replace')}`)).toMatchObject({ nodesVoting: 3 })
})

day('a new host does not get the name of a member that may come back', async (today) => {
  await moves(today)
  await today.runOnHost('node-3', `systemctl stop ${unit}; rm -rf ${home}`)
  expect((await today.expectExit(3, replace)).said).toContain('Give a new host a name of its own')
})
