// Two or three faults, each before the last has healed. Then only as many members return as a quorum needs.

import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { quorumOf } from '../../src/base/quorum.ts'
import type { Hosts } from '../hosts/hosts.ts'
import { Random } from '../sim/random.ts'
import { makesBlocks } from '../site/blocks.ts'
import { setDisk } from '../site/faults.ts'
import { committedBlocks } from '../site/raft-logs.ts'
import { runOnHost } from '../site/site.ts'
import type { Witness } from '../site/witness.ts'
import { intake } from './faults-old.ts'

type Work = (hosts: Hosts, host: string) => Promise<unknown>

/** A member may be between two processes. */
const signal =
  (name: string): Work =>
  (hosts, host) =>
    hosts.on(host, `systemctl kill --kill-who=main -s ${name} ev-node`)
const fault =
  (what: Parameters<Hosts['fault']>[0]): Work =>
  (hosts, host) =>
    hosts.fault(what, host)
const unit =
  (verb: string): Work =>
  (hosts, host) =>
    runOnHost(hosts, host, `systemctl --no-block ${verb} ev-node`)
const disk =
  (what: 'freeze' | 'unfreeze'): Work =>
  async ({ dir }, host) =>
    setDisk(dir, host, what)

/** A member is away from the first work until the second. Without a second one it returns by itself. */
const faults = {
  off: [fault('kill'), fault('boot')],
  stop: [unit('stop'), unit('start')],
  cut: [fault('cut'), fault('join')],
  freeze: [signal('STOP'), signal('CONT')],
  disk: [disk('freeze'), disk('unfreeze')],
  kill: [signal('KILL')],
} satisfies Record<string, readonly [Work, Work?]>

const kinds = ['off', 'off', 'stop', 'stop', 'cut', 'freeze', 'disk', 'kill'] as const

export interface Sequence {
  readonly seed: number
  readonly story: string
  readonly lostQuorum: boolean
  /** From the return of a quorum, or else from the last fault, to a new block; null without one in two minutes. */
  readonly backMs: number | null
  /** Members without a new block two minutes after all had returned. */
  readonly out: number
  readonly twice: number
  /** Blocks that a majority of the Raft logs had, and that the chain lacks. */
  readonly missing: number
}

async function leaderAmong(hosts: Hosts, names: readonly string[]): Promise<string | undefined> {
  const roles = await Promise.all(names.map((host) => hosts.rpcOf(host).raftNode()))
  return names.find((_, k) => roles[k]?.kind === 'ok' && roles[k].value.isLeader)
}

export async function strikeSequence(hosts: Hosts, witness: Witness, seed: number): Promise<Sequence> {
  const random = new Random(seed)
  const [quorum, beganMs] = [quorumOf(hosts.names.length), Date.now()]
  const away = new Map<string, Work>()
  const here = () => hosts.names.filter((host) => !away.has(host))
  const story: string[] = []
  const tell = (what: string) => story.push(`${Math.round((Date.now() - beganMs) / 1_000)} s ${what}`)
  const heal = async (host: string) => {
    await away.get(host)?.(hosts, host)
    away.delete(host)
  }

  async function strike(): Promise<void> {
    const kind = random.pick(kinds)
    const [begin, end]: readonly [Work, Work?] = faults[kind]
    const leader = await leaderAmong(hosts, here())
    // The last blocks get transactions, so that a wrong state shows.
    const send = `for k in 1 2 3; do curl -s -m 1 -d ${seed}.${story.length}.$k=1 ${intake}/tx; sleep 0.4; done`
    if (leader !== undefined) await hosts.on(leader, send)
    // One fault may strike two of five members.
    for (let count = random.between(1, quorum - 1); count > 0 && here().length > 0; count--) {
      const [any, isLeader] = [random.pick(here()), random.chance(0.3)]
      const host = isLeader && leader !== undefined && !away.has(leader) ? leader : any
      tell(`${kind} ${host}${host === leader ? ' (leader)' : ''}`)
      await begin(hosts, host)
      if (end !== undefined) away.set(host, end)
    }
  }

  async function untilBlocks() {
    await strike()
    for (let left = random.between(1, 2); left > 0; left--)
      await sleep(random.between(0, 10_000)).then(strike)
    const lostQuorum = here().length < quorum
    if (lostQuorum) await sleep(random.between(3_000, 10_000))
    const committed = (await committedBlocks(hosts)).sort((a, b) => b.height - a.height).slice(0, 20)
    while (here().length < quorum) {
      const host = random.pick([...away.keys()])
      await heal(host)
      tell(`${host} returns`)
    }
    const returnedMs = Date.now()
    const backMs = await Promise.any(here().map((host) => makesBlocks(hosts, host))).then(
      () => Date.now() - returnedMs,
      () => null,
    )
    return { lostQuorum, committed, backMs }
  }

  // A disk that stays frozen cannot be removed.
  const [struck] = await Promise.allSettled([untilBlocks()])
  await Promise.all([...away.keys()].map(heal))
  if (struck.status === 'rejected') throw struck.reason
  const { committed, ...first } = struck.value
  tell('all return')
  const ends = await Promise.allSettled(hosts.names.map((host) => makesBlocks(hosts, host)))
  const members = hosts.names.filter((_, k) => ends[k]?.status === 'fulfilled')
  tell(`${members.length} follow`)
  const heights = committed.map(({ height }) => height)
  const stores = await Promise.all(hosts.names.map((host) => hosts.rpcOf(host).blocks(heights)))
  const kept = stores.flat().flatMap((block) => (block.kind === 'ok' ? [block.value.hash] : []))
  await keepJournals(hosts, `sequence-${seed}`, beganMs)
  return {
    seed,
    story: story.join(', '),
    ...first,
    out: hosts.names.length - members.length,
    twice: (await witness.signedTwice()).length,
    missing: committed.filter(({ hash }) => !kept.includes(hash)).length,
  }
}

export async function keepJournals(hosts: Hosts, name: string, sinceMs: number): Promise<void> {
  const dir = process.env['EVHA_BENCH_REPORTS']
  if (dir === undefined) return
  const read = `journalctl -u ev-node -u evha-guard-ev-node -o short-precise --since @${Math.floor(sinceMs / 1_000)}`
  for (const host of hosts.names)
    writeFileSync(`${dir}/${name}-${host}.log`, (await hosts.on(host, read)).stdout)
}
