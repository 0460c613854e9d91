// A runbook that does not fit the hosts, or that changes while its run is open.
import { rmSync } from 'node:fs'
import { expect } from 'vitest'
import { confirm, type Day, toFinishGate, toTheEnd, unit } from './day.ts'
import { day } from './days.ts'
import { before, fail } from './parts.ts'

const outside = '203.0.113.2'

for (const command of ['migrate', 'bootstrap'])
  day(`an address behind NAT blocks ${command}`, { isBare: command === 'bootstrap' }, async (today) => {
    today.set('nodes.1.address', outside)
    expect((await today.check(3)).blockers).toMatchObject([
      { id: 'address-not-on-host', host: 'node-2', cure: expect.stringContaining('has 10.0.0.2 (eth0)') },
    ])
    expect((await today.expectExit(3, `${command} RUNBOOK`)).said).toContain('on none of its interfaces')
  })

day('a host that cannot list its addresses is not said to lack one', async (today) => {
  today.host('node-2').programs.set('ip', () => 127)
  expect((await today.check(3)).blockers).toMatchObject([{ id: 'not-checked', host: 'node-2' }])
  await today.expectExit(3, `migrate RUNBOOK ${toTheEnd}`)
})

const migrate = `migrate RUNBOOK ${toFinishGate}`
const printed = (said: string, verb: string) =>
  new RegExp(`evha ${verb} [^\`]*?--state-dir [^ \`]+`).exec(said)?.[0] ?? expect.fail(said)

/** The sequencer makes blocks, and a second `resume` does not stop it either. */
async function refused(today: Day): Promise<string> {
  const { said } = await today.expectExit(3, `resume ${toTheEnd}`)
  expect(await today.nextBlock()).toBe('node-1 alone')
  const invocation = today.invocationOn('node-1')
  await today.expectExit(3, `resume ${toTheEnd}`)
  expect(today.invocationOn('node-1')).toBe(invocation)
  return said
}

day('an address is corrected after a failed attempt: the printed commands migrate', async (today) => {
  // As in a run of a release that did not look at the addresses.
  const { programs } = today.host('node-2')
  programs.set('ip', ({ io }) => {
    io.out.write(`2: eth0 inet ${outside}/24 src ${outside}\n`)
    return 0
  })
  const { spec } = today.host('node-2')
  Object.assign(today.host('node-2'), { spec: { ...spec, address: outside } })
  today.set('nodes.1.address', outside)
  today.set('staging', false)
  await today.expectExit(5, `${migrate} --waive-rehearsal Ada`, { warmPeers: before(fail) })
  programs.delete('ip')
  Object.assign(today.host('node-2'), { spec })
  today.set('nodes.1.address', spec.address)
  const invocation = today.invocationOn('node-1')
  const said = await refused(today)
  expect(said).toContain(`node-2.address (${outside}, now 10.0.0.2)`)
  await today.expectExit(5, printed(said, 'abort'))
  expect(today.invocationOn('node-1')).toBe(invocation)
  await today.expectExit(0, `${printed(said, 'migrate')} ${toTheEnd}`)
})

for (const [step, waitMs] of [
  ['fence', 0],
  ['finalSync', 0],
  ['finalSync', 90_000],
] as const)
  day(`an edit ${waitMs} ms after a kill at ${step}: the chain comes back, and stays`, async (today) => {
    await today.killed('before', step, migrate)
    await today.wait(waitMs)
    today.set('raft.port', 5002)
    expect(await refused(today)).toContain('raft.port (5001, now 5002)')
  })

day('a runbook with an error stops the run at its gate, but no abort', async (today) => {
  await today.expectExit(4, 'migrate RUNBOOK')
  today.set('nodes.1.adress', outside)
  expect(await refused(today)).toContain('adress')
  await today.expectExit(5, 'abort')
})

for (const key of ['raft.port', 'unknown'])
  day(`past the commit an edit of ${key} holds up neither the cluster nor a rollback`, async (today) => {
    await today.killed('before', 'startQuorum', migrate)
    today.set(key, 5002)
    expect((await today.expectExit(4, 'resume')).said).toContain('this run cannot')
    expect(await today.nextBlock()).toBe('the cluster')
    await today.expectExit(5, `rollback ${confirm('rollback')}`)
  })

day('resume takes a login and a budget once, and continues without the file', async (today) => {
  await today.expectExit(4, 'migrate RUNBOOK')
  today.set('nodes.1.ssh', 'ops@10.0.0.2')
  today.set('window.budgetSeconds', 77)
  expect((await today.expectExit(4, 'resume')).said).toMatch(
    /changes applied from .*ssh.user \(root, now ops\).*now 77/,
  )
  expect((await today.expectExit(4, 'resume')).said).not.toContain('changes applied from')
  rmSync(today.runbook)
  await today.resumedToTheEnd()
})

day('a login that leads to another host is not taken', async (today) => {
  await today.expectExit(4, 'migrate RUNBOOK')
  today.set('nodes.1.ssh', 'root@10.0.0.9')
  today.host('node-2').programs.set('ip', ({ io }) => {
    io.out.write('2: eth0 inet 10.0.0.9/24\n')
    return 0
  })
  expect(await refused(today)).toContain('leads to a host that lacks 10.0.0.2')
})

