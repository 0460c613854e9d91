import { ratesInWords } from '../../evnode/config/block-pace.ts'
import type { Report } from '../../run/api.ts'
import { procedureNamed } from '../../run/procedures/procedure-in.ts'
import { incidentRows } from '../../run/window/incidents.ts'
import type { Row } from '../columns.ts'
import { counted, duration, time } from '../figures.ts'

const unknown = 'not measured'

/**
 * The figures of a run as label and value, the same in summary and report. After a rollback they are the rollback's.
 */
export const resultRows = (report: Report): Row[] => [
  ...chainRows(report),
  ...incidentRows(report),
  ...userRows(report),
]

/** What users met, also in an attempt that went back. */
export function userRows({ users, notes = [] }: Report): Row[] {
  const met =
    users === undefined
      ? []
      : `${counted(users.held, 'request')} held, the longest for ${duration(users.longestWaitMs)}; ${users.refused} refused`
  return [met, notes].flat().map((says, i) => [i === 0 ? 'users' : '', says])
}

function chainRows(report: Report): Row[] {
  if (report.nodes !== undefined) return nodeRows(report, report.nodes)
  if (report.rounds !== undefined) return roundRows(report, report.rounds)
  if (report.repair !== undefined) return repairRows(report, report.repair)
  if (report.procedure === 'upgrade')
    return [
      ['downtime', span(report.gapMs)],
      [linkLabel, link(report.hashContinuity)],
    ]
  if (isAloneAgain(report)) return rollbackRows(report)
  return [
    // A chain that begins as a cluster has no old blocks, so there is no gap.
    ...(procedureNamed(report.procedure).worksOn === 'nothing' ? [] : gapRows(report)),
    votingRow(report),
    [linkLabel, link(report.hashContinuity)],
    [forksLabel, forks(report)],
    ...clients(report),
  ]
}

/** A later failure may have taken members out, and the lines above the rows say so. */
const votingRow = ({ nodesVoting, nodesTotal, failure }: Report): Row => [
  'voting members',
  nodesVoting === null
    ? unknown
    : `${nodesVoting} of ${nodesTotal}${failure === null ? '' : ', counted before the failure'}`,
]

/**
 * A block has the time at which its making began. So when a stall follows the first block after a downtime, users may
 * have seen that block only at the stall's end.
 */
export function downtimeInWords(
  { stalls = [] }: Report,
  lastHeight: number | null,
  ms: number | null,
): string {
  const next = stalls.find((one) => one.lastHeight - 1 === lastHeight)
  if (ms === null || next === undefined) return span(ms)
  return `${duration(ms)}, and up to ${duration(ms + next.durationMs)} with the stall that followed`
}

const gapRows = (report: Report): Row[] => [
  ['last old height', number(report.lastOldHeight)],
  ['first cluster height', number(report.firstClusterHeight)],
  ['downtime', downtimeInWords(report, report.lastOldHeight, report.gapMs)],
  ["evha's own part", span(report.ownOverheadMs)],
  ...(report.operatorWaitMs === 0
    ? []
    : ([['waited for you', `${duration(report.operatorWaitMs)} at the commit gate`]] satisfies Row[])),
  ['predicted downtime', span(report.predictedGapMs)],
  ...(report.pace === undefined ? [] : [['blocks', ratesInWords(report.pace)] satisfies Row]),
]

/** A rolling restart, node by node. */
function nodeRows(report: Report, nodes: NonNullable<Report['nodes']>): Row[] {
  return [
    ['restarted', `${nodes.filter(({ ok }) => ok).length} of ${report.nodesTotal}`],
    ...nodes.map(
      ({ node, led, gapMs, allVotingMs, ok }): Row => [
        led ? `${node}, the leader` : node,
        ok
          ? `at most ${duration(gapMs)} between two blocks; all members voted again after ${span(allVotingMs)}`
          : 'did not come back with the new files; it runs with the old ones again',
      ],
    ),
    [forksLabel, report.forks.length === 0 ? 'none' : report.forks.join(', ')],
  ]
}

/** A drill: its figures, the previous drill, then each round. */
function roundRows(report: Report, rounds: NonNullable<Report['rounds']>): Row[] {
  const { gap = null, allVoting = null, earlier = null } = report.drill ?? {}
  return [
    ['rounds', `${rounds.filter(({ ok }) => ok).length} after which every node voted again`],
    ['downtime', spreadText(gap)],
    ['until all voted again', spreadText(allVoting)],
    ...(earlier === null
      ? []
      : ([
          [
            'the last drill',
            `downtime ${spreadText(earlier.gap)}; until all voted again ${spreadText(earlier.allVoting)}`,
          ],
        ] satisfies Row[])),
    ...rounds.map(
      ({ node, by, led, gapMs, allVotingMs, ok }, i): Row => [
        `${i + 1}. ${led ? `${node}, the leader` : node}`,
        ok
          ? `${by}: downtime ${span(gapMs)}; all members voted again after ${span(allVotingMs)}`
          : `${by}: not every node came back`,
      ],
    ),
    [forksLabel, report.forks.length === 0 ? 'none' : report.forks.join(', ')],
  ]
}

