import { readFileSync, statSync } from 'node:fs'
import { readJournal } from '../../journal/read-journal.ts'
import type { Entry, JournalRecord, RecordOf } from '../../journal/record.ts'
import type { RunFiles } from '../../journal/runs.ts'
import { begin, type RunEvent, replay, type Snapshot } from '../../machine/decider.ts'
import { type LoadedRunbook, runbookFromText } from '../../runbook/load.ts'
import { procedureIn } from '../procedures/procedure-in.ts'

/** A run on the disk, read without its lock. */
export interface StoredRun {
  readonly files: RunFiles
  readonly header: RecordOf<'header'>
  readonly records: readonly JournalRecord[]
  readonly runbook: LoadedRunbook
}

/** Reads a run without changing it; an incomplete last line is left out. */
export function readRun(files: RunFiles): StoredRun {
  const { header, records } = readJournal(files.dir)
  return {
    files,
    header,
    records,
    runbook: runbookOf(files, records),
  }
}

/**
 * The run's copy of its runbook. It has the path of the operator's own file while that is unchanged, because printed
 * commands name the path, and some of them edit the file.
 */
export function runbookOf(files: RunFiles, records: readonly JournalRecord[]): LoadedRunbook {
  const copy = runbookFromText(readFileSync(files.runbook, 'utf8'), files.runbook)
  const own = records[0]?.type === 'header' ? records[0].runbookPath : undefined
  const path = own !== undefined && hasText(own, copy.text) ? own : copy.path
  return withRaisedBudget({ ...copy, path }, records)
}

function hasText(path: string, text: string): boolean {
  try {
    // A pipe or a device would never end.
    const stat = statSync(path)
    return stat.isFile() && stat.size === Buffer.byteLength(text) && readFileSync(path, 'utf8') === text
  } catch {
    return false
  }
}

const budgetText = 'the budget of the window was changed'

/** The record of `resume --budget`. */
export const budgetNote = (seconds: number): Entry => ({ type: 'note', text: budgetText, data: seconds })

/** The run's runbook with the budget that its journal names last. */
export function withRaisedBudget(runbook: LoadedRunbook, records: readonly JournalRecord[]): LoadedRunbook {
  const last = records.findLast((record) => record.type === 'note' && record.text === budgetText)
  if (last?.type !== 'note' || typeof last.data !== 'number') return runbook
  return { ...runbook, window: { ...runbook.window, budgetSeconds: last.data } }
}

interface Replayed {
  readonly input: ReturnType<typeof inputOf>
  readonly count: number
  readonly last: JournalRecord | undefined
  readonly snapshot: Snapshot
}

/** A resume needs the state several times, and records are only ever added, so each replay continues the last one. */
const replays = new WeakMap<readonly JournalRecord[], Replayed>()

/** The machine as the journal left it: replays every outcome and event once through the pure transition. */
export function snapshotOf(stored: {
  readonly records: readonly JournalRecord[]
  readonly runbook: InputOf
}): Snapshot {
  const { records } = stored
  const input = inputOf(stored.runbook)
  const before = replays.get(records)
  const from = before !== undefined && goesOn(before, records, input) ? before : null
  const start = from?.snapshot ?? begin(input, procedureIn(records).machine)
  const snapshot = replay(start, records.slice(from?.count ?? 0).flatMap(eventOf))
  replays.set(records, { input, count: records.length, last: records.at(-1), snapshot })
  return snapshot
}

const goesOn = (
  { input, count, last }: Replayed,
  records: readonly JournalRecord[],
  now: Replayed['input'],
) =>
  records[count - 1] === last &&
  input.chain === now.chain &&
  input.source === now.source &&
  input.nodes === now.nodes

/** The machine's input from a runbook. */
type InputOf = Pick<LoadedRunbook, 'chain' | 'source' | 'nodes'>

export function inputOf(runbook: InputOf): Parameters<typeof begin>[0] {
  return { chain: runbook.chain, source: runbook.source.name, nodes: runbook.nodes.length }
}

/** The machine events of a record; most records have none. */
export function eventOf(record: JournalRecord): RunEvent[] {
  if (record.type === 'event') return [record.event as unknown as RunEvent]
  if (record.type !== 'outcome') return []
  const { step } = record
  if (record.ok) return [{ type: 'STEP_DONE', step, output: record.output ?? null }]
  return record.failure === undefined ? [] : [{ type: 'STEP_FAILED', step, failure: record.failure }]
}

/** The step whose intent has no outcome yet: its effect may have happened in full, in part or not at all. */
export function unsettled(records: readonly JournalRecord[]): string | null {
  const last = records.findLast((record) => record.type === 'intent' || record.type === 'outcome')
  return last?.type === 'intent' ? last.step : null
}

/**
 * Epoch ms at which the open window's budget ends, counted from this attempt's cutover approval. The wait for a rest between two
 * submissions to DA does not count, because the chain runs meanwhile.
 */
export function windowDeadline(records: readonly JournalRecord[], budgetSeconds: number): number | null {
  let waitedMs = 0
  for (const record of records.toReversed()) {
    if (record.type === 'outcome' && record.step === 'arm')
      waitedMs =
        (record.output as { readonly daPause?: { waitedMs: number } } | undefined)?.daPause?.waitedMs ?? 0
    if (record.type !== 'event') continue
    const event = record.event as unknown as RunEvent
    if (event.type === 'NEXT_ATTEMPT') return null
    if (event.type === 'APPROVE' && event.gate === 'cutover')
      return Date.parse(record.at) + waitedMs + budgetSeconds * 1_000
  }
  return null
}
