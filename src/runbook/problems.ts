import type * as z from 'zod'
import { meantBy, type WrittenValue } from './meant.ts'
import { nearestKey } from './nearest-key.ts'
import { sourceOrNewChain } from './new-chain.ts'
import type { LocatedProblem, Problem } from './problem.ts'
import { keysAt, sectionsWith } from './schema.ts'

type Issue = z.core.$ZodIssue

/** Each cure is tried before it is shown, so a file that is no runbook needs a limit. */
const issuesMax = 50

/** zod's findings, and mistakes across several keys, in the operator's words. */
export function problemsOf(issues: readonly Issue[], written: WrittenValue): Problem[] {
  const found: LocatedProblem[] = [
    ...issues.slice(0, issuesMax).flatMap((issue) => problemOf(issue, written)),
    ...sourceOrNewChain(written.value),
  ]
  // A mistyped key is one mistake, so the right one is not reported as missing.
  const meant = new Set(found.flatMap((one) => (one.meant === undefined ? [] : [one.meant.join('\n')])))
  return found.filter((one) => one.isMissing !== true || !meant.has(one.path.join('\n')))
}

function problemOf(issue: Issue, written: WrittenValue): LocatedProblem[] {
  const { value } = written
  if (issue.code === 'unrecognized_keys') return issue.keys.map((key) => unknownKey(key, issue.path, value))
  const place = keyInWords(issue.path, value)
  // A forbidden key is refused with any value, even an empty one.
  if (isAbsent(issue.input) && issue.code !== 'custom') return [missing(issue.path, place)]
  if (issue.code === 'invalid_union') {
    return branchMeant(issue).flatMap((inner) =>
      problemOf({ ...inner, path: [...issue.path, ...inner.path] }, written),
    )
  }
  const hint = (issue.code === 'custom' ? issue.params?.['hint'] : undefined) ?? meantBy(issue.path, written)
  return [
    {
      path: issue.path,
      message: issue.code === 'invalid_type' ? wrongType(issue, place) : `${place} ${issue.message}`,
      hint: typeof hint === 'string' ? hint : '',
    },
  ]
}

/** The intended one of two forms of a value: the long one if its keys were recognised. */
function branchMeant(issue: z.core.$ZodIssueInvalidUnion): readonly Issue[] {
  const deep = issue.errors.find((branch) =>
    branch.some((inner) => inner.path.length > 0 || inner.code === 'unrecognized_keys'),
  )
  return deep ?? issue.errors[0] ?? []
}

function unknownKey(key: string, path: readonly PropertyKey[], value: unknown): LocatedProblem {
  const where = path.length === 0 ? 'at the top of the runbook' : `in ${keyInWords(path, value)}`
  const { says, ...found } = keyMeant(key, path)
  return {
    path: [...path, key],
    atKey: true,
    message: `unknown key \`${key}\` ${where}: ${says}`,
    ...found,
  }
}

function keyMeant(
  key: string,
  path: readonly PropertyKey[],
): Pick<LocatedProblem, 'hint' | 'meant'> & { readonly says: string } {
  const sections = path.length === 0 ? sectionsWith(key).map((section) => `\`${section}\``) : []
  if (sections.length > 0) {
    const names = sections.join(' or ')
    return { says: `it belongs under ${names}`, hint: `indent it below ${names}` }
  }
  const known = keysAt(path)
  const near = nearestKey(key, known)
  if (near === undefined && path.length > 0 && keysAt([]).includes(key))
    return {
      says: 'it belongs at the top of the runbook',
      hint: `delete the spaces before \`${key}\``,
      meant: [key],
    }
  if (near === undefined) return { says: `known are ${known.join(', ')}`, hint: `take \`${key}\` out` }
  const meant = [...path, near]
  if (near.toLowerCase() === key.toLowerCase())
    return { says: `it is written \`${near}\``, hint: `write \`${near}\`: keys are case-sensitive`, meant }
  return {
    says: `the nearest known key is \`${near}\``,
    hint: `write \`${near}\`, or take \`${key}\` out`,
    meant,
  }
}

const shapes: Readonly<Record<string, string>> = {
  object: 'must be a set of keys',
  array: 'must be a list',
}

function wrongType({ path, expected, message }: z.core.$ZodIssueInvalidType, place: string): string {
  return `${path.length === 0 ? 'a runbook' : place} ${shapes[expected] ?? message}`
}

function isAbsent(input: unknown): boolean {
  return input === undefined || input === null
}

function missing(path: readonly PropertyKey[], place: string): LocatedProblem {
  const message = path.length === 0 ? 'the runbook is empty' : `${place} is missing`
  return { path, isMissing: true, message, hint: '' }
}

/** `ssh.port of node-3` for the path `nodes[2].ssh.port`. */
export function keyInWords(path: readonly PropertyKey[], value: unknown): string {
  const [first, index, ...rest] = path
  if (first !== 'nodes' || typeof index !== 'number') return path.map(String).join('.')
  const node = nodeLabel(value, index)
  return rest.length === 0 ? node : `${rest.map(String).join('.')} of ${node}`
}

function nodeLabel(value: unknown, index: number): string {
  const nodes = (value as { nodes?: readonly unknown[] } | null)?.nodes
  const name = (nodes?.[index] as { name?: unknown } | null | undefined)?.name
  return typeof name === 'string' ? name : `the node number ${index + 1}`
}
