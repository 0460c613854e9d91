// The node's settings reach the members as the node reads them.
import { expect } from 'vitest'
import { configValues } from '../../../src/evnode/config/text.ts'
import { type Day, unit } from './day.ts'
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
