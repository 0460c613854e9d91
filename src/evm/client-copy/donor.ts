// Which running client gives its data, and when that is better than following the chain.

import { sizeInWords } from '../../base/byte-words.ts'
import { duration } from '../../base/time-words.ts'
import { type ExecutionClient, replayMsPerBlock } from '../../evnode/execution.ts'
import { orNull } from '../../step/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../../step/step.ts'
import { pathOnHost } from '../client-service.ts'
import { clientOn, executionOn } from '../execution.ts'
import { runningClient } from '../install/running-client.ts'
import { inspectRest } from './rest.ts'

export interface Donor {
  readonly host: Host
  readonly isMember: boolean
  readonly pid: number
  /** On its host. */
  readonly dataDir: string
  readonly bytes: number
}

const timeoutMs = 3_000
/** A shorter replay is not worth a donor's pause. */
const followMaxMs = 600_000
/** Assumed, for the estimate. */
const bytesPerSecond = { copied: 30e6, compared: 300e6 }

/** Whether a client that ends at `height` gets a copy, if there is a donor. */
export async function wantsCopy(
  context: NodesContext,
  { spec }: Host,
  height: number,
  head: number,
): Promise<boolean> {
  if (spec.execution?.warmUp !== undefined) return spec.execution.warmUp === 'copy'
  return (head - height) * replayMsPerBlock > followMaxMs || isPruned(context, context.source, height, head)
}

export const isPruned = async (
  context: CommonContext,
  good: Host,
  height: number,
  head: number,
): Promise<boolean> => height < head && (await context.rpc(good).block(height + 1)).kind === 'missing'

/** False also for a node that does not answer. */
export async function isFollower(context: CommonContext, host: Host): Promise<boolean> {
  const role = await context.rpc(host).raftNode()
  return role.kind === 'ok' && !role.value.isLeader
}

/**
 * A follower that the quorum can spare, else a full node, else any follower: its node still votes while its client is paused.
 * `members` vote now. Reads only.
 */
export async function findDonor(
  context: NodesContext,
  members: readonly Host[],
  client: ExecutionClient,
): Promise<Donor | null> {
  const fullNodes = context.others.filter(({ spec }) => context.runbook.traffic.fullNodes.includes(spec.name))
  for (const host of members.length > context.quorum
    ? [...members, ...fullNodes]
    : [...fullNodes, ...members]) {
    const donor = await orNull(context, () => asDonor(context, host, members.includes(host), client))
    if (donor !== null) return donor
  }
  return null
}

async function asDonor(
  context: NodesContext,
  host: Host,
  isMember: boolean,
  client: ExecutionClient,
): Promise<Donor | null> {
  const { source, nodes } = context
  const rpcOn = (one: Host) => executionOn(context, one, clientOn(one, client), timeoutMs)
  // A full node on a node's host may be described with that node's client.
  const isShared = (one: Host) =>
    one.spec.address === host.spec.address &&
    clientOn(one, client).engineUrl === clientOn(host, client).engineUrl
  if (isMember ? !(await isFollower(context, host)) : nodes.some(isShared)) return null
  const [own, head] = await Promise.all([rpcOn(host)?.head(), rpcOn(source)?.head()])
  if (own?.kind !== 'ok' || head?.kind !== 'ok' || (head.value - own.value) * replayMsPerBlock > followMaxMs)
    return null
  const [one, other] = await Promise.all(
    [host, source].map((at) => rpcOn(at)?.block(Math.min(own.value, head.value))),
  )
  if (one?.kind !== 'ok' || other?.kind !== 'ok' || one.value.hash !== other.value.hash) return null
  if (await isPruned(context, source, own.value, head.value - 1)) return null
  const running = await runningClient(context, host, clientOn(host, client))
  const dataDir = running === null ? '' : pathOnHost(running, running.dataDir)
  // A part of its data would lie elsewhere.
  if (running === null || dataDir === '' || running.words.some((word) => word.startsWith('--datadir.')))
    return null
  const { bytes, link } = await inspectRest(context, host, dataDir)
  return link === '' ? { host, isMember, pid: running.pid, dataDir, bytes } : null
}

export function donorInWords({ runbook }: NodesContext, { host, bytes, isMember }: Donor): string {
  const rate = Math.min(
    bytesPerSecond.copied,
    1024 * (runbook.copy.bandwidthKiBps ?? Number.POSITIVE_INFINITY),
  )
  const about = (perSecond: number, fixedSeconds: number) =>
    duration(1_000 * Math.ceil(fixedSeconds + bytes / perSecond))
  return `${sizeInWords(bytes)} from the running client of ${host.spec.name}, in an estimated ${about(rate, 15)}; that client pauses for about ${about(bytesPerSecond.compared, 3)}${isMember ? ', and its node keeps voting' : ''}`
}
