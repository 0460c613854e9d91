// A second chain writes to the stack's namespaces, while DA refuses the stack's own blobs and its leader is lost.

import { setTimeout as sleep } from 'node:timers/promises'
import { connectOn } from '../../hosts/connect.ts'
import { addressOf, type Hosts } from '../../hosts/hosts.ts'
import { otherChainBeside } from '../../hosts/other-chain.ts'
import { headOf, includedOf, leaderOf, makesBlocks } from '../../site/blocks.ts'
import { DaRecord } from '../../site/da-record.ts'
import { did, until } from '../../site/site.ts'
import { witnessToken } from '../../site/witness.ts'
import { Miss, type Outcome, proxyHost, type Scene, tell, types } from './scene.ts'
import { finalizedAt } from './wallets.ts'

/** The other chain is so many blocks behind. A follower counts only blobs for blocks that it has. */
const behindBlocks = 15
const [sharedMs, refusedMs, finalWithinMs] = [45_000, 180_000, 300_000]

/** Runs `step` once a second. The returned function ends that, and throws what a step has thrown. */
function eachSecond(step: () => Promise<unknown>): () => Promise<void> {
  let isOver = false
  const running = (async () => {
    for (; !isOver; await sleep(1_000)) await step()
  })()
  running.catch(() => undefined)
  return () => {
    isOver = true
    return running
  }
}

async function startOtherChain(hosts: Hosts) {
  const submit = await otherChainBeside(hosts)
  let last = Math.max(0, (await headOf(hosts)) - behindBlocks)
  return eachSecond(async () => {
    const first = last + 1
    last = Math.max(last, (await headOf(hosts)) - behindBlocks)
    await Promise.all([submit(first, last, ['header']), submit(first, last, ['data'])])
  })
}

/** Compares each answer for `finalized` with the chain's own blobs, which the bench decodes from DA afterwards. */
async function watchFinalized(hosts: Hosts) {
  const answer = await hosts.rpcOf(await leaderOf(hosts)).namespace()
  if (answer.kind !== 'ok') throw new Error('the leader does not name its namespaces')
  const record = new DaRecord(hosts.openDa, witnessToken)
  const proxy = connectOn(hosts.dir, proxyHost, addressOf(proxyHost), 8545)
  const seen = { finalized: 0, onDa: 0, answers: 0, tooHigh: 0, includedAboveDa: 0 }
  const end = eachSecond(async () => {
    const finalized = await finalizedAt(proxy).catch(() => undefined)
    const included = await Promise.all(hosts.names.map(async (host) => (await includedOf(hosts, host)) ?? 0))
    await record.read([answer.value.header, answer.value.data], hosts.chain)
    while (record.lacks(seen.onDa + 1) === undefined) seen.onDa += 1
    seen.includedAboveDa = Math.max(seen.includedAboveDa, Math.max(...included) - seen.onDa)
    if (finalized === undefined) return
    seen.finalized = finalized
    seen.answers += 1
    if (finalized > seen.onDa) seen.tooHigh += 1
  })
  return { seen, end }
}

export async function otherChain({ hosts, da }: Scene): Promise<Outcome> {
  const slow = await da.slow(hosts)
  if (slow === undefined) throw new Miss('this stage needs the stage slow-da before it')
  const misses: string[] = []
  const [endOther, { seen, end }] = [await startOtherChain(hosts), await watchFinalized(hosts)]
  const passes = (height: number) =>
    until(`finalized to pass ${height}`, async () => seen.finalized > height || undefined, finalWithinMs)

  await sleep(sharedMs)
  await passes(await headOf(hosts))
  await types(hosts, [0], 'check RUNBOOK')
  tell('shared', seen)

  await slow.set({ refusedChain: hosts.chain })
  const untilMs = Date.now() + refusedMs
  await sleep(refusedMs / 3)
  const said = await types(hosts, [3], 'check RUNBOOK')
  if (!/included\s+heights\s+are\s+false/.test(said)) misses.push('check named no false included height')
  if (said.includes('could not compare')) misses.push('check said that a guard cannot read DA')
  const leader = await leaderOf(hosts)
  await did(hosts, leader, 'systemctl kill --kill-who=main -s KILL ev-node')
  await makesBlocks(hosts, ...hosts.names.filter((host) => host !== leader))
  await did(hosts, proxyHost, `systemctl restart evha-proxy-${hosts.chain}`)
  tell('failover', { from: leader, to: await leaderOf(hosts), ...seen })
  await sleep(Math.max(0, untilMs - Date.now()))

  const [head, acceptedMs] = [await headOf(hosts), Date.now()]
  tell('refused', { head, ...seen })
  await slow.set({ refusedChain: '' })
  await passes(head)
  const caughtUpMs = Date.now() - acceptedMs
  await Promise.all([end(), endOther()])
  if (seen.tooHigh > 0) misses.push(`${seen.tooHigh} answers for finalized named a block that was not on DA`)
  if (seen.includedAboveDa === 0) misses.push('no member counted the other chain, so the stage shows nothing')
  return { ...seen, caughtUpMs, misses }
}
