// What an operator types around the gates of a migration, and what may go wrong while one waits.
import { expect, vi } from 'vitest'
import { stuck } from '../../../src/step-kit/run-command.ts'
import { recipe } from '../../documented.ts'
import { confirm, toFinishGate, toTheEnd, unit } from './day.ts'
import { day } from './days.ts'
import { after, before } from './parts.ts'

day('nothing continues without its approval, and a command at the wrong time is refused', async (today) => {
  const sequencer = today.invocationOn('node-1')
  const half = await today.run(4, `migrate RUNBOOK ${confirm('cutover')}`)
  expect([half.state, half.said]).toEqual([
    'gate.cutover',
    expect.stringContaining('--confirm cutover does not count here'),
  ])
  expect((await today.expectExit(2, 'resume --confirm cutover=other-chain')).said).toContain('other-chain')
  expect((await today.expectExit(2, `rollback ${confirm('rollback')}`)).said).toContain('evha abort')
  expect((await today.expectExit(2, 'migrate RUNBOOK')).said).toMatch(/is not finished.*evha resume/)
  expect(today.invocationOn('node-1')).toBe(sequencer)

  const approves = recipe('evha resume --json --confirm cutover=CHAIN_ID --confirm commit=CHAIN_ID')
  await today.expectExit(4, approves.join(' ').replaceAll('CHAIN_ID', 'sim-chain'))
  expect((await today.expectExit(2, 'abort')).said).toContain('point of no return')
  expect((await today.expectExit(0, recipe('evha explain').join(' '))).said).toContain('the cluster produces')
  expect((await today.run(4, 'rollback')).state).toBe('gate.rollback')
  expect(await today.nextBlock()).toBe('the cluster')
  await today.expectExit(5, `rollback ${confirm('rollback')}`)
  expect((await today.expectExit(2, 'rollback')).said).toContain(
    'the chain is back on the single sequencer already',
  )
})

day('a second workstation is refused by the claim on the sequencer', async (today) => {
  const { run } = await today.run(4, 'migrate RUNBOOK')
  const advice = async () => (await today.check(3)).blockers.find(({ id }) => id === 'other-run')?.cure
  expect(await advice()).toMatch(new RegExp(`^\`evha resume ${run}.*evha abort ${run}`))
  today.movesOn()
  expect(await advice()).toMatch(/^`evha adopt /)
  expect((await today.expectExit(7, 'migrate RUNBOOK')).said).toContain('claimed by the run sim-chain-')
})

day('a run is put away only when its hosts are gone, and only by the name of its chain', async (today) => {
  const { run } = await today.run(4, 'migrate RUNBOOK')
  expect((await today.expectExit(3, `put-away ${run} --chain sim-chain`)).said).toContain(`evha abort ${run}`)
  today.cutOff('node-1', 'node-2', 'node-3')
  await today.expectExit(4, `put-away ${run}`)
  await today.expectExit(2, `put-away ${run} --chain another`)
  await today.expectExit(0, `put-away ${run} --chain sim-chain --json`)
  expect((await today.expectExit(0, `report ${run}`)).said).toContain('was put away at')
})

day(
  'a disk fills and a port is taken while the cutover gate waits: the chain does not stop',
  async (today) => {
    const [peer, sequencer] = [today.host('node-3'), today.invocationOn('node-1')]
    await today.expectExit(4, 'migrate RUNBOOK')
    const refusal = async () => (await today.run(1, `resume ${toFinishGate}`)).failure?.message
    peer.freeBytes = 0
    expect(await refusal()).toMatch(/^node-3: only 0 bytes are free/)
    peer.freeBytes = 1e12
    peer.isRaftPortTaken = true
    expect(await refusal()).toMatch(/^node-3: another process already listens/)
    peer.isRaftPortTaken = false
    expect(today.invocationOn('node-1')).toBe(sequencer)
    await today.resumedToTheEnd()
  },
)

day('without a block of the cluster on DA the finish gate stays shut', async (today) => {
  const { chain } = today.sim
  const refusing = vi.spyOn(chain, 'daTick')
  const refuses = after(() => refusing.mockImplementation(() => void chain.da.push([])))
  const waits = await today.run(4, `migrate RUNBOOK ${toTheEnd}`, { decide: refuses })
  expect([waits.state, waits.said]).toEqual(['gate.finish', expect.stringMatching(/block \d+ is not on DA/)])
  refusing.mockRestore()
  await today.resumedToTheEnd()
})

day('a stall after the commit is in the report', async (today) => {
  await today.migrated('at the finish gate')
  for (const verb of ['stop', 'start']) {
    for (const { name } of today.sim.hosts) await today.runOnHost(name, `systemctl ${verb} ${unit}`)
    await today.wait(30_000)
  }
  const { stalls = [] } = await today.resumedToTheEnd()
  expect(Math.max(...stalls.map(({ durationMs }) => durationMs))).toBeGreaterThan(30_000)
})

day('a runbook for an existing chain begins no new one', async (today) => {
  expect((await today.expectExit(2, 'bootstrap RUNBOOK')).said).toMatch(
    /is for an existing chain.*evha init --new/,
  )
})

day('the abort of a run that has turned back does not end with evha resume', async (today) => {
  const full = stuck('node-2: its disk is full', 'make room; then `evha resume`')
  const finalSync = before(() => Promise.reject(full))
  expect((await today.expectExit(5, `migrate RUNBOOK ${toFinishGate}`, { finalSync })).said).toContain(
    full.hint,
  )
  const { said } = await today.expectExit(5, 'abort')
  expect(said).toContain('next: make room')
  expect(said).not.toContain('evha resume')
})

day('the abort of a run that was killed in its window does not end with evha resume', async (today) => {
  await today.killed('after', 'finalSync', `migrate RUNBOOK ${toFinishGate}`)
  expect((await today.expectExit(5, 'abort')).said).not.toContain('evha resume')
})

day(
  'an outdated plan is refused also while a finding blocks, which may be gone a moment later',
  async (today) => {
    const plan = today.runbook.replace('runbook.yaml', 'plan.json')
    await today.expectExit(0, `plan RUNBOOK --out ${plan}`)
    const { files, spec } = today.host('node-1')
    files.write(spec.binary, `${files.read(spec.binary)} rebuilt`)
    expect((await today.expectExit(2, `migrate ${plan}`)).said).toContain(
      'the binary of the node has changed',
    )
    today.cutOff('node-2')
    expect((await today.expectExit(3, `migrate ${plan}`)).said).toContain(
      'cannot compare the hosts with the plan',
    )
  },
)

day(
  'without a terminal the printed `watch --set-up` has a place for the URL that it cannot ask for',
  async (today) => {
    const { said } = await today.expectExit(
      0,
      `migrate RUNBOOK ${['cutover', 'commit', 'finish'].map((gate) => confirm(gate)).join(' ')}`,
    )
    expect(said).toMatch(/webhook as URL: evha watch \S+ --set-up URL/)
  },
)
