// The workstation is killed, asleep or cut off in a migration. The hosts continue by themselves.
import { expect } from 'vitest'
import type { Remote } from '../../../src/remote/remote.ts'
import { untouched } from '../../../src/remote/untouched.ts'
import type { LockReport } from '../../../src/run/hold/lock-of.ts'
import type { Explanation } from '../../../src/run/report/explain.ts'
import { type Day, toFinishGate, toTheEnd, unit } from './day.ts'
import { day } from './days.ts'
import { after, atEnd, before, fail, type Part, type Parts } from './parts.ts'

const migrate = `migrate RUNBOOK ${toFinishGate}`
const deadMan = `evha-dead-man-${unit}`
/** The dead-man's ten seconds, the start of a node, an election and a block. */
const backMs = 16_000

day(
  'evha is killed while peers are warm: the old sequencer produces again, and resume migrates',
  { holds: ["the source's dead-man", "a peer's dead-man"] },
  async (today) => {
    await today.killed('after', 'warmPeers', migrate)
    expect(await today.nextBlock(backMs)).toBe('node-1 alone')
    await today.until('the end of the warm node', () => !today.isUp('node-2'), 2_000)
    expect((await today.on('node-2', `systemctl start ${unit}`)).code).toBe(1)
    expect((await today.resumedToTheEnd()).attempt).toBe(2)
    for (const { name, systemd } of today.sim.hosts) expect(systemd.service(deadMan), name).toBeNull()
  },
)

day('evha is killed after each step of the window, in one attempt after the other', async (today) => {
  let line = migrate
  for (const step of ['arm', 'fence', 'stopSource', 'finalSync', 'proveEqual', 'warmPeers', 'weighCommit']) {
    await today.killed('after', step, line)
    await today.wait(backMs)
    expect(await today.nextBlock(2_000), step).toBe('node-1 alone')
    // It records that the hosts went back.
    await today.type('resume')
    line = `resume ${toFinishGate}`
  }
  await today.resumedToTheEnd()
})

for (const [when, step] of [
  ['after', 'decide'],
  ['before', 'startQuorum'],
  ['after', 'startQuorum'],
  ['after', 'startRest'],
] as const)
  day(
    `evha is killed ${when} ${step}: the cluster produces, and resume starts the others`,
    { hosts: 5, holds: step === 'decide' ? ["the source's dead-man after the commit"] : [] },
    async (today) => {
      await today.killed(when, step, migrate)
      expect(today.decision).toMatch(/^committed/)
      expect(await today.nextBlock(backMs)).toBe('the cluster')
      expect((await today.resumedToTheEnd()).attempt).toBe(1)
    },
  )

day(
  'a dead-man that acts after the commit makes node-1 a member, while evha is at work',
  { holds: ["the compare-and-set of the source's dead-man"] },
  async (today) => {
    await today.expectExit(1, migrate, { startRest: before(() => today.wait(backMs).then(fail)) })
    expect(today.node('node-1').isSingle).toBe(false)
    expect(today.host('node-1').systemd.service(deadMan)?.isUp).toBe(false)
    await today.resumedToTheEnd()
  },
)

day('the dead-man was stopped by hand: the chain is down until an abort', async (today) => {
  await today.killed('before', 'finalSync', migrate)
  await today.runOnHost('node-1', `systemctl stop ${deadMan}`)
  await today.makesNoBlock(60_000)
  await today.expectExit(5, 'abort')
  expect(await today.nextBlock()).toBe('node-1 alone')
})

day('node-1 reboots in the window, with evha alive and with evha dead: it produces again', async (today) => {
  today.set('window.deadManSeconds', 30)
  const reboots = () => today.sim.reboot(today.host('node-1'), 3_000)
  expect((await today.run(5, migrate, { warmPeers: after(reboots) })).outcome).toBe('returned')
  expect(await today.nextBlock()).toBe('node-1 alone')
  await today.killed('after', 'proveEqual', `resume ${toFinishGate}`)
  reboots()
  // The deadline is 30 s away, so only the reboot can be the cause.
  expect(await today.nextBlock(10_000)).toBe('node-1 alone')
  await today.resumedToTheEnd()
})

