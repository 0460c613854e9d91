// The node's settings reach the members as the node reads them.
import { expect } from 'vitest'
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
