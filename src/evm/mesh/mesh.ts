// Makes the execution clients peers of each other, so that a transaction given to any of them reaches the leader.

import { textOf } from '../../base/advice.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { admin, dialRoundMs, peersIn, redialMs } from '../../evnode/reth-network.ts'
import { type TrustedNodes, withOwnNodes } from '../../evnode/reth-settings.ts'
import { orNull, runOk, until } from '../../step-kit/run-command.ts'
import type { CommonContext, NodesContext } from '../../step-kit/step.ts'
import { changeSettings } from './commands.ts'
import {
  arePeers,
  byHand,
  closedPorts,
  distinct,
  entriesFor,
  type Gap,
  isGiven,
  lossInWords,
  notKeptBy,
  type Obstacle,
  obstacleOf,
  openPorts,
  type Pair,
  pairsOf,
  partnersOf,
  strangersInWords,
} from './pairs.ts'
import { askClientAdmin, changePeers, type MeshClient, surveyClients } from './survey.ts'

export interface Mesh {
  readonly clients: readonly MeshClient[]
  readonly gaps: readonly Gap[]
  /** Clients that forget their peers at a restart. */
  readonly forgetful: readonly Obstacle[]
  /** Some clients were no peers before. */
  readonly isNew: boolean
}

export interface MeshOptions {
  /** Names whose entries go. */
  readonly leavers?: readonly string[]
  /** How long the clients get to connect. `long` outlasts the pause after a failed dial. */
  readonly waits: 'no' | 'short' | 'long'
}

export const meshPlan =
  'make the execution clients of members and full nodes peers, while they run and in their reth.toml'

const shortMs = 2 * dialRoundMs + 2_000
/** A probe of the port may cost a dial, and the pause after that one follows. */
const longMs = 30_000 + redialMs

/** Safe to repeat, and only reads where the mesh is complete. No client is restarted. What fails is in the result. */
export async function makeMesh(
  context: NodesContext,
  client: ExecutionClient,
  { leavers = [], waits }: MeshOptions,
): Promise<Mesh> {
  const found = await surveyClients(context, client)
  const forgetful = await Promise.all(
    found.map(async (one) => {
      const unkept = notKeptBy(one, found)
      const entries = entriesFor(one, found, leavers)
      const gone = [...(one.settings?.own ?? [])].filter(([name, enode]) => entries.get(name) !== enode)
      await orNull(context, () =>
        changePeers(
          context,
          one,
          gone.map(([, enode]) => admin.distrust(enode)),
        ),
      )
      await dial(context, one, [...new Set([...unkept, ...missedBy(one, found)])])
      const isKept = await keep(context, one, entries)
      return isKept || one.silent !== '' || unkept.length === 0 ? [] : [byHand(one, found)]
    }),
  )
  let clients = found
  const closed = new Map<string, Obstacle | null>()
  const keyOf = (pair: Pair) => pair.map(({ name }) => name).join(' ')
  const obstacle = (pair: Pair) =>
    obstacleOf(pair) ?? (arePeers(pair) ? null : (closed.get(keyOf(pair)) ?? null))
  const awaited = () => pairsOf(clients).filter((pair) => !arePeers(pair) && obstacle(pair) === null)
  const wait = (timeoutMs: number, everyMs: number, first?: () => Promise<unknown>) =>
    until(context, { timeoutMs, everyMs }, async () => {
      if (awaited().length === 0) return true
      await first?.()
      clients = await Promise.all(clients.map((one) => withPeersNow(context, one)))
      return awaited().length === 0 || null
    })
  const isNew = awaited().length > 0
  if (waits !== 'no') {
    await wait(shortMs, 500)
    await Promise.all(
      awaited().map(async (pair) => closed.set(keyOf(pair), await closedPorts(context, pair))),
    )
  }
  if (waits === 'long' && awaited().length > 0) {
    context.tell(`waiting up to ${longMs / 1_000} s for the execution clients to dial each other again`)
    // A client drops a new peer without a word while it refuses that peer's address.
    await wait(longMs, dialRoundMs, () =>
      Promise.all(clients.map((one) => dial(context, one, missedBy(one, clients)))),
    )
  }
  const gaps = pairsOf(clients).flatMap((pair) => {
    const why = obstacle(pair) ?? (arePeers(pair) ? null : unconnected(pair))
    return why === null ? [] : [{ ...why, pair }]
  })
  return { clients, gaps, forgetful: forgetful.flat(), isNew }
}

