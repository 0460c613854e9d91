// What `syncwrites=true` costs the real `evm` under transactions: `script/bench store [ROUNDS]`. The client is the stand-in.
// Rounds with and without it take turns. A last one of each counts the node's syncs with strace.

import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { onGround } from '../conformance/ground.ts'
import { realNode, type Subject } from '../conformance/subject.ts'
import { ClientProcess } from '../lab/execution/client.ts'
import { reaches } from '../lab/standin/place.ts'
import { counted, machine } from './figures.ts'

const rounds = Number(process.argv[2] ?? '5')
const real = realNode(process.env)
if (real === undefined) throw new Error('name the real evm in EVHA_NODE_BIN')
const [roundMs, transactionsPerSecond, transactionBytes] = [6_000, 50, 200]

/** The syncs of a process until `ends`. */
async function syncsOf(pid: string, file: string, ends: Promise<unknown>): Promise<number> {
  const strace = spawn('strace', ['-f', '-qq', '-e', 'trace=msync,fsync,fdatasync', '-o', file, '-p', pid])
  const closed = once(strace, 'close')
  await ends
  strace.kill()
  await closed
  return readFileSync(file, 'utf8').match(/sync\(/g)?.length ?? 0
}

function round(subject: Subject, blockTime: string, isSynced: boolean, countsSyncs = false) {
  return onGround(subject, async (ground) => {
    await ground.withDa()
    const client = await ClientProcess.started(join(ground.dir, 'client'))
    try {
      const place = await ground.place(await ground.newHome('node'), 'node')
      const options = `--evnode.db_badger_options=syncwrites=${isSynced}`
      const node = ground.single(
        place,
        `--evnode.node.block_time=${blockTime}`,
        options,
        ...(await client.flags()),
      )
      await reaches(place, 3)
      const [began, first] = [performance.now(), node.produced.length]
      const users = (async () => {
        for (let sent = 1; performance.now() - began < roundMs; sent += 1) {
          await client.eth('eth_sendRawTransaction', `0x${randomBytes(transactionBytes).toString('hex')}`)
          await sleep(Math.max(0, began + (sent * 1_000) / transactionsPerSecond - performance.now()))
        }
      })()
      const pid = readFileSync(join(place.home, 'data', 'evm-single', 'LOCK'), 'utf8').trim()
      const syncs = countsSyncs ? await syncsOf(pid, join(ground.dir, 'syncs'), users) : 0
      await users
      const blocks = node.produced.length - first
      return { blockMs: (performance.now() - began) / blocks, syncs: syncs / blocks }
    } finally {
      await client.kill()
    }
  })
}

process.stdout.write(
  `${machine()}\n\n| block time | syncwrites | ms from block to block | syncs a block |\n|---|---|---|---|\n`,
)
// No node reaches the first pace, so that row shows what a block takes.
for (const blockTime of ['1ms', '100ms']) {
  const seen = new Map([false, true].map((isSynced) => [isSynced, [] as number[]]))
  for (let k = 0; k < rounds; k += 1)
    for (const [isSynced, times] of seen) times.push((await round(real, blockTime, isSynced)).blockMs)
  for (const [isSynced, times] of seen) {
    const { syncs } = await round(real, blockTime, isSynced, true)
    process.stdout.write(`| ${blockTime} | ${isSynced} | ${counted(times)} | ${syncs.toFixed(1)} |\n`)
  }
}
