// The settings of a node's database, and the record of the chain's DA namespaces.
import { expect } from 'vitest'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'

const [config, record] = ['/var/lib/ev-node/config/evnode.yaml', '/var/lib/evha/namespaces']
const all = ['node-1', 'node-2', 'node-3']

function edits(today: Day, host: string, from: string, to: string, path = config): void {
  const { files } = today.host(host)
  expect(files.read(path)).toContain(from)
  files.write(path, (files.read(path) ?? '').replace(from, to))
}

const recorded = (today: Day) =>
  all.map((host) => /^da.namespace (.*)/.exec(today.host(host).files.read(record) ?? '')?.[1])
const thrice = (value: string | undefined) => all.map(() => value)
const followerIn = (today: Day) => (today.sim.cluster.leader?.host.name === 'node-2' ? 'node-3' : 'node-2')

day(
  'a threshold under which a kill loses blocks is refused wherever it enters, and its cure works',
  async (today) => {
    const low = 'db_path: data\ndb_value_threshold: 8\n'
    edits(today, 'node-1', 'db_path: data\n', low)
    expect((await today.check(3)).findings).toContainEqual(
      expect.objectContaining({ id: 'node-setting', what: 'db_value_threshold is 8' }),
    )
    edits(today, 'node-1', low, 'db_path: data\n')
    await today.migrated()
    const { said } = await today.expectExit(3, 'restart RUNBOOK --config db_value_threshold=0x1')
    expect(said).toContain('after the change db_value_threshold is 1')
    await today.expectExit(5, 'abort')
    edits(today, 'node-2', ' start ', ' start --evnode.db_value_threshold 11 ', `/etc/systemd/system/${unit}`)
    await today.runOnHost('node-2', 'systemctl daemon-reload')
    const { cure = '' } = (await today.check(3)).findings.find(({ id }) => id === 'node-setting') ?? {}
    await today.expectExit(0, `${cure.replace(/^evha |;.*/g, '')} ${confirm('restart')}`)
    await today.check(0)
  },
)

day('a member with another namespace is not restarted, does not start, and check says why', async (today) => {
  await today.migrated()
  expect(recorded(today)).toEqual(thrice('sim-ns'))
  const odd = followerIn(today)
  edits(today, odd, 'namespace: sim-ns', 'namespace: other')
  const { said } = await today.expectExit(1, `restart RUNBOOK --node ${odd} ${confirm('restart')}`)
  expect([said, today.isUp(odd)]).toEqual([expect.stringContaining('would not start'), true])
  await today.expectExit(5, 'abort')
  await today.runOnHost(odd, `systemctl restart ${unit} || :`)
  expect(today.isUp(odd)).toBe(false)
  expect((await today.check(3)).findings.filter(({ host }) => host === odd)).toMatchObject([
    { id: 'settings-differ', cure: expect.stringMatching(/set da.namespace to sim-ns.*systemctl restart/) },
  ])
  edits(today, odd, 'namespace: other', 'namespace: sim-ns')
  await today.runOnHost(odd, `systemctl restart ${unit}`)
  expect(today.isUp(odd)).toBe(true)
})

day('a planned change of the namespace renews the record, and so does its undoing', async (today) => {
  await today.migrated()
  const changes = (from: string, to: string) => {
    for (const host of all) edits(today, host, `namespace: ${from}`, `namespace: ${to}`)
  }
  changes('sim-ns', 'second')
  await today.expectExit(0, `restart RUNBOOK --together ${confirm('restart')}`)
  expect(recorded(today)).toEqual(thrice('second'))
  await today.expectExit(4, `restart RUNBOOK --halt ${confirm('restart')}`)
  changes('second', 'third')
  await today.expectExit(0, `resume ${confirm('start')}`)
  expect(recorded(today)).toEqual(thrice('third'))
  changes('third', 'sim-ns')
  await today.expectExit(0, `restart RUNBOOK ${confirm('restart')}`)
  expect(recorded(today)).toEqual(thrice('sim-ns'))
})

day('check --fix and repair give a member the record, and a recovery removes it', async (today) => {
  await today.migrated()
  for (const host of all) today.host(host).files.remove(record)
  // Two members would start with another namespace than they run with, so the chain's is unknown.
  for (const host of all.slice(1)) edits(today, host, 'namespace: sim-ns', 'namespace: other')
  await today.type('check RUNBOOK --fix --yes')
  expect(recorded(today)).toEqual(thrice(undefined))
  for (const host of all.slice(1)) edits(today, host, 'namespace: other', 'namespace: sim-ns')
  await today.type('check RUNBOOK --fix --yes')
  expect(recorded(today)).toEqual(thrice('sim-ns'))
  const away = followerIn(today)
  await today.runOnHost(away, `systemctl stop ${unit}`)
  edits(today, away, 'sim-ns', 'earlier', record)
  await today.expectExit(0, `repair RUNBOOK ${away} ${confirm('repair')}`)
  expect(recorded(today)).toEqual(thrice('sim-ns'))
  for (const host of all) await today.runOnHost(host, `systemctl stop ${unit}`)
  await today.expectExit(0, `recover RUNBOOK ${confirm('recover')}`)
  expect(recorded(today)).toEqual(thrice(undefined))
})