for (const laterMs of [0, 100, 200, 300, 400, 500, 3_000])
  day(`the dead-man is due ${laterMs} ms before the commit: one of the two wins`, async (today) => {
    const deadline = `${today.host('node-1').spec.paths.run}/dead-man.deadline`
    const isDue = before(async () => {
      // No further heartbeat counts.
      for (let waitedMs = 0; waitedMs <= laterMs; waitedMs += 10) {
        today.host('node-1').files.write(deadline, '0\n')
        if (waitedMs < laterMs) await today.wait(10)
      }
    })
    const { code } = await today.type(migrate, { decide: isDue })
    expect([code, today.decision.split(' ')[0], await today.nextBlock()]).toBeOneOf([
      ...(laterMs < 3_000 ? [[4, 'committed', 'the cluster']] : []),
      [5, 'returned', 'node-1 alone'],
    ])
  })

day(
  'killed in the window: explain sees no producer, then node-1 again, and its commands work',
  async (today) => {
    const explained = async () =>
      JSON.parse((await today.expectExit(0, 'explain --json')).stdout) as Explanation
    await today.killed('after', 'warmPeers', migrate)
    const down = await explained()
    expect(down).toMatchObject({ state: 'window.warm', producing: { by: 'nobody' } })
    await today.nextBlock(backMs)
    const back = await explained()
    expect(back).toMatchObject({ state: 'window.warm', producing: { by: 'single', node: 'node-1' } })
    expect(back.says).toContain('the hosts have gone back')
    expect(back.choices.map(({ command }) => command.split(' ')[1])).toEqual(['resume', 'abort'])
    for (const { command } of back.choices)
      await today.expectExit(command.includes('resume') ? 4 : 5, command)
    await today.expectExit(0, 'explain --state gate.commit')
    await today.migrated()
    expect((await today.expectExit(0, 'explain')).said).toMatch(/running now the cluster produces, block \d+/)
  },
)

/** node-2 must stop its member by itself, because nobody can reach it. */
for (const [when, cuts] of Object.entries<(cut: () => void, today: Day) => Parts>({
  'before the warm nodes start': (cut) => ({ proveEqual: after(cut) }),
  'while they start': (cut, today) => ({ warmPeers: before(() => today.sim.timeline.in(150, cut)) }),
  'after they have started': (cut) => ({ warmPeers: after(cut) }),
}))
  day(`a peer is cut off ${when}: the run returns, and migrates with the link back`, async (today) => {
    const parts = cuts(() => today.cutOff('node-2'), today)
    expect((await today.run(5, migrate, parts)).outcome).toBe('returned')
    expect(await today.nextBlock()).toBe('node-1 alone')
    await today.until('the end of the warm node', () => !today.isUp('node-2'), backMs)
    expect((await today.on('node-2', `systemctl start ${unit}`)).code).toBe(1)
    today.reconnect()
    expect((await today.resumedToTheEnd()).attempt).toBe(2)
  })

/** node-2 ends its dead-man for the decision, but its link is cut before it can answer. */
const answerLost =
  (today: Day): Part =>
  (real) => ({
    apply: (context) => {
      const losing = (remote: Remote): Remote => ({
        ...untouched(remote),
        stream: (command, signal) => remote.stream(command, signal),
        send: (file, path, signal) => remote.send(file, path, signal),
        async run(command, signal) {
          const outcome = await remote.run(command, signal)
          if (!command.says.startsWith('disarm the dead-man')) return outcome
          today.cutOff('node-2')
          return { kind: 'unknown', why: 'linkLost', message: 'the link was cut', durationMs: 0 }
        },
      })
      const peers = context.peers.map(({ spec, remote }) => ({
        spec,
        remote: spec.name === 'node-2' ? losing(remote) : remote,
      }))
      return real.apply({ ...context, peers, nodes: [context.source, ...peers] })
    },
  })

day(
  'a peer is cut off when its dead-man ends: the run returns, reports the member, and stops it later',
  async (today) => {
    await today.expectExit(5, migrate, { decide: answerLost(today) })
    expect(await today.nextBlock()).toBe('node-1 alone')
    expect(today.isUp('node-2')).toBe(true)
    expect((await today.expectExit(0, 'report --commands')).said).toContain('node-2: not reached. A node')
    today.reconnect()
    await today.expectExit(5, 'abort')
    expect(today.isUp('node-2')).toBe(false)
  },
)

