import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import {
  keepRecord,
  listRecords,
  type RehearsalRecord,
  spreadOf,
  subjectDigest,
} from '../../src/run/state/rehearsal-record.ts'
import { heldToRehearsal, rehearsedFor } from '../../src/run/state/rehearsed.ts'
import { subjectOf } from '../../src/run/state/subject.ts'
import { runbookFromText } from '../../src/runbook/load.ts'
import type { StepContext } from '../../src/step-kit/step.ts'
import type { MigrationSteps } from '../../src/steps/migrate/facts.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { recording } from '../remote/recording.ts'

let stateDir: string
beforeEach(() => {
  stateDir = mkdtempSync(join(tmpdir(), 'evha-rehearsed-'))
})
afterEach(() => rmSync(stateDir, { recursive: true }))

const text = readFileSync(join(import.meta.dirname, '..', '..', 'runbooks', 'single-to-ha.yaml'), 'utf8')
const runbook = runbookFromText(text, 'runbook.yaml')
const seen = { binarySha256: 'aa', settingsSha256: 'bb' }
const subject = subjectOf(runbook, seen)

function kept(changed: Partial<RehearsalRecord> = {}): RehearsalRecord {
  const record: RehearsalRecord = {
    version: 1,
    id: `rehearsal-${Math.random()}`,
    at: '2026-11-25T00:00:00Z',
    ok: true,
    on: 'staging',
    standIn: false,
    chain: 'c',
    runbook: 'r',
    runs: ['x'],
    subject,
    digest: subjectDigest(subject),
    parts: {},
    gap: null,
    overrun: null,
    failover: null,
    allVoting: null,
    rollback: null,
    seededBytes: 0,
    signedTwice: [],
    failure: null,
    ...changed,
  }
  keepRecord(stateDir, record)
  return record
}

const asked = (digest: string) => ({ stateDir, rehearsal: { kind: 'named', digest } as const })

test('production needs a rehearsal or a waiver with a name; staging needs neither', () => {
  expect(() => rehearsedFor(runbook, { stateDir })).toThrow(/the migration of my-chain needs a rehearsal/)
  expect(rehearsedFor({ ...runbook, staging: true }, { stateDir })).toBeNull()
  const waived = rehearsedFor(runbook, { stateDir, rehearsal: { kind: 'waived', by: 'Ada L.' } })
  expect(waived).toEqual({ waivedBy: 'Ada L.' })
})

test('the flag or the runbook names it, by at least its first twelve digits', () => {
  const { digest, id } = kept()
  expect(rehearsedFor(runbook, asked(digest))).toMatchObject({ digest, record: id })
  expect(rehearsedFor({ ...runbook, rehearsal: digest.slice(0, 12) }, { stateDir })).toMatchObject({ digest })
  expect(() => rehearsedFor(runbook, asked(digest.slice(0, 11)))).toThrow(/there is no rehearsal/)
  expect(() => rehearsedFor(runbook, asked('0'.repeat(64)))).toThrow(/there is no rehearsal 0+ in/)
})

test('a failed rehearsal does not count, nor does a record that was edited by hand', () => {
  const { digest, id } = kept({ ok: false, failure: 'the leader did not come back' })
  expect(() => rehearsedFor(runbook, asked(digest))).toThrow(/failed: the leader did not come back/)
  const path = join(stateDir, 'rehearsals', `${id}.json`)
  const other = JSON.parse(readFileSync(path, 'utf8')) as RehearsalRecord
  writeFileSync(path, JSON.stringify({ ...other, ok: true, subject: { ...subject, binarySha256: 'cc' } }))
  expect(listRecords(stateDir)).toEqual([])
  expect(() => rehearsedFor(runbook, asked(digest))).toThrow(/no rehearsal/)
})

test.each([
  ['binarySha256', { ...seen, binarySha256: 'zz' }, /the node's binary differs/],
  ['settingsSha256', { ...seen, settingsSha256: 'zz' }, /the node's settings differs?/],
])('check compares the hosts with the rehearsed %s', async (_key, found, says) => {
  kept()
  const rehearsed = rehearsedFor(runbook, asked(subjectDigest(subject)))
  const real: MigrationSteps = {
    ...steps,
    check: { ...steps.check, verify: () => Promise.resolve({ done: true, output: found } as never) },
  }
  const context = { runbook } as StepContext
  await expect(heldToRehearsal(real, rehearsed).check.verify(context)).rejects.toThrow(says)
  // Without it nobody would notice.
  await expect(real.check.verify(context)).resolves.toMatchObject({ done: true })
  await expect(heldToRehearsal(real, { waivedBy: 'Ada' }).check.verify(context)).resolves.toMatchObject({
    done: true,
  })
})

test.each([
  [{ buildProved: true }, ['aa']],
  [{}, []],
] as const)('after a rehearsal with %j the members record the builds %j', async (proof, builds) => {
  const rehearsed = rehearsedFor(runbook, asked(kept(proof).digest))
  const remote = recording('node-1')
  const context = {
    runbook,
    nodes: [{ spec: runbook.source, remote }],
    now: Date.now,
  } as unknown as StepContext
  const idle: MigrationSteps = { ...steps, soak: { ...steps.soak, apply: async () => ({}) } }
  await heldToRehearsal(idle, rehearsed).soak.apply(context)
  expect(remote.commands.map(({ argv }) => argv.at(-1))).toEqual(builds)
})

test('another number of nodes or another timing is another migration', () => {
  const digest = subjectDigest(subject)
  expect(subjectDigest(subjectOf({ ...runbook, nodes: runbook.nodes.slice(0, 3) }, seen))).not.toBe(digest)
  const timing = { heartbeatMs: 1, electionMs: 2, leaseMs: 1, sendMs: 1 }
  expect(subjectDigest(subjectOf({ ...runbook, raft: { ...runbook.raft, timing } }, seen))).not.toBe(digest)
})

test('median and 95th percentile come from the measured values', () => {
  expect(spreadOf([])).toBeNull()
  expect(spreadOf([5])).toEqual({ p50Ms: 5, p95Ms: 5, samples: 1 })
  expect(spreadOf(Array.from({ length: 100 }, (_, i) => i + 1))).toEqual({
    p50Ms: 50,
    p95Ms: 95,
    samples: 100,
  })
})

test('a rehearsal that has lost transactions permits no migration, also if an older evha let it pass', () => {
  const { digest } = kept({ users: { sent: 506, refused: 0, lost: 2 } })
  expect(() => rehearsedFor(runbook, asked(digest))).toThrow('failed: it lost 2 of its transactions')
  const { id } = kept({ users: { sent: 506, refused: 1, lost: 0 } })
  expect(rehearsedFor(runbook, asked(digest))).toMatchObject({ record: id })
})
