import { lossLabel } from '../../check/host-loss.ts'
import { isDisagreement } from '../../check/rules/membership.ts'
import { outcomeIds } from '../../check/rules/outcomes.ts'
import type { CheckReport, ShownFinding } from '../../run/api.ts'
import { twoColumns, wrap } from '../columns.ts'
import { counted } from '../figures.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

const levels = ['blocks', 'warns', 'notes'] as const satisfies readonly ShownFinding['level'][]

/** What an operator reads first; `-v` shows the others. */
const mainFacts = [
  'head',
  'blocks',
  'data on disk',
  'leader',
  'voting members',
  'failures tolerated',
  lossLabel,
  'users send to',
  'passphrase',
]

/**
 * The result of `check`: the facts, then the findings by their hosts, the worst first. `isBrief`: only a blocker has its
 * evidence and its reason, and a note has its fix only for the sake of a command.
 */
export function checkText(
  report: CheckReport,
  width: number,
  palette: Palette = plain,
  isBrief = false,
): string {
  const lines = outcomeLines(report, width, palette)
  // A row without a label continues the one above it.
  const labelAt = (k: number) => report.facts.slice(0, k + 1).findLast(([label]) => label !== '')?.[0] ?? ''
  const facts = report.facts
    .filter((_, k) => !isBrief || mainFacts.includes(labelAt(k)))
    .map(([label, value]) => [printable(label), printable(value)] as const)
  if (facts.length > 0) lines.push(...twoColumns(facts, width, '  ', palette.dim), '')
  const follow = report.findings.filter((one) => followsCause(one, report))
  const own = report.findings.filter((one) => !follow.includes(one))
  for (const [hosts, findings] of byHosts(own)) {
    lines.push(palette.strong(printable(hosts)))
    for (const finding of findings) {
      const isCause = report.cause !== undefined && wordsOf(finding) === wordsOf(report.cause)
      const hasFix = !isBrief || finding.level !== 'notes' || showsCommand(finding, own)
      const shown = hasFix ? finding : { ...finding, cure: '' }
      lines.push(...findingLines(shown, isCause ? follow : [], { width, palette, isBrief }))
    }
    if (!isBrief) lines.push('')
  }
  if (isBrief && own.length > 0) lines.push(palette.dim('(-v shows all facts, evidence and reasons)'))
  lines.push(...wrap(verdict(report, palette), width), ...causeLines(report, width, palette))
  return `${lines.join('\n')}\n`
}

/** What users do not get comes before all that may explain it. Only an outdated runbook comes earlier. */
function outcomeLines({ findings, isCluster }: CheckReport, width: number, palette: Palette): string[] {
  const bad = findings.filter(
    (one) => isDisagreement(one) || (isCluster && one.level === 'blocks' && outcomeIds.includes(one.id)),
  )
  const rows = bad.map(({ host, what }) => ['BAD', printable(`${host}: ${what}`)] as const)
  return rows.length === 0 ? [] : [...twoColumns(rows, width, '  ', palette.bad), '']
}

const commandIn = ({ cure }: ShownFinding) =>
  /\bevha (restart|repair|replace|check \S+ --fix).*/.exec(cure)?.[0]

/** Its fix has a command that changes something. Several findings may share that, and the worst of them shows it. */
function showsCommand(finding: ShownFinding, all: readonly ShownFinding[]): boolean {
  const command = commandIn(finding)
  const first = all.toSorted(worstFirst).find((one) => commandIn(one) === command)
  return command !== undefined && first !== undefined && wordsOf(first) === wordsOf(finding)
}

/** While the chain is down these only follow from its cause. */
const consequences: readonly ShownFinding['id'][] = ['member-waits', 'not-checked', 'proxy-without-leader']

function followsCause({ id, host }: ShownFinding, { cause, state }: CheckReport): boolean {
  if (cause === undefined || consequences.includes(cause.id)) return false
  return consequences.includes(id) && (state === 'down' || host === cause.host)
}

/** The one thing to begin with. */
function causeLines({ cause }: CheckReport, width: number, palette: Palette): string[] {
  if (cause === undefined) return []
  const rows = [
    ['cause', printable(`${cause.host}: ${cause.what}`)],
    ['first', printable(cause.cure)],
  ] as const
  return twoColumns(rows, width, '  ', palette.dim)
}

function findingLines(
  { level, id, what, evidence, why, cure }: ShownFinding,
  follow: readonly ShownFinding[],
  {
    width,
    palette,
    isBrief,
  }: { readonly width: number; readonly palette: Palette; readonly isBrief: boolean },
): string[] {
  const paint = { blocks: palette.bad, warns: palette.warn, notes: palette.dim }[level]
  const row = (label: string, text: string) =>
    text === '' ? [] : twoColumns([[label.padEnd(4), printable(text)]], width, ' '.repeat(10), palette.dim)
  return [
    ...twoColumns([[level.padEnd(6), `${printable(what)} [${id}]`]], width, '  ', paint).map((line) =>
      line.replace(`[${id}]`, (found) => palette.dim(found)),
    ),
    ...(isBrief && level !== 'blocks' ? [] : [...row('seen', evidence), ...row('why', why)]),
    ...row('fix', cure),
    ...byHosts(follow).flatMap(([hosts, all]) =>
      all.flatMap((one) => row('so', `${hosts}: ${one.what} [${one.id}]`)),
    ),
  ]
}

const wordsOf = ({ level, id, what, why, cure }: ShownFinding) => JSON.stringify([level, id, what, why, cure])

/** Each finding once, under all hosts that have it; the worst first, and equal ones in runbook order. */
function byHosts(findings: readonly ShownFinding[]): [hosts: string, findings: ShownFinding[]][] {
  const groups = new Map<string, ShownFinding[]>()
  for (const finding of findings.toSorted(worstFirst)) {
    const same = findings.filter((other) => wordsOf(other) === wordsOf(finding))
    if (same[0] !== finding) continue
    const all = (key: 'host' | 'evidence') => [...new Set(same.map((one) => one[key]))]
    const hosts = all('host').join(', ')
    groups.set(hosts, [...(groups.get(hosts) ?? []), { ...finding, evidence: all('evidence').join('; ') }])
  }
  return [...groups]
}

function worstFirst(left: ShownFinding, right: ShownFinding): number {
  return levels.indexOf(left.level) - levels.indexOf(right.level)
}

function verdict({ chain, findings, ok, isCluster, isNew, state }: CheckReport, palette: Palette): string {
  const count = (level: ShownFinding['level']) =>
    new Set(findings.filter((finding) => finding.level === level).map(wordsOf)).size
  const warnings = count('warns') === 0 ? '' : `; ${counted(count('warns'), 'warning')}`
  if (state === 'down')
    return palette.bad(
      `${chain} is down: its cluster makes no block; ${counted(count('blocks'), 'problem')} to fix now`,
    )
  if (state === 'unknown')
    return palette.bad(
      `the state of ${chain} is not known: ${isCluster ? 'evha could not check every rule' : 'evha cannot log in to any host'}; ${counted(count('blocks'), 'problem')} to fix`,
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