/** The window fails with node-2 warm; node-2 is out of reach until the others are proved stopped. */
function awayForAWhile(today: Day): Parts {
  return {
    warmPeers: after(fail),
    revokePermits: before(async () => {
      today.cutOff('node-2')
      // The dead-man switches would act before evha has given up on the host.
      for (const name of ['node-1', 'node-2']) await today.runOnHost(name, `systemctl stop ${deadMan}`)
    }),
    stopRaft: atEnd(() => today.reconnect()),
  }
}

day(
  'a peer that answers again before its dead-man is ended has its member stopped first',
  { holds: ['the stop of a member before its dead-man ends'] },
  async (today) => {
    await today.expectExit(5, migrate, awayForAWhile(today))
    expect(await today.nextBlock()).toBe('node-1 alone')
    expect(today.isUp('node-2')).toBe(false)
  },
)

day(
  'without that, evha still starts no sequencer beside the member',
  {
    without: ['the stop of a member before its dead-man ends'],
    holds: ['the look for a running member before the sequencer starts'],
    breaks: /gets its permit back/,
  },
  async (today) => {
    const { failure } = await today.run(1, migrate, awayForAWhile(today))
    expect(failure?.message).toBe(`node-2: ${unit} runs; evha does not start node-1 beside it`)
    expect(today.isUp('node-1')).toBe(false)
  },
)

day(
  'killed after the commit: another workstation releases the lock and adopts; the first one learns of it',
  async (today) => {
    await today.killed('before', 'startQuorum', migrate)
    const laptop = today.movesOn()
    const lock = JSON.parse((await today.type('lock RUNBOOK --json')).stdout) as LockReport
    expect(lock).toMatchObject({ state: 'held', epoch: 1, unfinished: 'decide', here: null })
    await today.expectExit(2, 'lock release RUNBOOK --holder somebody@else')
    expect((await today.expectExit(4, 'lock release RUNBOOK')).said).toContain(`--holder ${lock.by}`)
    const released = await today.expectExit(0, `lock release RUNBOOK --holder ${lock.by} --json`)
    expect(JSON.parse(released.stdout)).toMatchObject({ state: 'released' })

    const adopted = await today.run(0, `adopt RUNBOOK ${toTheEnd}`)
    expect(adopted).toMatchObject({ run: lock.run, outcome: 'migrated', nodesVoting: 3 })
    expect(adopted.said).toMatch(/read the journal and 3 copies on the hosts in \d+\.\d s/)
    expect(adopted.said).toContain('the last process ended during decide, which cannot be undone')

    today.at = laptop
    expect((await today.expectExit(0, 'resume')).said).toContain('this run is finished already')
    expect([...laptop.disk.files.keys()].filter((path) => path.endsWith('.superseded'))).toHaveLength(1)
  },
)

for (const [when, step, away] of [
  ['after', 'copySigner', []],
  ['before', 'smoke', ['node-4', 'node-5']],
  ['after', 'stopSource', ['node-4', 'node-5']],
  ['after', 'warmPeers', []],
  ['after', 'decide', ['node-4', 'node-5']],
  ['before', 'startRest', ['node-1', 'node-5']],
] as const)
  day(
    `killed ${when} ${step}, and adopted without ${away.join(' and ') || 'a lost host'}: the run reaches its end`,
    { hosts: 5 },
    async (today) => {
      await today.killed(when, step, migrate)
      today.movesOn()
      today.cutOff(...away)
      const { said } = await today.type(`adopt RUNBOOK ${toFinishGate}`)
      expect(Number(/copies on the hosts in (\d+\.\d) s/.exec(said)?.[1]), said).toBeLessThan(10)
      await today.nextBlock()
      today.reconnect()
      expect(await today.run(0, `adopt RUNBOOK ${toTheEnd}`)).toMatchObject({
        outcome: 'migrated',
        nodesVoting: 5,
      })
    },
  )

day('lock offers a way to continue a run only while that run is open', async (today) => {
  await today.expectExit(4, 'migrate RUNBOOK')
  const first = today.movesOn()
  const desk = today.at
  expect((await today.expectExit(0, 'lock RUNBOOK')).said).toContain('evha adopt')
  today.at = first
  await today.expectExit(5, 'abort')
  for (const at of [first, desk]) {
    today.at = at
    expect((await today.expectExit(0, 'lock RUNBOOK')).said).not.toMatch(/evha (adopt|resume)/)
  }
})
