import { type Advice, advice, evha } from '../base/advice.ts'
import type { ExecutionClient } from '../evnode/execution.ts'
import { networkFlags, networkSwitches, usualNetwork } from '../evnode/reth-network.ts'
import {
  backFlag,
  type Engine,
  findClients,
  memoryFlags,
  type Printed,
  printedOf,
  unwindFlag,
} from '../host/client/process.ts'
import { type Finding, notes, warns } from '../step-kit/finding.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { clientOn } from './execution.ts'

/** The flags of a client that matter after a crash of it or its node (node.md: ev-reth). */
export interface ClientStart {
  /** It writes each block to the disk at once. */
  readonly keepsHead: boolean
  /** It lets its node take it back and makes the next block from there. */
  readonly goesBack: boolean
  /** It erases blocks when its node names an older head. */
  readonly unwinds?: true
  /** After its start it takes the transactions that wait at its peers. */
  readonly hearsAtOnce: boolean
  /** How to start it so that every transaction passes between it and its peers; absent when they do. */
  readonly poolChanges?: readonly string[]
}

/** When the client with this Engine API started at the latest; null when no such process was found. */
export function clientStartedMs(printed: string, client: Engine): number | null {
  const seconds = printedOf(printed, client)?.get('started')
  // The kernel rounds the time of its boot down.
  return seconds === undefined ? null : (Number(seconds) + 1) * 1_000
}

/** The flags of the client with this Engine API; null when no such process was found. */
export function clientStart(printed: string, client: Engine): ClientStart | null {
  const value = printedOf(printed, client)
  if (value === undefined) return null
  const poolChanges = poolChangesOf(value)
  return {
    ...(poolChanges.length === 0 ? {} : { poolChanges }),
    keepsHead: memoryFlags.every((flag) => value.get(flag) === '0'),
    goesBack: value.has(backFlag),
    ...(value.has(unwindFlag) ? { unwinds: true } : {}),
    hearsAtOnce: value.has(networkSwitches.hearsAtOnce),
  }
}

/** One sender may send so many transactions at once. */
const burst = 100

function poolChangesOf(value: Printed): string[] {
  const { slots, leastTip } = networkFlags
  return [
    ...(Number(value.get(slots) ?? usualNetwork.slots) < burst ? [`with ${slots} ${10 * burst}`] : []),
    ...(Number(value.get(leastTip)) > 0 ? [`without ${leastTip}`] : []),
    ...(value.has(networkSwitches.keepsLocals) ? [`without ${networkSwitches.keepsLocals}`] : []),
  ]
}

type Starts = Readonly<Record<string, ClientStart | null>>

/** One command for every flag that any client lacks, because each restart pauses the chain. */
function withCommand(byHand: string, starts: Starts): Advice {
  const flags = Object.values(starts).flatMap((start) => [
    ...(start?.goesBack === false ? [backFlag] : []),
    ...(start?.poolChanges ?? []).map((change) => {
      const [, flag, value = ''] = change.split(' ')
      return `${flag}=${value}`
    }),
    ...(start?.hearsAtOnce === false ? [networkSwitches.hearsAtOnce] : []),
    ...(start?.keepsHead === false ? memoryFlags.map((flag) => `${flag}=0`) : []),
  ])
  const options = [...new Set(flags)].map((flag) => flag.slice(2))
  return advice`${byHand}. One restart sets all missing flags: ${evha('restart', { 'client-flag': options })}`
}

function poolFindings(starts: Starts): Finding[] {
  const names = Object.keys(starts).filter((name) => starts[name]?.poolChanges !== undefined)
  const changes = new Set(names.flatMap((name) => starts[name]?.poolChanges ?? []))
  return names.slice(0, 1).map((first) =>
    warns('client-drops-gossip', first, {
      what: `not every transaction passes between the execution clients (${names.join(', ')})`,
      why: `of ${burst} that one sender gives to a follower's client, some may wait there until that member leads`,
      cure: withCommand(`start ev-reth ${[...changes].join(', and ')}`, starts),
      evidence: 'the command line of the client',
    }),
  )
}

/** The same asked of a host. */
export const clientStartOn = async (context: CommonContext, host: Host, client: ExecutionClient) =>
  clientStart(await runOk(context, host, findClients()), clientOn(host, client))

/**
 * What a crash of a client costs (node.md: ev-reth), then one note for all that lack a setting. `starts` has them by node name.
 * `keepsOut` is the level for flags with which a crash keeps a member out: they block a migration.
 */
export function startFindings(starts: Starts, keepsOut = warns): Finding[] {
  const without = (key: keyof ClientStart) =>
    Object.entries(starts).flatMap(([name, start]) => (start?.[key] === false ? [name] : []))
  const [short, stuck, deaf] = [without('keepsHead'), without('goesBack'), without('hearsAtOnce')]
  const kept = Object.keys(starts).filter((name) => starts[name]?.keepsHead)
  return [
    ...poolFindings(starts),
    ...Object.keys(starts)
      .slice(0, 1)
      .map((first) =>
        notes('client-crash-cost', first, {
          what: 'if the execution client beside the leader is killed, the chain makes no block for about 6 s',
          why: 'the transactions that waited in it are still in the pools of its peers; those that it had not passed on are lost',
          cure: "let users send to evha's proxy or to full nodes, not to a member's client",
          evidence: `the guard hands the lead over; if no member can take it, the node asks its client again after 10 s${kept.length === 0 ? '' : `. Back at its newest block: the client of ${kept.join(', ')}, which writes each block to the disk at once`}`,
        }),
      ),
    ...short.slice(0, 1).map((first) =>
      notes('client-loses-blocks', first, {
        what: `an execution client that is killed loses its newest blocks (${short.join(', ')})`,
        why: 'its node ends, starts again and replays them to it; with the defaults of ev-reth 0.7.0 and later they are about 50',
        cure: withCommand(
          `to keep those blocks, start ev-reth with ${memoryFlags.map((flag) => `${flag} 0`).join(' ')}`,
          starts,
        ),
        evidence: 'the command line of the client: it keeps its newest blocks in memory',
      }),
    ),
    ...stuck.slice(0, 1).map((first) =>
      keepsOut('client-cannot-go-back', first, {
        what: `an execution client that is ahead of its node makes no next block (${stuck.join(', ')})`,
        why: 'that happens when a leader fails in the middle of a block; its node then halts at each start, and the cluster has one member less',
        cure: withCommand(`start ev-reth with ${backFlag}`, starts),
        evidence: 'the command line of the client lacks that flag',
      }),
    ),
    ...Object.keys(starts)
      .filter((name) => starts[name]?.unwinds)
      .map((name) =>
        keepsOut('client-unwinds', name, {
          what: 'a restart of its node can erase all blocks of its execution client',
          why: 'a node names block 0 as its head until it has executed a block, and this client goes back to it',
          cure: advice`start ev-reth without ${unwindFlag}: ${evha('restart', { 'client-flag': `${unwindFlag.slice(2)}=` })}`,
          evidence: 'the command line of the client has that flag',
        }),
      ),
    ...deaf.slice(0, 1).map((first) =>
      notes('client-misses-pool', first, {
        what: `an execution client that is restarted misses the transactions that wait at its peers (${deaf.join(', ')})`,
        why: 'if its node is the leader, those transactions and later ones of the same senders wait until another node leads',
        cure: withCommand(`start ev-reth with ${networkSwitches.hearsAtOnce}`, starts),
        evidence: 'the command line of the client lacks that flag: it ignores its peers until its next block',
      }),
    ),
  ]
}
