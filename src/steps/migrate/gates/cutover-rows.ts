import { sizeInWords } from '../../../base/byte-words.ts'
import { windowRow } from '../../../base/names.ts'
import { lazyMs, lazyWords } from '../../../chain/lazy.ts'
import { fullBlockRows, onSequencer } from '../../../check/full-blocks.ts'
import { lossRows } from '../../../check/host-loss.ts'
import { withFullNode } from '../../../check/inspect/full-node.ts'
import { copiedImageRows } from '../../../cluster/member/install-container.ts'
import { kmsInWords } from '../../../cluster/member/trial/signing.ts'
import type { PoolsFact } from '../../../evm/mesh/facts.ts'
import { distancesInWords } from '../../../evm/warm-up/distances.ts'
import { neighbourRows } from '../../../host/container/neighbours.ts'
import type { GateEvidence, Head } from '../../../step-kit/facts.ts'
import { fact } from '../../../step-kit/step.ts'
import { routeRows } from '../../../traffic/keep-route.ts'
import type { MigrationContext } from '../facts.ts'
import { budgetMsOf, type Forecast } from './forecast.ts'
import { poolRows } from './join-pools.ts'
import { predictedPaceRows } from './pace.ts'
import { seconds, sumP50, sumP95, windowParts } from './prediction.ts'
import { shortHash } from './short-hash.ts'

/** The rows that the cutover gate shows. `notes`: what users without a route will notice. */
export async function cutoverRows(
  context: MigrationContext,
  head: Head,
  { parts, pass, clients, delays, daPlaces }: Forecast,
  { notes, mesh }: { readonly notes: readonly string[]; readonly mesh: PoolsFact | undefined },
): Promise<GateEvidence['evidence']> {
  const { source, peers } = context
  const [p95, budgetMs] = [sumP95(parts), budgetMsOf(context)]
  return [
    ['head', `${head.height}  ${shortHash(head.hash)}  by ${source.spec.name}`],
    [
      'data copied',
      `to ${peers.length} hosts, ${ago(context.now() - Date.parse(pass.at))}; the last copy moved ${sizeInWords(pass.lastPassBytes)}`,
    ],
    ...delays,
    ...(clients === null ? [] : [['clients', distancesInWords(clients)] as const]),
    [windowRow, `predicted ${seconds(sumP50(parts))} (p95 ${seconds(p95)}), budget ${seconds(budgetMs)}`],
    ...parts.map(
      ({ name, p50Ms, p95Ms, source: from }) =>
        ['', `${windowParts[name]} ${seconds(p50Ms)}, p95 ${seconds(p95Ms)} (${from})`] as const,
    ),
    ...(lazyMs(context) === 0
      ? []
      : [['lazy chain', `${lazyWords(context)}. That wait is not in the prediction`] as const]),
    ...(await predictedPaceRows(context)),
    ...fullBlockRows(
      fact(context, 'check'),
      onSequencer(source.spec.name, 'do that before you approve, and the members get it'),
    ),
    ...(await copiedImageRows(context, source)),
    ...kmsRows(context),
    ...namespaceRows(context),
    ...routeRows(context),
    ...notes.map((one) => ['no route', one] as const),
    ...(await neighbourRows(context, source)),
    ...poolRows(mesh),
    ...lossRows(
      context.runbook,
      daPlaces,
      await withFullNode(context, context.nodes, fact(context, 'check').execution),
    ),
    [
      'until commit',
      'after any failure the single sequencer comes back by itself, also if this workstation is lost',
    ],
    ['after commit', 'only `evha rollback` leads back'],
  ]
}

const ago = (ms: number) =>
  ms < 90_000 ? `${Math.max(0, Math.round(ms / 1000))} s ago` : `${Math.round(ms / 60_000)} min ago`

function namespaceRows({ facts }: MigrationContext): GateEvidence['evidence'] {
  const nodes = facts.smoke?.namespacesUnknown
  if (nodes === undefined) return []
  return [
    [
      'namespaces',
      `unknown: evha could not compare those of ${nodes.join(', ')} on trial with the live sequencer's`,
    ],
  ]
}

function kmsRows(context: MigrationContext): GateEvidence['evidence'] {
  const words = kmsInWords(context)
  if (words === null) return []
  const weaker = `evha sets genesis.json aside in place of a key. A process with another home and the credentials of ${context.source.spec.name} can still sign`
  return [
    ['key', words],
    ['weaker fence', weaker],
  ]
}
