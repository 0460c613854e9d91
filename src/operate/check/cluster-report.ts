import { textOf } from '../../base/advice.ts'
import { duration, time } from '../../base/time-words.ts'
import { daysInWords, fundsLastMaxMs } from '../../chain/da/outlook.ts'
import { daPlaceOf } from '../../chain/da/places.ts'
import { type Cluster, lossRows } from '../../check/host-loss.ts'
import { ifKnown } from '../../check/measured.ts'
import { largestOf } from '../../check/preflight/round-trips.ts'
import { logReachMs } from '../../check/rules/settings.ts'
import type { Snapshot } from '../../check/snapshot.ts'
import type { Verdict } from '../../check/verdict.ts'
import { versionInWords } from '../../evnode/version.ts'
import type { CheckReport } from '../../run/api.ts'
import { type Finding, shown } from '../../step-kit/finding.ts'

export const roundTripInWords = (ms: number | null): string => (ms === null ? 'not measured' : `${ms} ms`)

const sharedNamespace =
  'another chain writes to it, which can falsify or stop the included heights of followers and full nodes'

/** A report whose cures are not text yet. */
export interface RawReport extends Omit<CheckReport, 'findings' | 'cause'> {
  readonly findings: readonly Finding[]
  readonly cause?: Finding
}

export function shownReport(raw: RawReport, cureOf = ({ cure }: Finding) => textOf(cure)): CheckReport {
  const show = (one: Finding) => shown(one, cureOf(one))
  // `cause` keeps its place among the keys of the JSON.
  const report: Omit<RawReport, 'cause'> = raw
  return { ...report, findings: raw.findings.map(show), ...(raw.cause && { cause: show(raw.cause) }) }
}

/** What `check` prints for a cluster. */
export function clusterReport(runbook: Cluster, snapshot: Snapshot, verdict: Verdict): RawReport {
  const { chain } = runbook
  const { state, spare, roster, findings, cause } = verdict
  const progress = ifKnown(snapshot.daHeights)?.progress ?? []
  const nodes = snapshot.nodes.map(({ spec: { name } }) => {
    const seat = roster.seats.find(({ spec }) => spec.name === name)
    const { submitted = null, included = null } = progress.find((one) => one.name === name) ?? {}
    const height = seat?.height ?? null
    return { node: name, isIn: seat?.is === 'in', leads: name === roster.leader, height, submitted, included }
  })
  const settings = snapshot.nodes.flatMap((node) => ifKnown(node.settings) ?? [])
  const reaches = settings.filter(({ damage }) => damage !== 'raft').map(logReachMs)
  const trips = ifKnown(snapshot.roundTrips) ?? []
  const unknown = roster.seats.filter(({ is }) => is === 'unknown').length
  const daPlaces = snapshot.nodes.flatMap(({ spec, da }) => {
    const answers = ifKnown(da)
    return answers !== undefined && roster.voting.some((seat) => seat.spec.name === spec.name)
      ? daPlaceOf(answers)
      : []
  })
  const withFullNode = settings.flatMap(({ spec, hasFullNode }) => (hasFullNode ? spec.name : []))
  return {
    version: 1,
    chain,
    ok: state === 'healthy',
    findings,
    ...(cause === null ? {} : { cause }),
    isCluster: true,
    state,
    spare,
    nodes,
    facts: [
      ['chain', chain],
      ['head', String(roster.head || 'not known')],
      ['leader', roster.leader ?? 'not known'],
      [
        'voting members',
        `${roster.voting.length} of ${nodes.length}${unknown === 0 ? '' : `; ${unknown} not checked`}`,
      ],
      ['failures tolerated', unknown === 0 ? String(spare) : 'not known'],
      ...(unknown === 0 && daPlaces.length === roster.voting.length
        ? lossRows(runbook, daPlaces, withFullNode)
        : []),
      ...nodes
        .filter(({ included }) => included !== null)
        .map(
          ({ node, height, submitted, included }, i) =>
            [
              i === 0 ? 'on DA' : '',
              `${node}: head ${height}, submitted ${submitted}, included ${included}`,
            ] as const,
        ),
      ...(ifKnown(snapshot.onDa)?.isShared === true ? [['DA namespace', sharedNamespace] as const] : []),
      ...daRows(snapshot),
      ['compared', comparedInWords(snapshot)],
      ...[...new Set(settings.map(({ binary }) => versionInWords(binary)))].map(
        (one) => ['version', one] as const,
      ),
      ['Raft log reaches back', reaches.length === 0 ? 'not known' : duration(Math.min(...reaches))],
      ['largest round trip', roundTripInWords(largestOf(trips))],
    ],
  }
}

/** Of the member that runs out first. */
function daRows({ nodes }: Snapshot): CheckReport['facts'] {
  const all = nodes.flatMap(({ da }) => ifKnown(da) ?? [])
  const isMeasured = all.some(({ spendsADay }) => spendsADay !== undefined)
  const first = (msOf: (one: (typeof all)[number]) => number | null) =>
    all
      .flatMap((one) => (msOf(one) === null ? [] : [{ name: one.spec.name, ms: msOf(one) ?? 0 }]))
      .sort((a, b) => a.ms - b.ms)
      .slice(0, 1)
  return [
    ...first(fundsLastMaxMs).map(
      ({ name, ms }) =>
        [
          'DA funds last',
          `${isMeasured ? 'about' : 'not measured yet; at most'} ${daysInWords(ms)} (${name})`,
        ] as const,
    ),
    ...first(({ token }) => token?.endsMs ?? null).map(
      ({ name, ms }) => ['DA token expires', `${time(new Date(ms).toISOString())} (${name})`] as const,
    ),
  ]
}

function comparedInWords({ chains, onDa }: Snapshot): string {
  const [blocks, da] = [ifKnown(chains), ifKnown(onDa)]
  if (blocks === undefined || blocks.to === 0) return 'no block'
  const withDa = da === undefined ? '' : `, and with DA's heights ${da.from} to ${da.to}`
  const skipped = blocks.skipped === 0 ? '' : `; ${blocks.skipped} blocks before them were not compared`
  return `blocks ${blocks.from} to ${blocks.to} among the members${withDa}${skipped}`
}
