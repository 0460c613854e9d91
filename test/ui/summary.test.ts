import { expect, test } from 'vitest'
import { plain } from '../../src/ui/style.ts'
import { summaryText } from '../../src/ui/summary.ts'
import { migrated, waiting } from './examples.ts'

test('a migrated chain in a few lines', () => {
  expect(summaryText(migrated)).toBe(`lab-chain was migrated from a single sequencer to a cluster.
Seen 2026-01-31 12:03:04 UTC: the cluster produces, block 48300: 5 of 5 nodes answer as members, node-2 leads.
  last old height       48213
  first cluster height  48214
  downtime              5.1 s
  evha's own part       312 ms
  predicted downtime    4.9 s
  voting members        5 of 5
  block hashes          unbroken
  heights signed twice  none
`)
})

test.each([
  ['migrated', 48_214, /\n {2}downtime +5\.1 s, and up to 45\.1 s with the stall that followed\n/],
  ['rolledBack', 48_214, /rollback downtime +5\.1 s, and up to 45\.1 s with the stall that followed\n/],
  ['migrated', 48_215, /\n {2}downtime +5\.1 s\n/],
] as const)(
  '%s, with a stall after block %i: it counts if it may hide the first block',
  (outcome, lastHeight, row) => {
    const stalls = [{ lastHeight, lastBlockAt: '2026-01-31T12:02:05.120Z', durationMs: 40_000 }]
    const endedBy = outcome === 'migrated' ? 'cluster' : 'rollback'
    const standstills = migrated.standstills.map((one) => ({ ...one, endedBy }) as const)
    expect(summaryText({ ...migrated, outcome, stalls, standstills }, plain, 100)).toMatch(row)
  },
)

test('figures from stand-ins are labelled as such', () => {
  expect(summaryText({ ...migrated, standIn: true })).toContain('The nodes were simulated by the lab')
})

test('on a terminal no line is wider than it', () => {
  const lines = summaryText({ ...migrated, standIn: true }, plain, 60).split('\n')
  expect(lines.filter((line) => line.length > 60)).toEqual([])
  expect(lines).toContain('apply to the real node.')
})

test('a run without measurements shows no figures', () => {
  expect(summaryText(waiting)).toBe('The migration of lab-chain waits for your approval.\n')
})

test('a returned attempt shows no figures', () => {
  const text = summaryText({ ...waiting, outcome: 'returned', lastOldHeight: 377 })
  expect(text.trimEnd().split('\n')).toHaveLength(1)
})

test('after a replacement it says what is left to do on the hosts that have left', () => {
  const replaced = {
    ...migrated,
    procedure: 'replace' as const,
    leftBehind: ['node-4: delete its signer.json'],
  }
  expect(summaryText(replaced)).toContain('\nnode-4: delete its signer.json\n')
})
