// Which findings a command answers for. The printed cure decides, so a new finding needs no entry here.
import { everyNode, type Finding } from '../step-kit/finding.ts'
import { absences } from './verdict.ts'

/** A command that has done its work on a cluster. */
export interface Typed {
  readonly verb: 'restart' | 'repair' | 'replace'
  /** The members that it has worked on. */
  readonly nodes: readonly string[]
  /** It has left members out, so it does not answer for a finding of the whole cluster. */
  readonly isPartial: boolean
  /** As a cure writes them: `--reboot`, `--binary FILE`, `--config KEY=VALUE`. */
  readonly options: readonly string[]
}

/** The findings of a verdict that concern a command. */
export interface Concerns {
  /** The command is their cure. */
  readonly standing: readonly Finding[]
  /** They hide whether such a finding stands. */
  readonly unknown: readonly Finding[]
}

const outlastTheirCure: readonly Finding['id'][] = [
  // It stays in the logs for minutes.
  'leaders-lost',
  // It may be harmless for good.
  'kms-key-differs',
  // A restart with new DA settings leaves the test to the next one. A failed test stops its run anyway.
  'build-unproved',
]

export function concernsOf(typed: Typed, findings: readonly Finding[]): Concerns {
  const own = findings.filter(({ host }) => host === everyNode || typed.nodes.includes(host))
  const standing = own.filter((one) => isCureOf(typed, one))
  const hides = ({ id }: Finding) =>
    ['not-checked', 'host-lost', 'chain-down', ...absences].includes(id) ||
    (id === 'da-catching-up' && isPlainRestart(typed))
  return { standing, unknown: own.filter((one) => hides(one) && !standing.includes(one)) }
}

const isPlainRestart = ({ verb, options }: Typed) => verb === 'restart' && options.length === 0

/** A guard is at work on it, and its cure says so until the guard has succeeded or given up. */
export const isHealing = ({ id, cure }: Finding): boolean =>
  id === 'da-inclusion-stuck' && cure.startsWith('wait')

/** The operator chooses the release, and a downgrade or a step to a middle release is no failed cure. */
const isChosenRelease = ({ id, what }: Finding) => id === 'binary-old' && what.startsWith('the binary is ')

function isCureOf(typed: Typed, finding: Finding): boolean {
  if (isChosenRelease(finding)) return false
  if (outlastTheirCure.includes(finding.id) || (typed.isPartial && finding.host === everyNode)) return false
  if (isHealing(finding)) return isPlainRestart(typed)
  return commandsIn(finding.cure).some(
    ({ verb, options }) =>
      verb === typed.verb &&
      // An upgrade is no attempt to cure what a plain restart cures.
      (options.length === 0
        ? typed.options.length === 0
        : options.every((option) => isGiven(option, typed, finding))),
  )
}

/** A command after "if" is for a case that evha cannot see. */
function commandsIn(cure: string): { verb: string; options: string[] }[] {
  return cure.split(/;|\. /).flatMap((clause) => {
    const [, before = '', verb, rest = ''] = /^(.*?)\bevha (\w+) RUNBOOK([^`,]*)/.exec(clause) ?? []
    if (verb === undefined || /\bif\b/i.test(before)) return []
    return { verb, options: verb === 'restart' ? (rest.match(/--\S+(?: (?!--)\S+)?/g) ?? []) : [] }
  })
}

function isGiven(option: string, { options }: Typed, { what }: Finding): boolean {
  if (!option.endsWith(' FLAG=VALUE')) return options.includes(option)
  // The finding names the flag in which a client differs.
  return options.some((one) => {
    const flag = /^--client-flag ([^=]+)/.exec(one)?.[1]
    return flag !== undefined && what.includes(flag)
  })
}

/** `check --fix` would do the same again. A cure that goes on with a restart is complete only after that. */
const isFixedAgain = (one: Finding, before: Finding) =>
  !/--fix.*; evha restart /.test(one.cure) &&
  (one.fix !== undefined || /^evha check .* --fix/.test(one.cure)) &&
  before.cure === one.cure &&
  JSON.stringify(before.fix?.commands) === JSON.stringify(one.fix?.commands)

/** The fix was a new guard, and that guard has to heal the member. */
const isLeftToGuard = (one: Finding, before: Finding) =>
  one.id === 'da-inclusion-stuck' && /^evha check .* --fix$/.test(before.cure)

/** The findings that `check --fix` has not cured. `fixed`: those from before its changes. */
export const standingAfterFix = (fixed: readonly Finding[], findings: readonly Finding[]): Finding[] =>
  findings.filter((one) =>
    fixed.some(
      (before) =>
        before.id === one.id &&
        before.host === one.host &&
        (isFixedAgain(one, before) || isLeftToGuard(one, before)),
    ),
  )