day('a workstation without the run is told of adopt by every command', async (today) => {
  await today.killed('before', 'finalSync', migrate)
  today.movesOn()
  for (const verb of ['resume', 'abort', 'rollback'])
    expect((await today.expectExit(2, verb)).said).toContain('evha adopt RUNBOOK')
  const { said } = await today.expectExit(7, migrate)
  expect(said).not.toContain('evha resume')
  for (const verb of ['resume', 'rollback', 'abort'])
    expect((await today.type(verb)).said, verb).toContain(`evha adopt ${today.runbook}`)
  await today.expectExit(4, `${printed(said, 'adopt')} ${toFinishGate}`)
  await today.resumedToTheEnd()
})

day('adopt brings the chain back with an edited runbook, and begins no attempt', async (today) => {
  await today.killed('before', 'finalSync', migrate)
  today.movesOn()
  today.set('nodes.1.address', outside)
  await today.expectExit(3, `adopt RUNBOOK ${toTheEnd}`)
  expect(await refused(today)).toContain('node-2.address')
})

day('an edit stops a restart before its approval, and not in its middle', async (today) => {
  await today.migrated()
  await today.expectExit(4, 'restart RUNBOOK')
  today.set('window.deadManSeconds', 21)
  const { said } = await today.expectExit(3, `resume ${confirm('restart')}`)
  await today.expectExit(5, printed(said, 'abort'))
  await today.killed('before', 'restartNode', `${printed(said, 'restart')} ${confirm('restart')}`)
  today.set('window.deadManSeconds', 22)
  expect((await today.expectExit(0, `resume ${confirm('restart')}`)).said).toContain('this run cannot')
})

day('with both peers off, check prints no round trip that it has not measured', async (today) => {
  today.cutOff('node-2', 'node-3')
  expect((await today.check(3)).facts).toContainEqual(['largest round trip', 'not measured'])
})

day(
  'a clone that runs as a sequencer too blocks the migration',
  { breaks: /^(height \d+ is signed twice|two write at once)/ },
  async (today) => {
    today.host('node-2').files.copyFrom(today.host('node-1').files)
    await today.runOnHost('node-2', `systemctl daemon-reload; systemctl start ${unit}`)
    const { blockers } = await today.check(3)
    expect(blockers.filter(({ host }) => host === 'node-2')).toMatchObject([
      { id: 'second-sequencer' },
      { id: 'node-key-shared' },
    ])
    expect((await today.expectExit(3, `migrate RUNBOOK ${toTheEnd}`)).said).toContain(
      'it runs as a sequencer too',
    )
    expect([today.isUp('node-1'), today.isUp('node-2')]).toEqual([true, true])
  },
)

day(
  'with the runbook from before a replacement, every command says so first',
  { hosts: 5 },
  async (today) => {
    today.names(1, 3, 4)
    await today.migrated()
    await today.runOnHost('node-4', `systemctl disable ${unit}; systemctl stop ${unit}`)
    today.names(1, 2, 3)
    await today.expectExit(0, `replace RUNBOOK ${confirm('replace')}`)
    // node-3 falls behind, so only node-2 can follow node-1 as the leader.
    for (const step of ['node-3 stop', 'node-1 stop', 'node-3 start', 'node-1 start']) {
      const [name = '', verb] = step.split(' ')
      await today.runOnHost(name, `systemctl ${verb} ${unit}`)
      await today.wait(10_000)
    }
    today.names(1, 3, 4)
    const unlisted = 'the cluster has members that the runbook does not name: node-2@'
    const { cause, findings } = await today.check(3)
    expect([cause, findings[0]]).toMatchObject([{ id: 'members-unlisted' }, { id: 'members-unlisted' }])
    expect(cause?.cure).toMatch(/^use the runbook .* Only if you want a cluster without node-2:/)
    expect((await today.expectExit(3, 'check RUNBOOK')).said).toMatch(`BAD every node: ${unlisted}`)
    for (const line of [
      'check RUNBOOK --fix --yes',
      'restart RUNBOOK',
      'drill RUNBOOK',
      'repair RUNBOOK node-4',
    ])
      expect((await today.expectExit(3, line)).said, line).toContain(unlisted)
    expect((await today.expectExit(3, 'replace RUNBOOK')).said).toMatch(
      /node-2 is being removed .* the leader would probably leave.* this runbook is outdated/,
    )
    expect(today.writer).toBe('node-2')
  },
)

day('check --fix notes no proxy of an outdated runbook on the members', { hosts: 5 }, async (today) => {
  today.names(1, 2, 3)
  await today.migrated()
  today.names(1, 2, 4)
  today.set('traffic', { port: 9090, proxies: [{ name: 'node-5', ssh: 'root@10.0.0.5' }] })
  await today.expectExit(3, 'check RUNBOOK --fix --yes')
  expect(today.host('node-1').files.exists('/var/lib/evha/proxies/node-5')).toBe(false)
})
