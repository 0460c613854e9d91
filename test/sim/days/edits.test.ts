import { expect } from 'vitest'
import { environmentFile, makeEdit, withEnvironment } from '../editor.ts'
import { junk } from '../node.ts'
import { confirm, type Day, toFinishGate, unit } from './day.ts'
import { day } from './days.ts'
import { after, atStart } from './parts.ts'

// The cases behind editor.test.ts, with what the operator reads and types.

const [config, unitFile] = ['/var/lib/ev-node/config/evnode.yaml', `/etc/systemd/system/${unit}`]
const [passphrase, key] = ['/etc/ev-node/passphrase', '/var/lib/ev-node/config/signer.json']
const [resume, rollback] = [`resume ${toFinishGate}`, `rollback ${confirm('rollback')}`]
const recover = `recover RUNBOOK ${confirm('recover')}`

const textOn = (today: Day, path: string, host = 'node-1') => today.host(host).files.read(path) ?? ''
const everywhere = (today: Day, path: string) => today.sim.hosts.map(({ name }) => textOn(today, path, name))
const writes = (today: Day, path: string, text: string, host = 'node-1') =>
  today.host(host).files.write(path, text)
const appends = (today: Day, path: string, text: string, host = 'node-1') =>
  today.host(host).files.write(path, text, true)
const setsDa = (today: Day, line: string, host = 'node-1') =>
  writes(today, config, textOn(today, config, host).replace('da:\n', `da:\n  ${line}\n`), host)
const invocations = (today: Day) => today.sim.hosts.map(({ name }) => today.invocationOn(name))

day(
  'a comment in the unit at the gate, then Ctrl-C in the window: the sequencer is back with that comment',
  async (today) => {
    await today.expectExit(4, 'migrate RUNBOOK')
    appends(today, unitFile, '# managed\n')
    expect((await today.expectExit(4, resume)).said).toContain(
      `node-1: ${unitFile} has changed: only comments`,
    )
    await today.type(resume, { stopSource: after(() => today.pressCtrlC()) })
    expect(await today.nextBlock()).toBe('node-1 alone')
    await today.expectExit(5, 'abort')
    expect(textOn(today, unitFile)).toContain('# managed')
  },
)

day(
  'changes at the gate are shown without secrets, reach every member, and outlast a rollback',
  async (today) => {
    withEnvironment(today.sim.source)
    await today.expectExit(4, 'migrate RUNBOOK')
    setsDa(today, 'max_submit_attempts: 55\n  auth_token: second-secret')
    writes(today, environmentFile, 'TOKEN=second-secret\n')
    const { said, state } = await today.run(4, resume)
    expect(state).toBe('gate.cutover')
    expect(said).toContain('da.max_submit_attempts (absent) -> 55, da.auth_token (absent) -> [redacted]')
    expect(said).toContain(`node-1: ${environmentFile} has changed`)
    expect(said + (await today.expectExit(0, 'report --commands')).said).not.toContain('second-secret')
    expect((await today.run(4, resume)).outcome).toBe('migrated')
    expect(everywhere(today, config).filter((text) => text.includes('attempts: 55'))).toHaveLength(3)
    expect(everywhere(today, environmentFile)).toEqual(Array(3).fill('TOKEN=second-secret\n'))
    await today.expectExit(5, rollback)
    expect(textOn(today, config)).toContain('attempts: 55')
  },
)

day("a peer keeps its own edit, but not the sequencer's configuration", async (today) => {
  await today.expectExit(4, 'migrate RUNBOOK')
  setsDa(today, 'max_submit_attempts: 7', 'node-3')
  const ofSequencer = textOn(today, config)
  writes(today, config, ofSequencer, 'node-2')
  await today.expectExit(4, resume)
  await today.resumedToTheEnd()
  expect(textOn(today, config, 'node-3')).toContain('attempts: 7')
  expect(textOn(today, `${config}.evha-edited`, 'node-2')).toBe(ofSequencer)
})

day('an abort keeps and names the edit of a file that it removes from a peer', async (today) => {
  await today.expectExit(4, 'migrate RUNBOOK')
  appends(today, unitFile, '# mine\n', 'node-2')
  expect((await today.run(5, 'abort')).notes?.join()).toContain(`${unitFile}.evha-edited`)
  expect(textOn(today, `${unitFile}.evha-edited`, 'node-2')).toContain('# mine')
})

for (const path of [config, passphrase, '/usr/local/bin/testapp'])
  day(`a broken ${path} refuses the cutover, and the printed command undoes that`, async (today) => {
    await today.expectExit(4, 'migrate RUNBOOK')
    const before = [invocations(today), textOn(today, path, 'node-2')]
    writes(today, path, junk)
    const { failure } = await today.run(3, resume)
    expect(failure?.message).toContain('the single sequencer could not start again')
    expect([invocations(today), textOn(today, path, 'node-2')]).toEqual(before)
    await today.runOnHost('node-1', /on node-1: `(.*?)`/.exec(failure?.hint ?? '')?.[1] ?? 'false')
    await today.resumedToTheEnd()
  })

day(
  'a key that goes between the approval and the fence stops nothing',
  { holds: ['the last comparison of the files before the fence'] },
  async (today) => {
    const before = invocations(today)
    const { said } = await today.type(`migrate RUNBOOK ${toFinishGate}`, {
      arm: atStart(() => writes(today, key, junk)),
    })
    expect(invocations(today)).toEqual(before)
    expect(said).toContain(`${key} has changed since its trial`)
  },
)

