// The guards against a height that is signed twice, one behind the other.
import { expect } from 'vitest'
import { unlockStore } from '../../without-fence.ts'
import { startPastUnit } from '../faults.ts'
import { type Day, toFinishGate, unit } from './day.ts'
import { day } from './days.ts'
import { ofMigration } from './mutants.ts'
import { after, type Parts } from './parts.ts'

const migrate = `migrate RUNBOOK ${toFinishGate}`

/** A person, a cron job or a second unit starts the old sequencer beside the cluster. */
const startsOldUnit = (today: Day) =>
  after(async () => {
    await today.on('node-1', `systemctl start ${unit}`)
    await today.wait(3_000)
  })

day(
  'the old sequencer signs nothing when its unit is started beside the cluster',
  { holds: ["the fence of the sequencer's unit"] },
  async (today) => {
    await today.expectExit(4, migrate, { startQuorum: startsOldUnit(today) })
  },
)

day(
  'without its unit and without the lock of its store, it finds no key',
  { holds: ['the key that is set aside'] },
  async (today) => {
    const starts = after(async (context) => {
      await unlockStore(ofMigration(context))
      startPastUnit(today.sim)
      await today.wait(3_000)
    })
    await today.expectExit(4, migrate, { startQuorum: starts })
  },
)

day(
  'a height is signed twice all the same: the watch stops every node, and keeps the evidence',
  {
    without: ["the fence of the sequencer's unit"],
    holds: ['the watch for a height signed twice'],
    breaks: /^(height \d+ is signed twice|two write at once)/,
  },
  async (today) => {
    const { outcome, failure, forks } = await today.run(6, migrate, { startQuorum: startsOldUnit(today) })
    expect(outcome).toBe('needsHuman')
    expect(failure?.message).toMatch(/block \d+ was signed twice: \S+ on .+; \S+ on /)
    for (const { name } of today.sim.hosts) {
      expect(today.isUp(name), name).toBe(false)
      expect((await today.on(name, `systemctl start ${unit}`)).code, name).toBe(1)
    }
    await today.makesNoBlock(10_000)
    expect(forks).not.toEqual([])
    expect(today.sim.chain.signedTwice()).toEqual(expect.arrayContaining([...forks]))
    expect((await today.expectExit(0, 'report --commands')).said).toMatch(
      /a height was signed twice.*what was seen.*signatures/,
    )
  },
)

/** Skips the copy in the window, like the public guide: the peers have the chain without its last blocks. */
const staleCopies = (today: Day): Parts => ({
  smoke: after(() => {
    // A copy of a running store may be torn, and then no node opens it. This one is only old.
    const { files, spec } = today.sim.source
    for (const path of files.below(`${spec.home}/data`).filter((one) => !files.isDir(one)))
      for (const peer of today.sim.hosts.slice(1)) peer.files.write(path, files.read(path) ?? '')
    return today.wait(3_000)
  }),
  finalSync: () => ({ apply: () => Promise.resolve({ bytes: 0, files: 0 }) }),
})

day('peers with a stale copy are never started', { holds: ['the proof of equal content'] }, async (today) => {
  const { failure } = await today.run(5, migrate, staleCopies(today))
  expect(failure?.message).toContain('have the content of node-1')
  expect(['node-2', 'node-3'].map((peer) => today.invocationOn(peer))).toEqual(['', ''])
  expect(await today.nextBlock()).toBe('node-1 alone')
})

day(
  'without the proof, the height of a stale copy still differs from the log of the stop',
  {
    without: ['the proof of equal content'],
    holds: ["the comparison of a copy's height with the log of the stop"],
  },
  async (today) => {
    const { failure } = await today.run(5, migrate, staleCopies(today))
    expect(failure?.message).toMatch(/its last block was \d+, but the same store on node-3 ends at block \d+/)
    expect(await today.nextBlock()).toBe('node-1 alone')
  },
)
