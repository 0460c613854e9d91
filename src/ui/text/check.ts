import type { CheckReport, Finding } from '../../run/api.ts'
import { twoColumns } from '../columns.ts'
import { counted } from '../figures.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

const levels = ['blocks', 'warns', 'notes'] as const satisfies readonly Finding['level'][]

/** The result of `check`: the facts, then each host's findings, the worst first, each with its reason and its cure. */
export function checkText(report: CheckReport, width: number, palette: Palette = plain): string {
  const lines: string[] = []
  if (report.facts.length > 0) {
    const facts = report.facts.map(([label, value]) => [printable(label), printable(value)] as const)
    lines.push(...twoColumns(facts, width, '  ', palette.dim), '')
  }
  for (const [host, findings] of byHost(report.findings)) {
    lines.push(palette.strong(printable(host)))
    for (const finding of findings) lines.push(...findingLines(finding, width, palette))
    lines.push('')
  }
  lines.push(verdict(report, palette), ...causeLines(report, palette))
  return `${lines.join('\n')}\n`
}

/** The one thing to begin with. Its command is never wrapped. */
function causeLines({ cause }: CheckReport, palette: Palette): string[] {
  if (cause === undefined) return []
  const rows = [
    ['cause', printable(`${cause.host}: ${cause.what}`)],
    ['first', printable(cause.cure)],
  ] as const
  return twoColumns(rows, Number.POSITIVE_INFINITY, '  ', palette.dim)
}

function findingLines(
  { level, id, what, evidence, why, cure }: Finding,
  width: number,
  palette: Palette,
): string[] {
  const paint = { blocks: palette.bad, warns: palette.warn, notes: palette.dim }[level]
  const row = (label: string, text: string, columns = width) =>
    twoColumns([[label.padEnd(4), printable(text)]], columns, ' '.repeat(10), palette.dim)
  return [
    ...twoColumns([[level.padEnd(6), `${printable(what)} [${id}]`]], width, '  ', paint).map((line) =>
      line.replace(`[${id}]`, (found) => palette.dim(found)),
    ),
    ...(evidence === '' ? [] : row('seen', evidence)),
    ...row('why', why),
    // A cure is often a command to copy, so it is never wrapped.
    ...row('fix', cure, Number.POSITIVE_INFINITY),
  ]
}

/** Hosts with their findings, both the worst first; equal ones stay in runbook order. */
function byHost(findings: readonly Finding[]): [host: string, findings: Finding[]][] {
  const hosts = new Map<string, Finding[]>()
  for (const finding of findings.toSorted(worstFirst))
    hosts.set(finding.host, [...(hosts.get(finding.host) ?? []), finding])
  return [...hosts]
}

function worstFirst(left: Finding, right: Finding): number {
  return levels.indexOf(left.level) - levels.indexOf(right.level)
}

function verdict({ chain, findings, ok, isCluster, isNew, state }: CheckReport, palette: Palette): string {
  const count = (level: Finding['level']) => findings.filter((finding) => finding.level === level).length
  const warnings = count('warns') === 0 ? '' : `; ${counted(count('warns'), 'warning')}`
  if (state === 'down')
    return palette.bad(
      `${chain} is down: its cluster makes no block; ${counted(count('blocks'), 'problem')} to fix now`,
    )
  if (state === 'unknown')
    return palette.bad(
      `the state of ${chain} is not known: ${isCluster ? 'evha could not check every rule' : 'no host lets evha in'}; ${counted(count('blocks'), 'problem')} to fix`,
    )
  if (isCluster)
    return ok
      ? palette.good(`${chain} runs as a cluster, and every node votes${warnings}`)
      : palette.bad(
          `${chain} runs as a cluster, ${counted(count('blocks'), 'problem')} to fix now${warnings}`,
        )
  const done = isNew === true ? 'started' : 'migrated'
  if (!ok)
    return palette.bad(
      `${chain} cannot be ${done} yet: ${counted(count('blocks'), 'problem')} to fix${warnings}`,
    )
  return palette.good(`No blockers: ${chain} can be ${done}${warnings}`)
}