day(
  'the dead-man switch sets a broken evnode.yaml aside, and evha says so later',
  { holds: ['the restoring of tried files', 'the copy of an edited file'] },
  async (today) => {
    await today.killed('after', 'finalSync', `migrate RUNBOOK ${toFinishGate}`)
    writes(today, config, junk)
    expect(await today.nextBlock()).toBe('node-1 alone')
    expect(textOn(today, `${config}.evha-edited`)).toBe(junk)
    expect((await today.run(5, 'abort')).notes?.join()).toContain(`${config}.evha-edited`)
  },
)

day('a rollback keeps new settings and names an edited unit, also the second time', async (today) => {
  await today.migrated('at the finish gate')
  setsDa(today, 'max_submit_attempts: 55')
  appends(today, unitFile, '# managed\n')
  expect((await today.expectExit(4, 'rollback')).said).toMatch(
    /gets the present da.max_submit_attempts.*ev-node.service was edited/,
  )
  await today.expectExit(5, rollback)
  expect(textOn(today, config)).toContain('attempts: 55\n')
  expect(textOn(today, `${unitFile}.evha-edited`)).toContain('# managed')
  appends(today, unitFile, '# later\n')
  await today.runOnHost('node-1', 'systemctl daemon-reload')
  const files = [textOn(today, config), textOn(today, unitFile)]
  await today.migrated('at the finish gate')
  await today.expectExit(5, rollback)
  expect([textOn(today, config), textOn(today, unitFile)]).toEqual(files)
})

for (const [line, copyStep] of [
  [rollback, 'restoreBest'],
  [recover, 'copyBest'],
] as const) {
  const [name] = line.split(' ')
  day(`${name} stops nothing when the sequencer could not start, and needs no fallback`, async (today) => {
    await today.migrated('at the finish gate')
    const [before, right] = [invocations(today), textOn(today, passphrase)]
    for (const host of today.sim.hosts) writes(today, passphrase, junk, host.name)
    expect((await today.expectExit(3, line)).said).toMatch(
      /node-1: .*passphrase\. So the single sequencer could not start/,
    )
    expect(invocations(today)).toEqual(before)
    writes(today, passphrase, right)
    expect((await today.expectExit(4, name === 'rollback' ? name : 'resume')).said).toContain(
      'no fallback node-2',
    )
    await today.type(`resume ${confirm(name ?? '')}`)
    expect(await today.nextBlock()).toBe('node-1 alone')
  })

  day(
    `${name} returns to the cluster when the sequencer loses its key before the point of no return`,
    async (today) => {
      await today.migrated('at the finish gate')
      const spoils = atStart(() => makeEdit({ hosts: [today.sim.source], file: 'key', how: 'replaces' }))
      const { said, code } = await today.type(line, { [copyStep]: spoils })
      expect(said).toContain('so evha returns to the cluster')
      expect([code, await today.nextBlock()]).toEqual([name === 'rollback' ? 3 : 5, 'the cluster'])
    },
  )
}

day('three ends with one error end the wait; check names it, and the cure stays', async (today) => {
  await today.migrated('at the finish gate')
  const right = textOn(today, key)
  let struckMs = 0
  const removes = after(() => {
    struckMs = today.sim.timeline.now
    today.host('node-1').files.remove(key)
  })
  const { failure } = await today.run(1, rollback, { startSingle: removes })
  expect(failure?.message).toContain(
    'node-1: the node has exited 3 times with the same error: key file not found',
  )
  expect(today.sim.timeline.now - struckMs).toBeLessThan(30_000)
  expect((await today.check(3)).blockers[0]).toMatchObject({
    id: 'sequencer-down',
    what: expect.stringContaining('key file not found'),
  })
  writes(today, key, right)
  appends(today, config, '# my cure\n')
  await today.runOnHost('node-1', `systemctl stop ${unit}`)
  await today.expectExit(5, 'resume')
  expect(textOn(today, config)).toContain('# my cure')
})

day('check names the error of a sequencer that ends at each start, and no rate of blocks', async (today) => {
  writes(today, passphrase, junk)
  await today.runOnHost('node-1', `systemctl restart ${unit}`)
  await today.wait(5_000)
  const { said } = await today.expectExit(3, 'check RUNBOOK')
  expect(said).toContain(`the sequencer makes no block: failed to load ${passphrase}`)
  expect(said).not.toMatch(/node\.rpc|a second now/)
})

for (const together of ['', ' --together'])
  day(`restart${together} keeps an edit from the time at its gate`, async (today) => {
    await today.migrated()
    await today.expectExit(4, `restart RUNBOOK --config log.level=debug${together}`)
    setsDa(today, 'max_submit_attempts: 55', 'node-2')
    if (together !== '') await today.expectExit(4, `resume ${confirm('restart')}`)
    await today.expectExit(0, `resume ${confirm('restart')}`)
    expect(textOn(today, config, 'node-2')).toMatch(/attempts: 55.*level: debug/s)
  })

day('an abort of a halt keeps the edit of a file that it replaces', async (today) => {
  await today.migrated()
  await today.expectExit(4, `restart RUNBOOK --halt --config log.level=debug ${confirm('restart')}`)
  appends(today, config, '# in the halt\n')
  expect((await today.expectExit(5, 'abort')).said).toContain(`${config}.evha-edited`)
  expect(textOn(today, `${config}.evha-edited`)).toContain('# in the halt')
  expect(await today.nextBlock()).toBe('the cluster')
})

day('a file of variables that others can write blocks a migration, and a cluster', async (today) => {
  withEnvironment(today.sim.source)
  for (const isCluster of [false, true]) {
    await today.runOnHost('node-1', `chmod 666 ${environmentFile}`)
    const blockers = [{ id: 'environment-writable', host: 'node-1' }]
    expect(await today.check(3)).toMatchObject({ isCluster, blockers })
    await today.runOnHost('node-1', `chmod 600 ${environmentFile}`)
    if (!isCluster) await today.migrated()
  }
})