const unconnected = (pair: Pair): Obstacle => ({
  host: pair[1].name,
  cause: `the execution clients of ${pair[0].name} and ${pair[1].name} did not connect`,
  cure: `read the logs of both, compare their genesis files, and ${openPorts(pair)}`,
})

/** The partners that are no peers of a client, and could be. */
export const missedBy = (client: MeshClient, all: readonly MeshClient[]) =>
  partnersOf(client, all).filter(
    (other) => !arePeers([client, other]) && obstacleOf([client, other]) === null,
  )

export const trusting = (others: readonly MeshClient[]) =>
  others.flatMap(({ self }) => (self === null ? [] : [admin.trust(self.enode)]))

const dial = (context: CommonContext, client: MeshClient, others: readonly MeshClient[]) =>
  orNull(context, () => changePeers(context, client, trusting(others)))

async function withPeersNow(context: CommonContext, client: MeshClient): Promise<MeshClient> {
  const [said] = (await orNull(context, () => askClientAdmin(context, client, [admin.peers]))) ?? []
  return { ...client, peers: peersIn(said) ?? new Map() }
}

/** True when the client's reth.toml has these entries of evha afterwards. */
async function keep(
  context: CommonContext,
  { host, settings }: MeshClient,
  own: TrustedNodes['own'],
): Promise<boolean> {
  if (settings === null) return false
  const change = withOwnNodes(settings.toml, own)
  if (change === null) return true
  return (
    (await orNull(context, () =>
      runOk(context, host, changeSettings(settings.pid, settings.toml, change)),
    )) !== null
  )
}

const withCure = ({ cause, cure }: Obstacle) => `${cause}; ${textOf(cure)}`

/** What is wrong with the mesh, the loss for users first. */
export const flawsOf = ({ clients, gaps, forgetful }: Mesh): string[] => [
  ...(gaps.length === 0 ? [] : [lossInWords(clients, gaps)]),
  ...[...distinct(gaps), ...forgetful].map(withCure),
]

export function notesOf(mesh: Mesh): string[] {
  const strangers = strangersInWords(mesh.clients)
  return [...flawsOf(mesh), ...(strangers === null ? [] : [`${strangers.what}: ${textOf(strangers.cure)}`])]
}

/** The mesh from `apply`, for the fact of its step. */
export const meshIn = <T>(measured?: { readonly mesh?: T }): { readonly mesh?: T } =>
  measured?.mesh === undefined ? {} : { mesh: measured.mesh }

/** Takes out what evha has added. A full node stays connected to the source, because users' transactions go that way. */
export async function undoMesh(context: NodesContext, client: ExecutionClient): Promise<void> {
  const all = await surveyClients(context, client)
  if (all.every(({ settings }) => (settings?.own.size ?? 0) === 0)) return
  const isIdle = ({ isMember, name }: MeshClient) => isMember && name !== context.source.spec.name
  const added = (one: MeshClient) => partnersOf(one, all).filter((other) => !isGiven(one, other))
  const enodes = (clients: readonly MeshClient[]) => clients.flatMap(({ self }) => self?.enode ?? [])
  await Promise.all(
    all.map(async (one) => {
      const cut = added(one).filter((other) => (isIdle(one) || isIdle(other)) && !isGiven(other, one))
      await orNull(context, () => changePeers(context, one, enodes(added(one)).map(admin.distrust)))
      await orNull(context, () => changePeers(context, one, enodes(cut).map(admin.disconnect)))
      await keep(context, one, new Map())
    }),
  )
}
