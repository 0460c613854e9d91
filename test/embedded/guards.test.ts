// Each guard is removed once, and the stand-in then does the harm that the guard prevents.

import { readFileSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { offlineHeight } from '../../src/chain/offline-height.ts'
import { parseUnit, unitList } from '../../src/evnode/unit/unit.ts'
import { fullReportOf } from '../../src/run/report/full-report.ts'
import { fact } from '../../src/step/step.ts'
import { freshOf } from '../../src/steps/migrate/cutover/fresh.ts'
import { guardDir } from '../../src/steps/migrate/cutover/guard.ts'
import type { MigrationContext } from '../../src/steps/migrate/facts.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { SignatureWatch } from '../../src/steps/migrate/watch/signatures.ts'
import { nextBlockOf } from './chain.ts'
import { andThen, driveAlong, driveWith, type Lab, pause, type Replaced, withLab } from './lab.ts'

type Deed = (context: MigrationContext) => Promise<void>

/** Changes the hosts right after the commit. */
const afterTheCommit = (...deeds: readonly Deed[]): Replaced => ({
  startQuorum: {
    apply: andThen(steps.startQuorum.apply, async (context) => {
      for (const deed of deeds) await deed(context)
    }),
  },
})

/**
 * A person, a cron job or a second unit starts the old sequencer's unit. The run continues after its next block, or
 * after this time.
 */
const startsUnit =
  (lab: Lab, withinMs = 30_000): Deed =>
  async () => {
    await lab.on('node-1', 'systemctl start ev-node.service')
    await nextBlockOf(lab, 'node-1', withinMs)
  }

/** Removes the guard of the store, as a reboot of the host would. */
const guardGone: Deed = (context) => context.ops.killDetached(context.source.remote, guardDir(context))

/** The command of the old sequencer's unit, limited to this time. */
function pastItsUnit(lab: Lab, atMostS: number): string {
  const unit = readFileSync(`${lab.root}/node-1/etc/systemd/system/ev-node.service`, 'utf8')
  return `timeout ${atMostS} ${unitList(parseUnit(unit), 'Service', 'ExecStart')[0]}`
}

/** A cron job starts the old sequencer without its unit, and notes how it ended. */
const startsPastUnit =
  (lab: Lab, noted: string[]): Deed =>
  async () => {
    const { code, stdout, stderr } = await lab.on('node-1', pastItsUnit(lab, 20))
    noted.push(`${code} ${stdout}${stderr}`)
  }

/** Removes the fence and every check of it: permit, key, negative test, store guard. */
const withoutFence: Replaced = {
  fence: {
    precheck: () => Promise.resolve(),
    apply: () => Promise.resolve(undefined),
    verify: async (context: MigrationContext) => {
      await steps.fence.apply(context)
      const verdict = await steps.fence.verify(context)
      await giveBack(context)
      return verdict
    },
  },
  stopSource: {
    apply: fencedFor(async (context) => {
      const stopped = await steps.stopSource.apply(context)
      await freshOf(context).fence?.refusal
      return stopped
    }),
  },
  weighCommit: { verify: fencedFor((context) => steps.weighCommit.verify(context)) },
  decide: {
    apply: fencedFor(async (context) => {
      const decided = await steps.decide.apply(context)
      // The guard of the store must go too, because it alone would stop the old sequencer.
      await guardGone(context)
      return decided
    }),
  },
}

async function giveBack(context: MigrationContext): Promise<void> {
  await steps.unfence.apply(context)
}

function fencedFor<T>(work: (context: MigrationContext) => Promise<T>) {
  return async (context: MigrationContext): Promise<T> => {
    await steps.fence.apply(context)
    try {
      return await work(context)
    } finally {
      await giveBack(context)
    }
  }
}

test('with the fence, the old sequencer signs nothing when its unit is started beside the cluster; without the unit, it finds no key', () =>
  withLab(3, async (lab) => {
    const said: string[] = []
    const deeds = [startsUnit(lab, 2_000), guardGone, startsPastUnit(lab, said)]
    const end = await driveWith(lab, afterTheCommit(...deeds))
    expect(said).toEqual([expect.stringMatching(/^1 /)])
    expect(said.join()).toContain('key file not found')
    expect(end.outcome, end.failure?.message).toBe('migrated')
    expect(lab.signedTwice()).toEqual([])
  }))

/** Skips the copy in the window, like the public guide: the peers have the chain without its last blocks. */
const staleCopies = (lab: Lab): Replaced => ({
  smoke: {
    // The chain runs for a while after the last copy.
    apply: andThen(steps.smoke.apply, async (context) => {
      for (let k = 0; k < 3; k++) await nextBlockOf(lab, context.source.spec.name, 30_000)
    }),
  },
  finalSync: { apply: () => Promise.resolve({ bytes: 0, files: 0 }) },
})

/** The proof's output without its check. */
const withoutProof: Replaced = {
  proveEqual: {
    verify: (context: MigrationContext) =>
      Promise.resolve({
        done: true as const,
        output: {
          equal: context.peers.map((peer) => peer.spec.name),
          different: {},
          manifestSha256: '',
          refusal: 'not tried',
        },
      }),
  },
}

test('with the proof of equal content, peers with a stale copy are never started and the old sequencer continues', () =>
  withLab(3, async (lab) => {
    const end = await driveWith(lab, staleCopies(lab))
    expect(end.outcome).toBe('returned')
    expect(end.failure?.message).toContain('have the content of node-1')
    expect(lab.signedTwice()).toEqual([])
    for (const peer of ['node-2', 'node-3'])
      expect((await lab.on(peer, 'systemctl is-active ev-node.service')).code, peer).toBe(3)
  }))

/** Takes the height of a copy for that of the last block, whatever the log of the stop says. */
const withoutHeight: Replaced = {
  warmPeers: {
    apply: async (context: MigrationContext) => {
      const copy = context.peers.at(-1) ?? context.source
      const stopSource = { ...fact(context, 'stopSource'), height: await offlineHeight(context, copy) }
      return steps.warmPeers.apply({ ...context, facts: { ...context.facts, stopSource } })
    },
  },
}

test('without the proof, the height of a stale copy still differs from the log of the stop, and the old sequencer continues', () =>
  withLab(3, async (lab) => {
    const end = await driveWith(lab, { ...staleCopies(lab), ...withoutProof })
    expect(end.outcome).toBe('returned')
    expect(end.failure?.message).toMatch(
      /its last block was \d+, but the same store on node-3 ends at block \d+/,
    )
    expect(lab.signedTwice()).toEqual([])
  }))

test('without the proof and the height, a stale store leads and signs heights a second time', () =>
  withLab(3, async (lab) => {
    await driveWith(lab, { ...staleCopies(lab), ...withoutProof, ...withoutHeight })
    expect(lab.signedTwice()).not.toEqual([])
  }))

/** How many heights are signed twice a few blocks later. */
async function twiceLater(lab: Lab): Promise<number> {
  await pause(1_500)
  return lab.signedTwice().length
}

test('without the fence, the old sequencer started by hand beside the cluster signs heights a second time; the watch stops every node, and keeps the evidence', () =>
  withLab(3, async (lab) => {
    const never = new AbortController()
    const end = await driveAlong(lab, { ...withoutFence, ...afterTheCommit(startsUnit(lab)) }, never.signal)
    expect(end).toMatchObject({ outcome: 'needsHuman', exitCode: 6 })
    expect(end.failure?.message).toMatch(/block \d+ was signed twice: \S+ on .+; \S+ on /)
    for (const { name } of lab.hosts) {
      expect((await lab.on(name, 'systemctl is-active ev-node.service')).code, name).toBe(3)
      expect((await lab.on(name, 'systemctl start ev-node.service')).code, name).not.toBe(0)
    }
    const twice = lab.signedTwice()
    expect(twice.length).toBeGreaterThan(0)
    expect(await twiceLater(lab)).toBe(twice.length)
    const { report, evidence } = fullReportOf(lab.stateDir)
    expect(report.forks.length).toBeGreaterThan(0)
    expect(twice).toEqual(expect.arrayContaining([...report.forks]))
    const rows = evidence.find(({ title }) => title === 'a height was signed twice')?.rows ?? []
    expect(rows.map(([label]) => label)).toEqual(expect.arrayContaining(['what was seen', 'signatures']))
  }))

test('without the watch, the forked chain continues to sign heights a second time', () =>
  withLab(3, async (lab) => {
    const blind = vi.spyOn(SignatureWatch.prototype, 'twice').mockReturnValue([])
    const stop = new AbortController()
    const drive = driveAlong(lab, { ...withoutFence, ...afterTheCommit(startsUnit(lab)) }, stop.signal)
    try {
      await expect.poll(() => lab.signedTwice().length, { timeout: 60_000 }).toBeGreaterThan(0)
      const before = await twiceLater(lab)
      await expect.poll(() => lab.signedTwice().length, { timeout: 30_000 }).toBeGreaterThan(before)
    } finally {
      stop.abort()
      await drive
      blind.mockRestore()
    }
  }))
