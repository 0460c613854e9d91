import { hash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { advice, evha } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { makePrivateDirectory } from '../../journal/private-directory.ts'
import { writeNewFile } from '../../journal/write-file.ts'

/** What was rehearsed. A change of any part makes another migration; the digest covers exactly these parts. */
const subject = z.object({
  binarySha256: z.string(),
  /** Digest of the settings that decide how the node behaves. */
  settingsSha256: z.string(),
  /** The Raft timing from the runbook. */
  timing: z.string(),
  nodes: z.number(),
  evhaVersion: z.string(),
  /** Digest of the state machine. */
  graphHash: z.string(),
})
export type Subject = z.infer<typeof subject>

const spread = z.object({ p50Ms: z.number(), p95Ms: z.number(), samples: z.number() })
export type Spread = z.infer<typeof spread>

const record = z.object({
  version: z.literal(1),
  id: z.string(),
  at: z.string(),
  /** True when every part succeeded. */
  ok: z.boolean(),
  on: z.enum(['lab', 'staging']),
  /** True when the nodes were the lab's stand-ins. */
  standIn: z.boolean(),
  chain: z.string(),
  runbook: z.string(),
  /** The ids of its runs, which the state directory keeps like any others. */
  runs: z.array(z.string()),
  subject,
  digest: z.string(),
  /** How long each part of the window took, by name. */
  parts: z.record(z.string(), spread),
  gap: spread.nullable(),
  /** From the end of the budget to a new block of the single sequencer. */
  overrun: spread.nullable(),
  /** From the last block before the leader was killed to the first one after it. */
  failover: spread.nullable(),
  /** From the kill of the leader until every node voted again. */
  allVoting: spread.nullable(),
  /** From the approval of the rollback to a new block of the single sequencer. */
  rollback: spread.nullable(),
  /** The longest measured time to replay a block to an execution client, ms; absent on a chain without clients. */
  replayMsPerBlock: z.number().exactOptional(),
  /** The transactions that evha sent; absent when it sent none. */
  users: z.object({ sent: z.number(), refused: z.number(), lost: z.number() }).exactOptional(),
  /** What production has, and the throwaway chain lacked. */
  leftOut: z.array(z.string()).exactOptional(),
  /** A guard has held the build back; absent on the lab, which has no guard, and in older records. */
  buildProved: z.literal(true).exactOptional(),
  seededBytes: z.number(),
  /** Heights that were signed twice; there must be none. */
  signedTwice: z.array(z.number()),
  failure: z.string().nullable(),
})
export type RehearsalRecord = z.infer<typeof record>

/** sha256, hex, over the parts of the subject. */
export function subjectDigest(of: Subject): string {
  const { binarySha256, settingsSha256, timing, nodes, evhaVersion, graphHash } = of
  const fields = [binarySha256, settingsSha256, timing, nodes, evhaVersion, graphHash]
  return hash('sha256', JSON.stringify(fields))
}

const directory = (stateDir: string) => join(stateDir, 'rehearsals')

/** Keeps a record in the state directory; returns its path. */
export function keepRecord(stateDir: string, kept: RehearsalRecord): string {
  const dir = directory(stateDir)
  makePrivateDirectory(dir)
  const path = join(dir, `${kept.id}.json`)
  writeNewFile(path, `${JSON.stringify(kept, null, 2)}\n`)
  return path
}

/** Every record of a state directory, the newest first; other files are skipped. */
export function listRecords(stateDir: string): RehearsalRecord[] {
  const dir = directory(stateDir)
  if (!existsSync(dir)) return []
  return readdirSync(dir)
    .filter((name) => name.endsWith('.json'))
    .flatMap((name) => {
      const read = parsed(join(dir, name))
      return read === null ? [] : [read]
    })
    .sort((one, other) => (one.at < other.at ? 1 : -1))
}

/** The newest good record with that digest, or with its first digits, at least twelve. Throws EvhaError 'blocked'. */
export function findRecord(stateDir: string, wanted: string): RehearsalRecord {
  const again = advice`${evha('rehearse', { on: 'USER@HOST' })} makes one`
  const fitting = listRecords(stateDir).filter(
    ({ digest }) => wanted.length >= 12 && digest.startsWith(wanted),
  )
  // Releases up to 0.7.0 let a rehearsal pass that had lost transactions.
  const good = fitting.find(({ ok, users }) => ok && !users?.lost)
  if (good !== undefined) return good
  const [bad] = fitting
  if (bad !== undefined) {
    const why = bad.users?.lost ? `it lost ${bad.users.lost} of its transactions` : 'it was not finished'
    throw blocked(`the rehearsal ${bad.id} failed: ${bad.failure ?? why}`, again)
  }
  throw blocked(`there is no rehearsal ${wanted} in ${directory(stateDir)}`, again)
}

function parsed(path: string): RehearsalRecord | null {
  try {
    const read = record.safeParse(JSON.parse(readFileSync(path, 'utf8')))
    // A record that was edited is not valid.
    return read.success && subjectDigest(read.data.subject) === read.data.digest ? read.data : null
  } catch {
    return null
  }
}

/** Median and 95th percentile of the samples; null without samples. */
export function spreadOf(samples: readonly number[]): Spread | null {
  if (samples.length === 0) return null
  const sorted = samples.toSorted((one, other) => one - other)
  const at = (share: number) => sorted[Math.min(sorted.length - 1, Math.ceil(share * sorted.length) - 1)] ?? 0
  return { p50Ms: Math.round(at(0.5)), p95Ms: Math.round(at(0.95)), samples: sorted.length }
}
