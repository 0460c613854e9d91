import { askClient, type Reference, standOf } from '../evm/client-state.ts'
import { clientOn, executionOn } from '../evm/execution.ts'
import type { ExecutionClient } from '../evnode/execution.ts'
import type { ClientStand, ClientStands } from '../step-kit/facts.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

const timeoutMs = 3_000

/** A member with its head, read just before its client is asked: a node has its client execute a block first. */
export interface MemberAt {
  readonly host: Host
  /** null: the node does not answer. */
  readonly head: number | null
}

/** How the execution clients of a cluster are compared. */
export interface Compared {
  /** As the chain has it; a member's own entry in the runbook overrides it. */
  readonly client: ExecutionClient
  /** The member whose client the others are compared with. */
  readonly leader: string
  /** A block of the cluster that every client must have. */
  readonly block: number
}

/**
 * Compares every member's execution client with one block of the cluster: it must have the leader's block and reach its
 * own node's head. One round trip; reads only.
 */
export async function clientsOfCluster(
  context: CommonContext,
  members: readonly MemberAt[],
  { client, leader, block }: Compared,
): Promise<ClientStands> {
  const said = await Promise.all(
    members.map(({ host }) =>
      askClient(context, executionOn(context, host, clientOn(host, client), timeoutMs), block),
    ),
  )
  const hashes = said.map(({ asked }) => (asked.kind === 'ok' ? asked.value.hash : undefined))
  const leads = members.findIndex(({ host }) => host.spec.name === leader)
  // When the leader's client does not answer, another one is the measure: the others still have to agree.
  const measure = hashes[leads] === undefined ? hashes.findIndex((hash) => hash !== undefined) : leads
  const hash = hashes[measure]
  const reference: Reference = {
    of: members[measure]?.host.spec.name ?? leader,
    hashes: new Map(hash === undefined ? [] : [[block, hash]]),
  }
  const ends = (height: number) =>
    `its execution client ends at block ${height} and does not have block ${block} of the cluster`
  return Object.fromEntries(
    members.map(({ host, head }, i) => {
      const one = said[i]
      if (one === undefined) throw new Error('every member was asked')
      return [host.spec.name, besideItsNode(standOf(one, block, reference, ends), head)]
    }),
  )
}

function besideItsNode(stand: ClientStand, head: number | null): ClientStand {
  const { height, why } = stand
  if (why !== '' || height === null || head === null || height >= head) return stand
  return {
    ...stand,
    why: `its execution client is at block ${height} and its node at ${head}: does the node use another client?`,
  }
}

/** The clients at a later look: one whose height has not changed since the first inspection has not advanced. */
export function sinceThen(now: ClientStands, before: ClientStands): ClientStands {
  // If the chain made no block, no client could advance; the first inspection already showed that each is at its node's head.
  if (highest(now) <= highest(before)) return now
  return Object.fromEntries(
    Object.entries(now).map(([name, stand]) => {
      const earlier = before[name]?.height ?? null
      const stays = stand.why === '' && stand.height !== null && earlier !== null && stand.height <= earlier
      return [
        name,
        stays
          ? { ...stand, why: `its execution client stayed at block ${stand.height} while evha watched` }
          : stand,
      ]
    }),
  )
}

const highest = (stands: ClientStands) =>
  Math.max(0, ...Object.values(stands).map(({ height }) => height ?? 0))
