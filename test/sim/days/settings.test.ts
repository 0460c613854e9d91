// The node's settings reach the members as the node reads them.
import { expect } from 'vitest'
import { parse } from 'yaml'
import { configValues } from '../../../src/evnode/config/text.ts'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'

const config = '/var/lib/ev-node/config/evnode.yaml'
const textOn = (today: Day, host: string, path = config) => today.host(host).files.read(path) ?? ''
const edits = (today: Day, host: string, from: string, to: string, path = config) =>
  today.host(host).files.write(path, textOn(today, host, path).replace(from, to))

day('dotted keys and bare numbers mean the same on the members', async (today) => {
  const odd = 'raft.enable: false\nda.auth_token:   0x1234567890abcdef # ours\n'
  edits(today, 'node-1', 'node:\n', `${odd}node:\n`)
  await today.migrated()
  for (const { name } of today.sim.hosts) {
    expect(textOn(today, name)).toContain(odd.replace('false', 'true'))
    expect(configValues(textOn(today, name)).get('da.auth_token')).toBe('1311768467294899695')
  }
})

day('a restart of a single sequencer names the line of its file that cannot be read', async (today) => {
  edits(today, 'node-1', 'node:\n', 'node:\n\tlazy_mode: false\n')
  const { stdout, stderr } = await today.type('restart RUNBOOK')
  expect(stdout + stderr).toMatch(/evnode.yaml cannot be read: line \d+/)
})

day('members that would publish to another namespace do not come to the gate', async (today) => {
  edits(today, 'node-1', 'da:\n', 'da:\n  data_namespace: edited-since-the-start\n')
  const { said } = await today.expectExit(1, 'migrate RUNBOOK')
  expect(said).toMatch(/would publish to another DA namespace than the live sequencer: its da.data_namespace/)
  edits(today, 'node-1', '  data_namespace: edited-since-the-start\n', '')
  expect((await today.run(4, 'resume')).state).toBe('gate.cutover')
})

day('a member with another namespace blocks check, and the leader keeps the lead', async (today) => {
  await today.migrated()
  const leader = today.sim.cluster.leader?.host.name
  const odd = leader === 'node-2' ? 'node-3' : 'node-2'
  edits(today, odd, 'namespace: sim-ns', 'namespace: other')
  const found = (await today.check(3)).findings.filter(({ id }) => id === 'settings-differ')
  expect(found).toMatchObject([{ host: odd, cure: expect.stringContaining('set da.namespace to sim-ns') }])
  const { said } = await today.expectExit(1, `restart RUNBOOK --leader ${odd} ${confirm('restart')}`)
  expect(said).toContain(`${odd} could be elected, and it has another da.namespace`)
  expect(today.sim.cluster.leader?.host.name).toBe(leader)
  await today.expectExit(5, 'abort')
  edits(today, odd, 'namespace: other', 'namespace: sim-ns')
  await today.check(0)
})

