// After its work a command takes the verdict again. This file says which of the findings it answers for: those whose
// cure names it. So a new finding needs no entry here.
import { commandsIn, type EvhaCommand, isWait, openingCommand, textOf } from '../base/advice.ts'
import { everyNode, type Finding } from '../step-kit/finding.ts'
import { absences } from './verdict.ts'

/** A command that has done its work on a cluster. */
export interface Typed {
  readonly verb: 'restart' | 'repair' | 'replace'
  /** The members that it has worked on. */
  readonly nodes: readonly string[]
  /** It has left members out, so it does not answer for a finding of the whole cluster. */
  readonly isPartial: boolean
  /** What it has changed on them; empty for a plain restart. */
  readonly changes: readonly Change[]
}

/** An option of `evha restart` as a cure gives it, such as `['binary', 'FILE']` or `['reboot', true]`. */
export type Change = readonly [option: string, value: string | true]

/** The findings of a verdict that concern a command. */
export interface Concerns {
  /** The command is their cure, so it has failed. */
  readonly standing: readonly Finding[]
  /** They hide whether such a finding stands. */
  readonly unknown: readonly Finding[]
}

export function concernsOf(typed: Typed, findings: readonly Finding[]): Concerns {
  const own = findings.filter(({ host }) => host === everyNode || typed.nodes.includes(host))
  const standing = own.filter((one) => answersFor(typed, one))
  return { standing, unknown: own.filter((one) => hidesResult(typed, one) && !standing.includes(one)) }
}

/** A guard is at work on it, and its cure is to wait until the guard has succeeded or given up. */
export const isHealing = ({ id, cure }: Finding): boolean => id === 'da-inclusion-stuck' && isWait(cure)

const isPlainRestart = ({ verb, changes }: Typed) => verb === 'restart' && changes.length === 0

/** Of a member that is out nothing is known. While one catches up, nobody knows whether a restart has freed its finality. */
const hidesResult = (typed: Typed, { id }: Finding) =>
  ['not-checked', 'host-lost', 'chain-down', ...absences].includes(id) ||
  (id === 'da-catching-up' && isPlainRestart(typed))

function answersFor(typed: Typed, finding: Finding): boolean {
  if (mayOutlastItsCure(finding)) return false
  if (typed.isPartial && finding.host === everyNode) return false
  // Without a guard the cure would be a plain restart.
  if (isHealing(finding)) return isPlainRestart(typed)
  return commandsIn(finding.cure).some(
    (advised) => !advised.isConditional && follows(typed, advised, finding),
  )
}

const mayOutlastItsCure = ({ id, about }: Finding) =>
  // It stays in the logs for minutes.
  id === 'leaders-lost' ||
  // It may be harmless for good.
  id === 'kms-key-differs' ||
  // A restart with new DA settings leaves the test to the next one. A failed test stops its run anyway.
  id === 'build-unproved' ||
  // The operator chooses the release, and may go back, or to one in between.
  (id === 'binary-old' && about?.includes('release') === true)

/** The operator has done what the cure says. `--node` and `--without` only choose members, and are no changes. */
function follows(typed: Typed, { verb, given }: EvhaCommand, finding: Finding): boolean {
  const { node, without: _, ...options } = given
  if (verb !== typed.verb || (typeof node === 'string' && !typed.nodes.includes(node))) return false
  const advised = Object.entries(options).flatMap(([option, values]) =>
    [values ?? []].flat().map((value): Change => [option, value]),
  )
  // An upgrade is no attempt to cure what a plain restart cures.
  if (advised.length === 0) return typed.changes.length === 0
  return advised.every((change) => typed.changes.some((made) => isSameChange(change, made, finding)))
}

function isSameChange(
  [option, value]: Change,
  [madeOption, madeValue]: Change,
  { about = [] }: Finding,
): boolean {
  if (option !== madeOption) return false
  // Such a cure leaves the value to the operator, and the finding has the flags in which a client differs.
  if (value === 'FLAG=VALUE') return about.includes(`--${String(madeValue).split('=')[0]}`)
  return value === madeValue
}

/** The findings that `check --fix` has not cured. `fixed`: those from before its changes. */
export const standingAfterFix = (fixed: readonly Finding[], findings: readonly Finding[]): Finding[] =>
  findings.filter((now) =>
    fixed.some(
      (before) =>
        before.id === now.id &&
        before.host === now.host &&
        !needsRestartAfterFix(before) &&
        (wouldBeFixedAgain(now, before) || isLeftToGuard(before)),
    ),
  )

const isFix = (command: EvhaCommand | undefined) => command?.verb === 'check' && command.given['fix'] === true

/** The fix is only the first half of its cure. */
function needsRestartAfterFix({ cure }: Finding): boolean {
  const [first, second] = commandsIn(cure)
  return isFix(first) && second?.verb === 'restart'
}

const wouldBeFixedAgain = (now: Finding, before: Finding) =>
  (now.fix !== undefined || isFix(openingCommand(now.cure))) &&
  textOf(before.cure) === textOf(now.cure) &&
  JSON.stringify(before.fix?.commands) === JSON.stringify(now.fix?.commands)

/** The fix was a new guard, and that guard has to heal the member. */
const isLeftToGuard = ({ id, cure }: Finding) => id === 'da-inclusion-stuck' && isFix(openingCommand(cure))
