// `script/bench users [ROUNDS] --outage`: a single sequencer is stopped for 40 s, and then its cluster's followers are stopped as long,
// without a word to the proxy. Users send 256 KiB a second, so the proxy holds two blobs' worth.

import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Users } from '../../lab/users/users.ts'
import { connectOn } from '../hosts/connect.ts'
import { addressOf, type Hosts } from '../hosts/hosts.ts'
import { txUrl, withRoute } from '../hosts/users.ts'
import { headOf, includedOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { confirm, until } from '../site/site.ts'
import { freshChain, outputOnHost, runbookOf } from './arena.ts'

const awayMs = 40_000
/** Until the proxy's next check, a forwarder takes requests for a node that has ended, and they get status 502. */
const noticedMs = 400
/** Each makes 256 KiB a second. */
const sizes = [64, 4, 256, 16, 1_024].map((kib) => kib * 2 ** 10)
const say = (text: string) => process.stdout.write(`${text}\n`)

async function tellGuards(hosts: Hosts, running: readonly string[], since = ''): Promise<void> {
  for (const host of running)
    say(await outputOnHost(hosts, host, `journalctl ${since} | grep -a evha: | tail -60`))
}

/** The node gives DA one blob at a time, so a backlog takes a while. */
async function becomesFinal(hosts: Hosts, running: readonly string[]): Promise<void> {
  const head = await headOf(hosts, running)
  for (const host of running) {
    const isFinal = async () => ((await includedOf(hosts, host)) ?? 0) >= head || undefined
    await until(`block ${head} final on ${host}`, isFinal, 300_000).catch(async (thrown: unknown) => {
      say(
        await outputOnHost(
          hosts,
          host,
          'journalctl -u ev-node -o cat | grep -a -e submit -e rror | tail -40',
        ),
      )
      await tellGuards(hosts, running)
      throw thrown
    })
  }
}

async function outage(hosts: Hosts, running: readonly string[], away: readonly string[], bytes: number) {
  const isCluster = running.length > 1
  const onEach = (verb: string) =>
    Promise.all(away.map((host) => outputOnHost(hosts, host, `systemctl ${verb} ev-node`)))
  // One relay has files for only some 3,000 connections.
  const relays = [addressOf('da'), '127.0.0.1'] as const
  let opened = 0
  const via = () => connectOn(hosts.dir, 'da', relays[opened++ % 2 === 0 ? 0 : 1], 9090)()
  const users = new Users(txUrl, 2 ** 18 / bytes, via, bytes)
  const since = `--since=@${Math.floor(Date.now() / 1_000)}`
  let awayFromMs: number
  try {
    await sleep(3_000)
    await onEach('stop')
    awayFromMs = Date.now() + (isCluster ? 0 : noticedMs)
    await sleep(awayMs)
    await onEach('start')
    await makesBlocks(hosts, ...running)
    // New requests arrive while the held ones go on.
    await sleep(10_000)
  } finally {
    users.stop()
  }
  await users.answered()
  // A former leader gets the lead back for its queue.
  const isSealed = async () => {
    await users.readFrom(connectOn(hosts.dir, 'node-1', '127.0.0.1', 7331))
    return !isCluster || (await users.count([])).lost === 0 || undefined
  }
  await sleep(3_000)
  await until('every accepted transaction in a block', isSealed, 180_000).catch(() => undefined)
  await becomesFinal(hosts, running)
  await isSealed()
  const { sent, refused, lost, twice, longestWaitMs } = await users.count([])
  const missed = users.missingAtMs.filter((atMs) => atMs >= awayFromMs).length
  if (missed > 0 || twice > 0) {
    process.exitCode = 1
    say(users.refusals.join('\n'))
    await tellGuards(hosts, running, since)
  }
  return [bytes, sent, missed, refused, lost, twice, longestWaitMs]
}

/** Throws when the chain does not become final again. */
export async function measureOutages(hosts: Hosts, rounds: number): Promise<void> {
  writeFileSync(hosts.runbook, runbookOf(hosts))
  // With a WebSocket to DA a single sequencer loses finality at a plain stop, whatever a proxy does (known-problems.md: 18, 19).
  await freshChain(hosts, 10, true)
  await withRoute(hosts)
  await becomesFinal(hosts, ['node-1'])
  say(
    '| away | bytes each | sent | sent during the outage or later, and in no block | all refused | all accepted and lost | twice | longest wait, ms | final |',
  )
  say(`|${'---|'.repeat(9)}`)
  const round = async (k: number, running: readonly string[], away: readonly string[], what: string) =>
    say(
      `| ${[what, ...(await outage(hosts, running, away, sizes[k % sizes.length] ?? 0)), 'yes'].join(' | ')} |`,
    )
  for (let k = 0; k < rounds; k++) await round(k, ['node-1'], ['node-1'], 'the sequencer')
  const ended = await hosts.evha('migrate', hosts.runbook, ...confirm(hosts, 'cutover', 'commit', 'finish'))
  if (ended.code !== 0)
    throw new Error(`evha migrate ended with ${ended.code}: ${ended.stdout}${ended.stderr}`)
  for (let k = 0; k < rounds; k++) {
    const leader = await leaderOf(hosts)
    const followers = hosts.names.filter((host) => host !== leader)
    await round(k, hosts.names, followers.slice(0, (hosts.names.length + 1) / 2), "the leader's majority")
  }
}
