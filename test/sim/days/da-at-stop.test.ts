// DA falls silent after a gate has been approved. evha then stops no chain that it could not start again.
import { expect } from 'vitest'
import { confirm, type Day, toFinishGate } from './day.ts'
import { day } from './days.ts'
import { before, type Part } from './parts.ts'

const migrate = `migrate RUNBOOK ${toFinishGate}`
const notStopped = /DA on \S+ has not answered .* evha has not stopped the chain/

const silences = ({ sim }: Day): Part =>
  before(() => {
    sim.daIsSilent = true
  })

/** Types the command, and sees that each node is still the process that it was. Returns what evha said. */
async function stopsNobody(today: Day, code: number, line: string, parts: Record<string, Part>) {
  const running = today.sim.nodes()
  const { said } = await today.expectExit(code, line, parts)
  expect(running.filter((node) => today.sim.nodeOn(node.host) !== node)).toHaveLength(0)
  await today.nextBlock(3_000)
  return said
}

for (const step of ['arm', 'stopSource'])
  day(`DA is silent from ${step} on: the migration goes back before the stop`, async (today) => {
    expect(await stopsNobody(today, 5, migrate, { [step]: silences(today) })).toMatch(notStopped)
    today.sim.daIsSilent = false
    await today.resumedToTheEnd()
  })

day('slow preparations leave too little of the budget: the chain is not stopped', async (today) => {
  // Half of the budget is left, and the last copy is predicted to need more.
  const dawdles: Part = (real) => ({
    apply: async (context) => {
      await today.wait((context.windowDeadlineMs ?? 0) - context.now() - 15_000)
      const weighCutover = { parts: [{ name: 'sync', p50Ms: 20_000 }] }
      return real.apply({ ...context, facts: { ...context.facts, weighCutover } })
    },
  })
  expect(await stopsNobody(today, 5, migrate, { stopSource: dawdles })).toContain(
    'too little of the downtime budget',
  )
})

const restart = `restart RUNBOOK ${confirm('restart')}`

day('DA falls silent before a restart of all: no member stops', async (today) => {
  await today.migrated()
  const said = await stopsNobody(today, 5, `${restart} --together`, { haltAll: silences(today) })
  expect(said).toMatch(notStopped)
  // A halt is meant to leave the chain down.
  await today.expectExit(4, `${restart} --halt`)
})

day(
  'DA falls silent before a replacement or the restart of the leader: no member stops',
  { hosts: 5 },
  async (today) => {
    today.names(1, 2, 3)
    await today.migrated()
    const ofLeader = `${restart} --node ${today.writer}`
    expect(await stopsNobody(today, 1, ofLeader, { restartNode: silences(today) })).toMatch(notStopped)
    await today.type('abort')
    today.sim.daIsSilent = false
    today.names(1, 2, 3, 4, 5)
    const replace = `replace RUNBOOK ${confirm('replace')}`
    expect(await stopsNobody(today, 1, replace, { stopMembers: silences(today) })).toMatch(notStopped)
  },
)

day('DA falls silent before the restart of a single sequencer: it keeps running', async (today) => {
  await today.runOnHost('node-1', 'mkdir -p /bin; : > /bin/bash; chmod 755 /bin/bash')
  expect(await stopsNobody(today, 1, restart, { switchVersion: silences(today) })).toMatch(notStopped)
})
