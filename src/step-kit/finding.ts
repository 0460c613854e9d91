import { type Advice, advice, cited, textOf, withoutWayOn } from '../base/advice.ts'
import { EvhaError, rethrowIfStopped, withoutHost } from '../base/errors.ts'
import type { FindingId } from './finding-ids.ts'
import type { Host } from './step.ts'

/** One result of `check`. */
export interface Finding {
  /** Stays the same in later releases, whatever the words become. */
  readonly id: FindingId
  readonly level: 'blocks' | 'warns' | 'notes'
  readonly host: string
  readonly what: string
  /** What evha looked at, and the answer. */
  readonly evidence: string
  readonly why: string
  /**
   * The command or edit that cures it. It never stops, moves or removes anything, because the node may produce or vote.
   */
  readonly cure: Advice
  /** For code that must tell findings of one id apart, such as the flags that differ. It is never printed. */
  readonly about?: readonly string[]
  /** What `check --fix` does about it: only changes that can be undone and do not disturb a running node. */
  readonly fix?: Fix
}

/** The host of a finding that all members share. */
export const everyNode = 'every node'

/** A cure that evha can do itself. */
export interface Fix {
  /** In this order; each is safe to repeat. */
  readonly commands: readonly (readonly [string, ...string[]])[]
  /** A file that the first one reads from its standard input, because it is too long for an argument. */
  readonly stdin?: string
  /** The command that undoes it. */
  readonly undo: string
}

/** A finding before it is known whether the node of its host produces or votes. */
export interface RawFinding extends Finding {
  /** The cure for a node that does neither; it may stop, move or remove something. */
  readonly idleCure?: Advice
}

const make =
  (level: Finding['level']) =>
  (id: FindingId, host: string, words: Pick<Finding, 'what' | 'why' | 'cure' | 'evidence'>): Finding => {
    const { what, evidence, why, cure } = words
    return { id, level, host, what, evidence, why, cure }
  }

export const blocks = make('blocks')
export const warns = make('warns')
export const notes = make('notes')

/**
 * The finding with a second cure that stops, moves or removes something; shown only when the node neither produces nor
 * votes.
 */
export const whereIdle = (idleCure: Advice, finding: Finding): RawFinding => ({ ...finding, idleCure })

/** The finding as it is shown. `idle`: hosts whose node neither produces nor votes. */
export function chooseCure({ idleCure, ...finding }: RawFinding, idle: ReadonlySet<string>): Finding {
  return idleCure !== undefined && idle.has(finding.host) ? { ...finding, cure: idleCure } : finding
}

/** A finding as it is printed, also as JSON. */
export interface ShownFinding extends Omit<Finding, 'cure' | 'about'> {
  readonly cure: string
}

export const shown = ({ about: _, ...finding }: Finding, cure = textOf(finding.cure)): ShownFinding => ({
  ...finding,
  cure,
})

/** Returns null when the inspection fails, and adds a finding of that host. An interruption by the operator is passed on. */
export async function tried<T>(
  findings: Finding[],
  { spec }: Host,
  look: () => Promise<T>,
): Promise<T | null> {
  try {
    return await look()
  } catch (thrown) {
    rethrowIfStopped(thrown)
    const what = withoutHost(spec.name, thrown.message)
    const why = 'evha does not touch a host that it cannot check'
    findings.push(
      blocks('not-checked', spec.name, {
        what,
        why,
        cure: withoutWayOn(thrown.advice),
        evidence: 'the answer when evha inspected it',
      }),
    )
    return null
  }
}

/**
 * Throws EvhaError 'blocked' with the first finding that blocks. `listed`: `evha check` does not show these findings, so
 * the error has all of them.
 */
export function refuseBlocked(findings: readonly Finding[], listed = false): void {
  const [first, ...rest] = findings.filter((finding) => finding.level === 'blocks')
  if (first === undefined) return
  const isOnly = rest.length === 0
  throw new EvhaError({
    kind: 'blocked',
    message: `${first.host}: ${first.what}: ${first.why}${isOnly ? '' : ` (and ${rest.length} more)`}`,
    changedAnything: 'no',
    retryable: true,
    hint: isOnly || listed ? first.cure : advice`${first.cure}; ${cited('check')} shows all findings`,
    ...(listed && !isOnly
      ? { also: rest.map(({ host, what, cure }) => `${host}: ${what}; ${textOf(cure)}`) }
      : {}),
  })
}
