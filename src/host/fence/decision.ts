import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import type { Decision } from '../../base/names.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** Which run and attempt a decision belongs to. */
export interface DecisionKey {
  readonly run: string
  readonly attempt: number
  readonly epoch: number
}

export interface DecisionFile extends DecisionKey {
  readonly decision: Decision
}

/** The key as the file has it, behind the decision. */
export const textOf = (key: DecisionKey) => `${key.run} ${key.attempt} ${key.epoch}`

const fileOf = (spec: NodeSpec) => `${spec.paths.evha}/decision`

/** Exit code of a compare-and-set that found another value. */
export const lostCompare = 3

/**
 * Compare-and-set of the one arbiter, under a lock and fsynced with its directory. Prints the file as it is afterwards.
 * `from` names what may stand there: `absent`, `STATE` of this run and attempt in this or an older epoch, or
 * `other:STATE` of any other run or attempt. Exit 3: something else stands there, and nothing was changed. Writing the
 * value that already stands is a success.
 */
export function changeDecision(
  spec: NodeSpec,
  from: readonly string[],
  to: Decision,
  key: DecisionKey,
): Command {
  return changes(
    `decide: ${from.join(' or ')} -> ${to}`,
    sh(
      'change-decision.sh',
      { file: fileOf(spec), to, key: `${key.run} ${key.attempt}`, epoch: key.epoch },
      ...from,
    ),
  )
}

/** Where a prepared decision lies until it is taken. */
export const readyPath = (spec: NodeSpec, to: Decision) => `${fileOf(spec)}.${to}`

/** Prepares a decision beside the file, so that a rename alone takes it, even on a full disk. */
export function readyDecision(spec: NodeSpec, to: Decision, key: DecisionKey): Command {
  return changes(
    `prepare the decision "${to}"`,
    script(
      '. atomic-write.sh\nmkdir -p "${1%/*}"\nwrite_atomic "$1" "$2"',
      readyPath(spec, to),
      `${to} ${textOf(key)}`,
    ),
  )
}

export function readDecisionFile(spec: NodeSpec): Command {
  return reads(
    'read the decision',
    script(`if [ -e "$1" ]; then cat "$1"; else echo absent; fi`, fileOf(spec)),
  )
}

/** Parses the output of the two commands above; null for `absent` and for anything that is not a decision. */
export function parseDecision(text: string): DecisionFile | null {
  const [, word, run = '', attempt, epoch] =
    /^(\w+) (\S+) (\d{1,15}) (\d{1,15})(?:\s|$)/.exec(text.trim()) ?? []
  const known: readonly Decision[] = ['open', 'committed', 'returned']
  const decision = known.find((one) => one === word)
  return decision === undefined ? null : { decision, run, attempt: Number(attempt), epoch: Number(epoch) }
}