day('check names the namespace that the migration of an older evha has changed', async (today) => {
  await today.migrated()
  const kept = '/var/lib/evha/old/evnode.yaml'
  const changed = async (was: string, is: string) => {
    for (const { name, files } of today.sim.hosts)
      files.write(
        config,
        `${textOn(today, name).replace(/^da.forced.*\n/m, '')}da.forced_inclusion_namespace: ${is}\n`,
      )
    today.host('node-1').files.write(kept, `da:\n  forced_inclusion_namespace: ${was}\n`)
    const { stdout } = await today.type('check RUNBOOK --json')
    return stdout.match(/the migration has changed [^\n]*/g)?.[0]?.replaceAll(/\\?"|,/g, '')
  }
  const start = 'the migration has changed da.forced_inclusion_namespace from'
  expect(await changed('0x1234567890abcdef', '0x1234567890abce00')).toBe(
    `${start} 1311768467294899695 to 1311768467294899712`,
  )
  expect(await changed('006465766e6574', '.inf')).toBe(`${start} 006465766e6574 to +Inf`)
  expect(await changed('0123', '123')).toBe(`${start} 83 to 123`)
  expect(await changed('0123', '0123')).toBeUndefined()
  expect(await changed('0123', '7')).toBeUndefined()
  // Too large for a float, so the node reads it as text.
  expect(await changed('006465766e6574', '006465766e6574')).toBeUndefined()
})

day('check sees the store that a variable has moved', async (today) => {
  edits(
    today,
    'node-1',
    '[Service]\n',
    '[Service]\nEnvironmentFile=/etc/ev.env\n',
    `/etc/systemd/system/${unit}`,
  )
  today.host('node-1').files.write('/etc/ev.env', 'testapp_DB_PATH=db\ntestapp_LOG.LEVEL=info\n')
  await today.runOnHost('node-1', 'systemctl daemon-reload')
  const { findings } = await today.check(3)
  expect(findings.filter(({ level }) => level === 'blocks').map(({ id }) => id)).toEqual([
    'database-outside-home',
  ])
})

day("a setting that evha does not know passes at the binary's default", async (today) => {
  edits(today, 'node-1', 'node:\n', 'indexer:\n  depth: 7\n  name: ""\n  label: usual\nnode:\n')
  await today.check(0)
  edits(today, 'node-1', 'depth: 7', 'depth: 8')
  expect((await today.check(3)).blockers).toMatchObject([{ id: 'setting-unknown' }])
})

day(
  'a secret, a path and an address that evha does not know migrate after the printed line',
  async (today) => {
    const [secret, file] = ['hunter2-of-the-indexer', '/etc/indexer/client.pem']
    edits(
      today,
      'node-1',
      'node:\n',
      `indexer:\n  key: ${secret}\n  file: ${file}\n  at: 10.0.0.1:8000\nnode:\n`,
    )
    await today.runOnHost(
      'node-1',
      `mkdir -p /etc/indexer; echo ${secret} > ${file}; chmod 600 ${config} ${file}`,
    )
    const refused = await today.expectExit(3, 'migrate RUNBOOK')
    const [, line = ''] = /settings: (\{.*?\})/.exec(refused.said) ?? []
    expect(parse(line)).toEqual({
      'indexer.key': 'secret',
      'indexer.file': 'path',
      'indexer.at': 'ownAddress',
    })
    await today.type('abort')
    today.set('settings', parse(line))
    const outputs = [refused, await today.expectExit(0, 'plan RUNBOOK'), await today.migrated()]
    outputs.push(await today.expectExit(0, 'report --commands'), await today.expectExit(0, 'check RUNBOOK'))
    expect(JSON.stringify(outputs)).not.toContain(secret)
    for (const [k, { name, files }] of today.sim.hosts.entries()) {
      expect(configValues(textOn(today, name)).get('indexer.at')).toBe(`10.0.0.${k + 1}:8000`)
      expect(textOn(today, name, file)).toBe(`${secret}\n`)
      const holders = files.below('').filter((path) => files.read(path)?.includes(secret))
      expect(holders).toContain(config)
      expect(holders.filter((path) => ((files.at(path)?.mode ?? 0) & 0o044) !== 0)).toEqual([])
    }
    // A member without such a file is not stopped, because it would not come back.
    await today.runOnHost('node-2', `rm ${file}`)
    expect((await today.check(3)).blockers).toMatchObject([{ id: 'start-files-lost', host: 'node-2' }])
    const before = today.invocationOn('node-2')
    await today.expectExit(3, `drill RUNBOOK --node node-2 ${confirm('drill')}`)
    expect(today.invocationOn('node-2')).toBe(before)
  },
)

day('a restart stops no member while the last in its order could not start again', async (today) => {
  const file = '/etc/indexer.pem'
  await today.runOnHost('node-1', `echo pem > ${file}; echo 'indexer.file: ${file}' >> ${config}`)
  today.set('settings', { 'indexer.file': 'path' })
  await today.migrated()
  await today.runOnHost(today.writer, `rm ${file}`)
  const invocations = () => today.sim.hosts.map(({ name }) => today.invocationOn(name))
  const before = invocations()
  expect((await today.expectExit(3, `restart RUNBOOK ${confirm('restart')}`)).said).toContain(file)
  expect(invocations()).toEqual(before)
})
