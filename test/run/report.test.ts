import { expect, test } from 'vitest'
import type { JournalRecord } from '../../src/journal/record.ts'
import { clientsIn, figuresOf, ownOverhead } from '../../src/run/procedures/migration-figures.ts'
import type { MigrationFacts } from '../../src/steps/migrate/facts.ts'

const outcome = (step: string) => ({ type: 'outcome', step, ok: true }) as unknown as JournalRecord
const resumed = { type: 'resumed' } as unknown as JournalRecord
const records = [outcome('stopSource'), outcome('startQuorum')]

/** A window in which the hosts' clocks are this far ahead of the workstation's. */
function window(sourceAheadMs: number, peerAheadMs: number): Partial<MigrationFacts> {
  const at = 1_000_000
  return {
    stopSource: {
      height: 9,
      stopAtMs: at - 200 + sourceAheadMs,
      exitAtMs: at + sourceAheadMs,
      exitHereMs: at,
    },
    warmPeers: {
      warm: ['node-2', 'node-3'],
      started: {
        'node-2': {
          invocation: '2',
          startedAtMs: at + 300 + peerAheadMs,
          raftStartedAtMs: at + 700 + peerAheadMs,
        },
        'node-3': { invocation: '3', startedAtMs: at + 310, raftStartedAtMs: at + 600 },
      },
    },
    startQuorum: {
      quorum: [],
      last: 'node-4',
      startedAtMs: at + 1_000 + peerAheadMs,
      startedHereMs: at + 1_000,
    },
  }
}

test("evha's own part is measured by one clock, whatever the hosts' clocks show", () => {
  const aheads: readonly (readonly [number, number])[] = [
    [0, 0],
    [30_000, 0],
    [0, -3_600_000],
  ]
  for (const [source, peer] of aheads) expect(ownOverhead(records, window(source, peer), 0)).toBe(600)
  expect(ownOverhead(records, window(0, 0), 250)).toBe(350)
})

test("evha's own part is unknown when it would be longer than the whole gap", () => {
  const ownIn = (gapMs: number) => {
    const soak = { lastBlockTimeMs: 0, firstBlockTimeMs: gapMs } as MigrationFacts['soak']
    return figuresOf({ ...window(0, 0), soak }, records).ownOverheadMs
  }
  expect([ownIn(2_000), ownIn(500)]).toEqual([600, null])
})

test('there is no own part if another process or workstation continued in between, or an end was not seen', () => {
  const [stopped, started] = [outcome('stopSource'), outcome('startQuorum')]
  expect(ownOverhead([stopped, resumed, started], window(0, 0), 0)).toBeNull()
  expect(ownOverhead([resumed, stopped, started, resumed], window(0, 0), 0)).toBe(600)
  const { startQuorum: _, ...without } = window(0, 0)
  expect(ownOverhead(records, without, 0)).toBeNull()
})

test('the report has the last look at the execution clients, and no such field on a chain without them', () => {
  const look = (height: number) => ({
    'node-1': { height, hash: '0xab', why: height === 3 ? 'it stays' : '' },
  })
  const facts = { proveEqual: { clients: look(1) }, verifyElection: { clients: look(2) } }
  expect(clientsIn({ seeBlock: {} })).toEqual({})
  expect(clientsIn(facts)).toEqual({ clients: [{ node: 'node-1', height: 2, hash: '0xab', why: null }] })
  const soaked = { ...facts, soak: { clients: look(3) } }
  expect(clientsIn(soaked).clients).toMatchObject([{ height: 3, why: 'it stays' }])
  expect(clientsIn({ ...soaked, seeSingleBlock: { clients: look(4) } }).clients).toMatchObject([
    { height: 4 },
  ])
})
