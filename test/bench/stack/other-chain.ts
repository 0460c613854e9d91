// A second chain writes to the stack's namespaces, while DA refuses the stack's own blobs and its leader is lost.

import { setTimeout as sleep } from 'node:timers/promises'
import type { Hosts } from '../../hosts/hosts.ts'
import { otherChainBeside } from '../../hosts/other-chain.ts'
import { headOf, includedOf, leaderOf, makesBlocks } from '../../site/blocks.ts'
import { runOnHost } from '../../site/site.ts'
import { Finality } from './finality.ts'
import { Miss, type Outcome, proxyHost, type Scene, tell, types } from './scene.ts'

/** The other chain is so many blocks behind. A follower counts only blobs for blocks that it has. */
const behindBlocks = 15
const [sharedMs, refusedMs, finalWithinMs] = [45_000, 180_000, 300_000]

/** Submits headers and data side by side, as a node does, until the signal aborts. */
async function runOtherChain(hosts: Hosts, signal: AbortSignal): Promise<void> {
  const submit = await otherChainBeside(hosts)
  for (let last = Math.max(0, (await headOf(hosts)) - behindBlocks); !signal.aborted; await sleep(1_000)) {
    const first = last + 1
    last = Math.max(last, (await headOf(hosts)) - behindBlocks)
    await Promise.all([submit(first, last, ['header']), submit(first, last, ['data'])])
  }
}

export async function otherChain({ hosts, da }: Scene): Promise<Outcome> {
  const slow = await da.slow(hosts)
  if (slow === undefined) throw new Miss('this stage needs the stage slow-da before it')
  const misses: string[] = []
  const [finality, over] = [new Finality(hosts), new AbortController()]
  const other = runOtherChain(hosts, over.signal)
  const heights = async () => ({
    head: await headOf(hosts),
    onDa: finality.onDa,
    finalized: finality.finalized,
    included: await Promise.all(hosts.names.map(async (host) => (await includedOf(hosts, host)) ?? 0)),
  })

  await sleep(sharedMs)
  if ((await finality.passes(await headOf(hosts), Date.now(), finalWithinMs)) === null)
    misses.push('no block became final beside the other chain')
  await types(hosts, [0], 'check RUNBOOK')
  tell('shared', await heights())

  await slow.set({ refusedChain: hosts.chain })
  const untilMs = Date.now() + refusedMs
  await sleep(refusedMs / 3)
  const said = await types(hosts, [3], 'check RUNBOOK')
  if (!/included\s+heights\s+are\s+false/.test(said)) misses.push('check named no false included height')
  if (said.includes('guard-cannot-read-da')) misses.push('check said that a guard cannot read DA')
  const leader = await leaderOf(hosts)
  await runOnHost(hosts, leader, 'systemctl kill --kill-who=main -s KILL ev-node')
  await makesBlocks(hosts, ...hosts.names.filter((host) => host !== leader))
  await runOnHost(hosts, proxyHost, `systemctl restart evha-proxy-${hosts.chain}`)
  tell('failover', { from: leader, to: await leaderOf(hosts), ...(await heights()) })
  await sleep(Math.max(0, untilMs - Date.now()))

  const refused = await heights()
  tell('refused', refused)
  if (Math.max(...refused.included) <= refused.onDa) misses.push('no member counted the other chain')
  await slow.set({ refusedChain: '' })
  const caughtUpMs = await finality.passes(refused.head, Date.now(), finalWithinMs)
  if (caughtUpMs === null) misses.push('finalized did not catch up')
  over.abort()
  await other
  return { finalizedAnswers: finality.answers, caughtUpMs, misses: [...misses, ...(await finality.end())] }
}
