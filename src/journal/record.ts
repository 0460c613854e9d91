import * as z from 'zod'
import type { Failure } from '../base/errors.ts'

const count = z.int().min(0)
const failure = z.custom<Failure>((value) => typeof value === 'object' && value !== null && 'kind' in value)

/** The time at which a height was seen, epoch ms by this workstation's clock, and the height. */
export type HeightPoint = readonly [atMs: number, height: number]
const heightPoint = z.tuple([z.number(), count]).readonly() satisfies z.ZodType<HeightPoint>

/** The content of each record type. A new type needs a new row here. */
const bodies = {
  /** Always the first record: the run, its chain and its evha version. */
  header: z.object({
    run: z.string(),
    chain: z.string(),
    runbookDigest: z.string(),
    /** Where the operator keeps the runbook; absent in older journals. */
    runbookPath: z.string().exactOptional(),
    /** The run's procedure; absent in older journals, which are all migrations. */
    procedure: z.string().exactOptional(),
    /** The command line's options for the procedure; absent when there were none. */
    asked: z.unknown().exactOptional(),
    machineVersion: z.union([z.string(), z.number()]),
    graphHash: z.string(),
    evhaVersion: z.string(),
    /** Who typed the command, as user@workstation; absent in older journals. */
    by: z.string().exactOptional(),
    /** The words of the command line. */
    command: z.array(z.string()).readonly(),
  }),
  /** Before an effect, which may happen from here on. */
  intent: z.object({ step: z.string(), attempt: count, key: z.string() }),
  /** After the effect, with its result. An intent without an outcome has an unknown end. */
  outcome: z.object({
    step: z.string(),
    attempt: count,
    ok: z.boolean(),
    output: z.unknown().optional(),
    failure: failure.optional(),
  }),
  /** An event for the machine; replaying the events in order rebuilds its state. */
  event: z.object({ event: z.looseObject({ type: z.string() }) }),
  /** The approval of a gate. */
  approval: z.object({
    gate: z.string(),
    by: z.string(),
    /** `typed`, or `--confirm`. */
    how: z.string(),
    /** Digest of the fields to which the approval is bound. */
    digest: z.string(),
    chain: z.string(),
    /** The evidence that the gate showed. */
    evidence: z.unknown(),
    /** From the question to the answer; 0 when it was approved in advance. */
    waitedMs: z.number().nonnegative(),
  }),
  /** The heights that the run's steps read, only for the report's chart. */
  heights: z.object({ nodes: z.record(z.string(), z.array(heightPoint).readonly()).readonly() }),
  /** The start of a hook (`end` is null), or its end. Only the log has its output. */
  hook: z.object({
    hook: z.string(),
    attempt: count,
    /** How many times it was started in this attempt, with this one. */
    times: count,
    end: z.object({ exit: z.union([z.int(), z.string()]), durationMs: z.number().nonnegative() }).nullable(),
  }),
  note: z.object({ text: z.string(), data: z.unknown().optional() }),
  /** Another process continues the run. */
  resumed: z.object({
    pid: count,
    host: z.string(),
    user: z.string(),
    /** Its version; absent in older journals. */
    evhaVersion: z.string().exactOptional(),
  }),
  /** A process holds the run on a majority of the hosts; its records from here on belong to this epoch. */
  lease: z.object({ epoch: count, by: z.string() }),
  /** A process stops driving the run, for now or for good. */
  ended: z.object({
    outcome: z.string(),
    exitCode: z.int(),
    /** Who made blocks then, by the hosts' answers; absent when nobody asked them. */
    producing: z.unknown().optional(),
    /** Whether a finding stood that the run cures; absent when evha did not look. */
    cure: z.unknown().optional(),
  }),
} as const

type Bodies = { readonly [Type in keyof typeof bodies]: z.infer<(typeof bodies)[Type]> }

export type RecordType = keyof Bodies

/** The body of one type of record, without `type`. */
export type Body<Type extends RecordType> = Bodies[Type]

/** The input of a writer. */
export type Entry = { [Type in RecordType]: { readonly type: Type } & Bodies[Type] }[RecordType]

interface Envelope {
  /** 0 for the header, then one more each. */
  readonly seq: number
  /** sha256 of the line before, without its newline, in hex; zeros for the header. */
  readonly prev: string
  /** ISO time with milliseconds. */
  readonly at: string
}

/** A record in the journal. */
export type JournalRecord = {
  [Type in RecordType]: Envelope & { readonly type: Type } & Bodies[Type]
}[RecordType]

export type RecordOf<Type extends RecordType> = Extract<JournalRecord, { type: Type }>

/** Why a parsed line is not a record of this evha version; undefined when it is one. */
export function recordRefusal(parsed: Readonly<Record<string, unknown>>): string | undefined {
  const type = parsed['type']
  if (typeof type !== 'string' || !Object.hasOwn(bodies, type)) {
    return `its type ${JSON.stringify(type)} is not known to this version of evha`
  }
  if (typeof parsed['at'] !== 'string') return 'it has no time'
  const read = bodies[type as RecordType].safeParse(parsed)
  if (read.success) return undefined
  const [issue] = read.error.issues
  return `its ${issue?.path.map(String).join('.') || 'body'} is not what a record of type ${type} has`
}