const repairs = {
  start: 'it was started',
  raft: 'it got a new Raft directory and was started',
  store: 'it got the store of another node and was started',
  client: 'its execution client was synced; then the node got the store of another node and was started',
} as const

function repairRows(report: Report, { found, done }: NonNullable<Report['repair']>): Row[] {
  return [
    ['what was wrong', found],
    [
      'what was done',
      done === null
        ? 'nothing yet'
        : report.ok
          ? repairs[done]
          : 'the repair is incomplete: the node has not rejoined',
    ],
    votingRow(report),
    [forksLabel, report.forks.length === 0 ? 'none' : report.forks.join(', ')],
  ]
}

const spreadText = (spread: { readonly p50Ms: number; readonly p95Ms: number } | null) =>
  spread === null ? unknown : `${duration(spread.p50Ms)}, p95 ${duration(spread.p95Ms)}`

const isAloneAgain = ({ outcome }: Report) => outcome === 'rolledBack' || outcome === 'recovered'

function rollbackRows(report: Report): Row[] {
  const last = report.standstills.findLast(({ endedBy }) => endedBy === 'rollback')
  const height = last?.lastHeight ?? null
  return [
    [report.outcome === 'recovered' ? 'last height before' : 'last cluster height', number(height)],
    ['first height after', number(height === null ? null : height + 1)],
    [
      report.outcome === 'recovered' ? 'downtime' : 'rollback downtime',
      downtimeInWords(report, height, last?.durationMs ?? null),
    ],
    // A recovery does not watch the hosts that it cannot reach.
    ...(report.outcome === 'recovered' ? [] : [[forksLabel, forks(report)] satisfies Row]),
    ...clients(report),
  ]
}

const enders = {
  cluster: 'then the cluster made blocks',
  return: 'then the single sequencer made blocks again',
  rollback: 'then one sequencer continued alone',
} as const

/** Every downtime of the chain, whatever the result of its attempt. */
export const downtimeRows = ({ standstills, outcome }: Report): Row[] =>
  standstills.map(({ attempt, endedBy, lastHeight, lastBlockAt, durationMs }, k) => {
    const since = lastBlockAt === null ? '' : ` from ${time(lastBlockAt)}`
    const how = durationMs === null ? 'not measured' : `${duration(durationMs)}${since}`
    const after = lastHeight === null ? '' : `, after block ${lastHeight}`
    const end = endedBy === null ? 'no next block was seen' : enders[endedBy]
    const isWayBack = endedBy === 'rollback' || standstills[k - 1]?.endedBy === 'cluster'
    const wayBack = outcome === 'recovered' ? 'recovery' : 'rollback'
    return [`downtime, ${isWayBack ? wayBack : `attempt ${attempt}`}`, `${how}${after}; ${end}`]
  })

/** A run on an existing cluster copies no data, and had no single sequencer. */
export const isOfCluster = ({ nodes, rounds, repair }: Report) =>
  nodes !== undefined || rounds !== undefined || repair !== undefined

/** True once the cluster was seen to produce; before that the figures belong to an attempt that went back. */
export function hasResult(report: Report): boolean {
  return (
    report.firstClusterHeight !== null ||
    report.outcome === 'rolledBack' ||
    (report.outcome === 'recovered' && report.standstills.length > 0) ||
    (report.procedure === 'upgrade' && report.gapMs !== null) ||
    report.repair !== undefined ||
    (report.nodes ?? report.rounds ?? []).length > 0
  )
}

const number = (value: number | null) => (value === null ? unknown : String(value))
const span = (ms: number | null) => (ms === null ? unknown : duration(ms))

const [linkLabel, forksLabel] = ['block hashes', 'heights signed twice']

/** The labels of the rows that show harm to the chain. */
export const harmedRows = (report: Report): string[] => [
  ...(report.hashContinuity === false ? [linkLabel] : []),
  ...(report.forks.length > 0 ? [forksLabel] : []),
]

function link(continuity: boolean | null): string {
  if (continuity === null) return unknown
  return continuity ? 'unbroken' : 'BROKEN'
}

function clients({ clients: seen }: Report): Row[] {
  if (seen === undefined) return []
  const wrong = seen.flatMap(({ node, why }) => (why === null ? [] : [`${node}: ${why}`]))
  return [
    [
      'execution clients',
      [`${seen.length - wrong.length} of ${seen.length} are in sync`, ...wrong].join('; '),
    ],
  ]
}

/** An empty list means "none" only after a look, which comes when the cluster was seen to produce. */
function forks({ forks: heights, firstClusterHeight }: Report): string {
  if (heights.length > 0) return heights.join(', ')
  return firstClusterHeight === null ? unknown : 'none'
}

/** Shown with all figures of a lab. */
export const standInNote =
  'The nodes were simulated by the lab, so these figures do not apply to the real node.'
