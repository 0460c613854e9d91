// What stops beside a healthy cluster: a full node, or a sender behind a lost transaction.

import { advice, evha } from '../base/advice.ts'
import { queuedSenders } from '../evnode/client-rules.ts'
import { isObject } from '../evnode/json.ts'
import { type Finding, warns } from '../step-kit/finding.ts'
import type { CommonContext } from '../step-kit/step.ts'
import { askClientAdmin, type MeshClient } from './mesh/survey.ts'

/** A block or a transaction reaches every client within this time. */
const arrivesMs = 3_000
/** A full node that follows DA alone is behind by up to this. */
const behindMaxMs = 60_000
const sendersMax = 5

async function newest({ rpc, silent }: MeshClient) {
  const block = silent === '' ? await rpc?.latest() : undefined
  return block?.kind === 'ok' ? block.value : null
}

export async function stoppedFullNodes(
  context: CommonContext,
  all: readonly MeshClient[],
): Promise<Finding[]> {
  const heads = await Promise.all(all.map(newest))
  const [top] = heads.filter((one) => one !== null).sort((a, b) => b.number - a.number)
  const found = all.map(async (one, k) => {
    const own = heads[k]
    if (one.isMember || !own || (top?.timeMs ?? 0) - (own.timeMs ?? 0) <= behindMaxMs) return []
    await context.sleep(arrivesMs)
    if ((await newest(one))?.number !== own.number) return []
    return warns('full-node-stopped', one.name, {
      what: `its execution client stays at block ${own.number}, and the chain is at ${top?.number}`,
      why: 'its users see old balances, and get no receipt',
      cure: advice`read the log of the node on ${one.name}: ${evha('explain-log', { file: 'FILE' })}`,
      evidence: `its newest block, asked twice at ${one.ethUrl}`,
    })
  })
  return (await Promise.all(found)).flat()
}

async function gapsAt(context: CommonContext, one: MeshClient): Promise<string[]> {
  const client = { ...one, admin: one.admin ?? ('http' as const) }
  const [status] = await askClientAdmin(context, client, [['txpool_status']])
  if (!isObject(status) || !Number(status['queued'])) return []
  const senders = queuedSenders((await askClientAdmin(context, client, [['txpool_inspect']]))[0]).slice(
    0,
    10 * sendersMax,
  )
  const next = await askClientAdmin(
    context,
    client,
    senders.map(([sender]) => ['eth_getTransactionCount', sender, 'pending']),
  )
  return senders.flatMap(([sender, nonce], k) =>
    Number(next[k]) < nonce ? `${sender} lacks nonce ${Number(next[k])}` : [],
  )
}

/** `all` are at the head. A client passes no transaction on that waits behind a gap, so each is asked. */
export async function stuckSenders(context: CommonContext, all: readonly MeshClient[]): Promise<Finding[]> {
  const found = all.map(async (one) => {
    const first = await gapsAt(context, one)
    if (first.length === 0) return []
    await context.sleep(arrivesMs)
    const gaps = (await gapsAt(context, one)).filter((gap) => first.includes(gap))
    if (gaps.length === 0) return []
    return warns('senders-stuck', one.name, {
      what: `transactions wait in its execution client behind a missing one: ${gaps.slice(0, sendersMax).join('; ')}`,
      why: "a crash may have lost that transaction, and the sender's later ones wait for ever",
      cure: 'let each sender send a transaction with that nonce again',
      evidence: 'txpool_inspect, asked twice',
    })
  })
  return (await Promise.all(found)).flat()
}
