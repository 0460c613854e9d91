// Which running client gives its data, and when that is better than following the chain.

import { sizeInWords } from '../../base/byte-words.ts'
import { reads, script } from '../../base/command.ts'
import { duration } from '../../base/time-words.ts'
import { WhyNot } from '../../base/why-not.ts'
import { type ExecutionClient, replayMsPerBlock } from '../../evnode/execution.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../../step-kit/step.ts'
import { pathOnHost } from '../client-service.ts'
import { clientOn, executionOn } from '../execution.ts'
import { runningClient } from '../install/running-client.ts'
import { type Layout, layoutOf, layoutOfTaker, whyUnfit } from './fit.ts'
import { pauseMaxMs, snapshotCure } from './pause-limit.ts'
import { inspectRest } from './rest.ts'

export interface Donor {
  readonly host: Host
  readonly isMember: boolean
  readonly pid: number
  /** On its host. */
  readonly dataDir: string
  readonly bytes: number
  /** Of its state database, which is read whole during the pause. */
  readonly stateBytes: number
}

export interface DonorSearch {
  readonly donor: Donor | null
  /** For each client that is at the head and yet was passed over: why. */
  readonly refused: readonly string[]
}

const timeoutMs = 3_000
/** A shorter replay is not worth a donor's pause. */
const followMaxMs = 600_000
/** Assumed, for the estimate before the first pass. */
const bytesPerSecond = { copied: 30e6, compared: 300e6, comparedAtBest: 2e9 }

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
 * It has the version and the pruning of the client of `taker`. `members` vote now. Reads only.
 */
export async function findDonor(
  context: NodesContext,
  { taker, members }: { readonly taker: Host; readonly members: readonly Host[] },
  client: ExecutionClient,
): Promise<DonorSearch> {
  const fullNodes = context.others.filter(({ spec }) => context.runbook.traffic.fullNodes.includes(spec.name))
  const hosts = members.length > context.quorum ? [...members, ...fullNodes] : [...fullNodes, ...members]
  const own = hosts.length === 0 ? null : await layoutOfTaker(context, taker, client)
  const refused = new Set<string>()
  for (const host of hosts) {
    const found = await orNull(context, () => asDonor(context, host, members.includes(host), client))
    if (found === null) continue
    const unfit =
      own === null
        ? new WhyNot(`evha finds no process of ev-reth on ${taker.spec.name} to compare a donor with`)
        : (whyUnfit(found.layout, own) ?? whyTooLarge(found.donor))
    if (unfit === null) return { donor: found.donor, refused: [...refused] }
    refused.add(unfit.why)
  }
  return { donor: null, refused: [...refused] }
}

/** Hours of copying would only end in the same refusal. */
export const whyTooLarge = ({ host, stateBytes }: Pick<Donor, 'host' | 'stateBytes'>): WhyNot | null =>
  (1_000 * stateBytes) / bytesPerSecond.comparedAtBest > pauseMaxMs
    ? new WhyNot(
        `the client of ${host.spec.name} has ${sizeInWords(stateBytes)} of state, which no host reads within a pause of ${duration(pauseMaxMs)}`,
      )
    : null

export const noDonorInWords = ({ refused }: DonorSearch): string =>
  `no follower or full node can give the data of its execution client${refused.length === 0 ? '' : `: ${refused.join('; ')}`}`

export const noDonorCure = `name a full node whose client has the same version and pruning (traffic.fullNodes), or ${snapshotCure}`

async function asDonor(
  context: NodesContext,
  host: Host,
  isMember: boolean,
  client: ExecutionClient,
): Promise<{ readonly donor: Donor; readonly layout: Layout } | null> {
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
  if (running === null || dataDir === '') return null
  const { bytes, link } = await inspectRest(context, host, dataDir)
  if (link !== '') return null
  const measure = script('du -s -B 1 -- "$1" | cut -f 1', `${dataDir}/db`)
  const stateBytes = Number(await runOk(context, host, reads("measure the client's state", measure)))
  return {
    donor: { host, isMember, pid: running.pid, dataDir, bytes, stateBytes },
    layout: await layoutOf(context, host, running, client),
  }
}

export function donorInWords(
  { runbook }: NodesContext,
  { host, bytes, stateBytes, isMember }: Donor,
): string {
  const rate = Math.min(
    bytesPerSecond.copied,
    1024 * (runbook.copy.bandwidthKiBps ?? Number.POSITIVE_INFINITY),
  )
  const msFor = (size: number, perSecond: number, fixedSeconds: number) =>
    1_000 * Math.ceil(fixedSeconds + size / perSecond)
  const pauseMs = msFor(stateBytes, bytesPerSecond.compared, 3)
  const limit =
    pauseMs > pauseMaxMs
      ? `. evha measures that first, and above ${duration(pauseMaxMs)} it stops before the pause; to be safe, ${snapshotCure}`
      : ''
  return `${sizeInWords(bytes)} from the running client of ${host.spec.name}, in an estimated ${duration(msFor(bytes, rate, 15))}; that client pauses for about ${duration(pauseMs)}${isMember ? ', and its node keeps voting' : ''}${limit}`
}
