import { advice, evha } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { recordProved } from '../../host/guard/proved-builds.ts'
import type { JournalRecord } from '../../journal/record.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { Steps } from '../../step-kit/step.ts'
import type { MigrationStep } from '../../steps/migrate/facts.ts'
import type { DriveOptions } from '../api.ts'
import { goesOnFrom } from '../graph-hash.ts'
import { migration } from '../procedures/migrate.ts'
import { acceptsRelease } from '../version.ts'
import { findRecord, type Subject } from './rehearsal-record.ts'
import { subjectOf } from './subject.ts'

/** The rehearsal of a production run, as its journal records it. */
export type Rehearsed =
  | {
      readonly digest: string
      readonly record: string
      readonly subject: Subject
      readonly buildProved?: true
    }
  | { readonly waivedBy: string }

const noteText = 'the rehearsal'

/**
 * What permits a run on hosts of value: a successful rehearsal, or the name of the operator who goes without one. null
 * on staging hosts. Throws EvhaError 'blocked' when there is neither.
 */
export function rehearsedFor(
  runbook: LoadedRunbook,
  { stateDir, rehearsal }: Pick<DriveOptions, 'stateDir' | 'rehearsal'>,
): Rehearsed | null {
  if (runbook.staging) return null
  if (rehearsal?.kind === 'waived') return { waivedBy: rehearsal.by }
  const digest = rehearsal?.digest ?? runbook.rehearsal
  if (digest === undefined)
    throw blocked(
      `the migration of ${runbook.chain} needs a rehearsal`,
      advice`${evha('rehearse', { runbook: runbook.path, on: 'USER@HOST' })}, then give its digest: --rehearsal DIGEST; or migrate without a rehearsal, on your responsibility: --waive-rehearsal NAME`,
    )
  const record = findRecord(stateDir, digest)
  return {
    digest: record.digest,
    record: record.id,
    subject: record.subject,
    ...(record.buildProved ? { buildProved: true } : {}),
  }
}

/** The journal's record of it. */
export const rehearsedNote = (rehearsed: Rehearsed) =>
  ({ type: 'note', text: noteText, data: rehearsed }) as const

/** The rehearsal in a journal; null for a run on staging hosts. */
export function rehearsedIn(records: readonly JournalRecord[]): Rehearsed | null {
  const found = records.find((record) => record.type === 'note' && record.text === noteText)
  return found?.type === 'note' ? (found.data as Rehearsed) : null
}

const words: Readonly<Record<keyof Subject, string>> = {
  binarySha256: "the node's binary",
  settingsSha256: "the node's settings",
  timing: 'the Raft timing',
  nodes: 'the number of nodes',
  evhaVersion: 'the version of evha',
  graphHash: 'the state machine of evha',
}

/** The steps of a run; their check also compares the hosts with the rehearsal, and their soak records the build that it has proved. */
export function heldToRehearsal<S extends Steps>(steps: S, rehearsed: Rehearsed | null): S {
  if (rehearsed === null || 'waivedBy' in rehearsed) return steps
  const check = steps['check'] as MigrationStep<'check'>
  const held: MigrationStep<'check'> = {
    ...check,
    verify: async (context, measured) => {
      const verdict = await check.verify(context, measured)
      if (verdict.done)
        refuseOther(rehearsed.subject, subjectOf(context.runbook, verdict.output), context.runbook.path)
      return verdict
    },
  }
  if (!rehearsed.buildProved) return { ...steps, check: held }
  const soak = steps['soak'] as MigrationStep<'soak'>
  const apply: typeof soak.apply = async (context) => {
    // Not the build of the hosts, which may have changed at the gate.
    await recordProved(context, rehearsed.subject.binarySha256)
    return soak.apply(context)
  }
  return { ...steps, check: held, soak: { ...soak, apply } }
}

function refuseOther(was: Subject, is: Subject, path: string): void {
  const holds: Partial<Record<keyof Subject, boolean>> = {
    graphHash: goesOnFrom(migration, was.graphHash),
    evhaVersion: acceptsRelease(was.evhaVersion),
  }
  const others = (Object.keys(words) as (keyof Subject)[]).filter(
    (key) => !(holds[key] ?? was[key] === is[key]),
  )
  if (others.length === 0) return
  throw blocked(
    `the rehearsal was for another migration: ${others.map((key) => words[key]).join(', ')} ${others.length === 1 ? 'differs' : 'differ'}`,
    advice`rehearse this one: ${evha('rehearse', { runbook: path, on: 'USER@HOST' })}; or --waive-rehearsal NAME`,
  )
}
