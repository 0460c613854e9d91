import { advice, evha } from '../../base/advice.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { batchOf, dialRoundMs, redialMs, rethFiles } from '../../evnode/reth-network.ts'
import { withOwnNodes } from '../../evnode/reth-settings.ts'
import { blocks, type Finding, type Fix, notes, warns } from '../../step-kit/finding.ts'
import type { NodesContext } from '../../step-kit/step.ts'
import { changeSettings, overSocket } from './commands.ts'
import { missedBy, trusting } from './mesh.ts'
import {
  arePeers,
  byHand,
  closedPorts,
  distinct,
  entriesFor,
  type Gap,
  lossInWords,
  namesOf,
  notKeptBy,
  obstacleOf,
  pairsOf,
  portOf,
  strangersInWords,
} from './pairs.ts'
import { type MeshClient, surveyClients } from './survey.ts'

const evidence = `the clients' command lines, admin_nodeInfo, admin_peers and ${rethFiles.settings}`

const levelOf = ({ runbook }: NodesContext) => (runbook.traffic.isAsked ? blocks : warns)

/** A member whose client is silent has a finding already. */
const surveyAnswering = async (context: NodesContext, client: ExecutionClient) =>
  (await surveyClients(context, client)).filter(({ isMember, silent }) => !isMember || silent === '')

/** What would keep a run from making the mesh. */
export async function meshObstacles(context: NodesContext, client: ExecutionClient): Promise<Finding[]> {
  const all = await surveyAnswering(context, client)
  const gaps = await Promise.all(
    pairsOf(all).map(async (pair) => {
      const why = obstacleOf(pair) ?? (arePeers(pair) ? null : await closedPorts(context, pair))
      return why === null ? [] : [{ ...why, pair }]
    }),
  )
  return lasting(context, all, gaps.flat(), lossInWords(all, gaps.flat()))
}

/** The mesh of a running cluster. No port is tried, because that would hold up the dials of a fix. */
export async function meshFindings(context: NodesContext, client: ExecutionClient): Promise<Finding[]> {
  const all = await surveyAnswering(context, client)
  const gaps = pairsOf(all).flatMap((pair) => {
    const why = obstacleOf(pair)
    return why === null ? [] : [{ ...why, pair }]
  })
  const apart = pairsOf(all).filter((pair) => !arePeers(pair) || obstacleOf(pair) !== null)
  const loss = lossInWords(
    all,
    apart.map((pair) => ({ pair })),
  )
  const last = all.findLast((one) => one.admin !== null && missedBy(one, all).length > 0)
  return [
    ...all.flatMap((one) => mendable(context, one, all, loss, one === last)),
    ...lasting(context, all, gaps, loss),
  ]
}

/** What only the operator can cure. */
function lasting(
  context: NodesContext,
  all: readonly MeshClient[],
  gaps: readonly Gap[],
  loss: string,
): Finding[] {
  const strangers = strangersInWords(all)
  const why = 'a client passes transactions only to its peers'
  return [
    ...distinct(gaps).map(({ host, cause, cure }) =>
      levelOf(context)('mesh-obstacle', host, { what: cause, why: loss, cure, evidence }),
    ),
    ...all
      .filter((one) => one.silent === '' && one.settings === null && notKeptBy(one, all).length > 0)
      .map((one) => byHand(one, all))
      .map(({ host, cause, cure }) =>
        warns('mesh-not-kept', host, {
          what: cause,
          why: `it gets no transactions until a peer dials it, for up to ${redialMs / 1_000} s`,
          cure,
          evidence,
        }),
      ),
    ...(strangers === null
      ? []
      : [
          notes('mesh-strangers', context.source.spec.name, {
            what: strangers.what,
            why,
            cure: strangers.cure,
            evidence,
          }),
        ]),
  ]
}

/** `waits`: the check that follows the last fix must not come before the dials. */
function mendable(
  context: NodesContext,
  one: MeshClient,
  all: readonly MeshClient[],
  loss: string,
  waits: boolean,
): Finding[] {
  const { name, settings } = one
  const missed = one.admin === null ? [] : missedBy(one, all)
  const unkept = settings === null ? [] : notKeptBy(one, all)
  if (missed.length + unkept.length === 0) return []
  const change = settings === null ? null : withOwnNodes(settings.toml, entriesFor(one, all))
  const fix: Fix = {
    commands: [
      ...dialling(one, [...new Set([...missed, ...unkept])]),
      ...(settings === null || change === null
        ? []
        : [changeSettings(settings.pid, settings.toml, change).argv]),
      ...(waits ? [['sleep', String(dialRoundMs / 1_000 + 1)] as const] : []),
    ],
    undo: `remove the lines with "# evha" from the client's ${rethFiles.settings}, and restart the client`,
  }
  const cure = evha('check', { fix: true })
  const finding =
    missed.length > 0
      ? levelOf(context)('mesh-gap', name, {
          what: `its execution client is not connected to the client of ${namesOf(missed)}`,
          why: loss,
          cure: advice`${cure}; if they stay apart for a minute, open TCP ${missed.map(portOf).join(', ')} for ${one.host.spec.address}`,
          evidence,
        })
      : warns('mesh-not-kept', name, {
          what: `the ${rethFiles.settings} of its execution client does not name the client of ${namesOf(unkept)}`,
          why: 'after a restart the client does not dial them, and misses their transactions',
          cure,
          evidence,
        })
  return [{ ...finding, fix }]
}

function dialling({ admin, ethUrl }: MeshClient, others: readonly MeshClient[]): Fix['commands'] {
  if (admin === null) return []
  const calls = trusting(others)
  return admin === 'http'
    ? [
        [
          'curl',
          '-gfsS',
          '-m',
          '10',
          '--noproxy',
          '*',
          '-H',
          'content-type: application/json',
          '-d',
          batchOf(calls),
          ethUrl,
        ],
      ]
    : [overSocket(admin, calls)]
}
