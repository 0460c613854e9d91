import type { Report } from '../../run/api.ts'
import { migration } from '../../run/procedures/migrate.ts'
import type { FullReport } from '../../run/report/full-report.ts'
import type { Row } from '../columns.ts'
import { counted, time } from '../figures.ts'
import { outcomeSentence } from '../text/outcome.ts'
import { downtimeInWords } from './result-rows.ts'

/** The result of a run for a reader who does not know evha's terms. */
export function resultSentence(full: Pick<FullReport, 'report' | 'source'>): string {
  const { report } = full
  const { chain, forks } = report
  const came = report.procedure === migration.name ? results[report.outcome]?.(full) : undefined
  const sentence = came === undefined ? outcomeSentence(report) : `The chain ${chain} ${came}.`
  if (forks.length === 0) return sentence
  return `${sentence} Blocks were signed twice, at ${forks.join(', ')}: this must be investigated.`
}

type OutcomeSentence = (full: Pick<FullReport, 'report' | 'source'>) => string

/** The results of a migration; other procedures use their usual sentences. */
const results: Readonly<Record<string, OutcomeSentence>> = {
  migrated: ({ report }) =>
    `went from one sequencer to a cluster of ${counted(report.nodesTotal, 'node')}${voting(report)}; it ${reportedDowntime(report)}`,
  returned: (full) => `was not migrated yet; it ${reportedDowntime(full.report)}, and ${alone(full)}`,
  aborted: (full) =>
    full.report.standstills.length === 0
      ? 'was not migrated: the run was aborted before the chain was stopped'
      : `was not migrated; it ${reportedDowntime(full.report)}, and ${alone(full)}`,
  rolledBack: (full) => `was rolled back and ${reportedDowntime(full.report)}: ${alone(full)}`,
}

const voting = ({ nodesVoting, nodesTotal }: Report): string =>
  nodesVoting === null || nodesVoting === nodesTotal ? '' : `, of which ${nodesVoting} vote`

/** The last downtime, because the result depends on it. */
function reportedDowntime(report: Report): string {
  const { standstills } = report
  const { lastHeight = null, durationMs = null } = standstills.at(-1) ?? {}
  if (durationMs === null) return 'was down for an unknown time'
  const last = downtimeInWords(report, lastHeight, durationMs)
  if (standstills.length === 1) return `was down for ${last}`
  return `was down ${standstills.length} times, the last time for ${last}`
}

function alone({ report: { producing }, source }: Pick<FullReport, 'report' | 'source'>): string {
  if (producing !== null && producing.by !== 'single') return producing.says
  return `${producing?.node ?? source} is the single sequencer again`
}

/** The run and the people behind it. */
export function runRows({ report, by, nodes, resumed }: FullReport): Row[] {
  const later = resumed.flatMap(({ evhaVersion }) => evhaVersion ?? [])
  const until = report.endedAt === null ? ', not ended yet' : ` to ${time(report.endedAt)}`
  return [
    ['chain', report.chain],
    ['date', `${time(report.startedAt)}${until}`],
    ['run', report.run],
    ['run by', by ?? 'not recorded'],
    ['hosts', nodes.map(({ name, address }) => `${name} (${address})`).join(', ')],
    ['evha', [...new Set([report.evhaVersion, ...later])].join(', then ')],
  ]
}
