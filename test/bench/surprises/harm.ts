// What users get from a cluster, measured without evha.

import { setTimeout as sleep } from 'node:timers/promises'
import { exchange } from '../../../src/evnode/rpc/exchange.ts'
import { connectOn } from '../../hosts/connect.ts'
import { addressOf, type Hosts } from '../../hosts/hosts.ts'
import { heightOf, includedOf } from '../../site/blocks.ts'

/** A member that does not answer has 0 for both heights. */
export interface Sample {
  readonly atMs: number
  readonly heads: readonly number[]
  readonly included: readonly number[]
  readonly leader: number
  readonly isServed: boolean
}

/** In seconds: for how long each harm must have lasted. */
const lasts = { down: 15, unserved: 20, out: 30, failing: 60, slow: 60, notFinal: 90 }

/** Two thirds of the pace, less the few blocks by which two counts of one minute differ. */
const slowShare = 0.6
/** Failovers explain a pace down to this one. */
const crawlShare = 0.3

/** The harms that hold at the last sample. Samples come every few seconds, the oldest first. */
export function harmsIn(samples: readonly Sample[], names: readonly string[], blockMs: number): string[] {
  const last = samples.at(-1)
  if (last === undefined) return []
  /** The samples that cover so many seconds; none while the witness is younger. */
  const during = (seconds: number) => {
    const first = samples.findLastIndex(({ atMs }) => last.atMs - atMs >= 1_000 * seconds)
    return first < 0 ? [] : samples.slice(first)
  }
  const always = (seconds: number, holds: (one: Sample, first: Sample) => boolean) => {
    const all = during(seconds)
    return all.length > 0 && all.every((one) => holds(one, all[0] ?? one))
  }
  const headAt = (sample: Sample) =>
    Math.max(...samples.flatMap(({ atMs, heads }) => (atMs <= sample.atMs ? Math.max(...heads) : [])))
  const isBelow = (share: number, seconds: number) => {
    const all = during(seconds)
    const [first = last] = all
    const rises = all.filter((one, k) => headAt(one) > headAt(all[k - 1] ?? one)).map(({ atMs }) => atMs)
    const longestMs = Math.max(0, ...rises.map((atMs, k) => atMs - (rises[k - 1] ?? first.atMs)))
    // One downtime that has ended is a harm of the past.
    const spanMs = last.atMs - first.atMs - (longestMs >= 1_000 * lasts.down ? longestMs : 0)
    return headAt(last) - headAt(first) < (share * spanMs) / blockMs
  }
  const isSlow = (share: number) => isBelow(share, lasts.slow) && isBelow(share, lasts.slow / 3)
  const mostlyFails = (seconds: number) => {
    const all = during(seconds)
    return 2 * all.filter(({ isServed }) => !isServed).length > all.length
  }
  const [longAgo] = during(lasts.notFinal)
  const harms = {
    'no block comes': always(lasts.down, (one, first) => headAt(one) === headAt(first)),
    'no request is served': always(lasts.unserved, ({ isServed }) => !isServed),
    // Two served requests in a row end an outage.
    'most requests fail':
      mostlyFails(lasts.failing) &&
      mostlyFails(lasts.failing / 3) &&
      samples.slice(-2).some(({ isServed }) => !isServed),
    'blocks are slow': isSlow(
      always(lasts.slow, ({ leader }) => leader === last.leader) ? slowShare : crawlShare,
    ),
    // A height that still rises belongs to a cluster that catches up.
    'blocks do not become final':
      longAgo !== undefined &&
      Math.max(...last.included) < headAt(longAgo) &&
      always(lasts.notFinal / 3, (one, first) => Math.max(...one.included) <= Math.max(...first.included)),
    ...Object.fromEntries(
      names.map((name, k) => [
        `${name} takes no block`,
        always(lasts.out, ({ heads }, first) => (heads[k] ?? 0) <= (first.heads[k] ?? 0)),
      ]),
    ),
  }
  return Object.entries(harms).flatMap(([harm, holds]) => (holds ? harm : []))
}

const [everyMs, answerMs, samplesKept] = [2_000, 5_000, 300]

/** Samples the cluster until it is stopped. Each sample sends one request of a user through the proxy. */
export class Outcomes {
  /** Every harm that has held at some time. */
  readonly seen = new Set<string>()
  /** The transactions that the proxy has accepted. Those of an EVM chain's witness are only reads. */
  readonly accepted: string[] = []
  readonly #hosts: Hosts
  readonly #blockMs: number
  readonly #samples: Sample[] = []
  readonly #sampling: Promise<void>
  #isOver = false

  constructor(hosts: Hosts, blockMs: number) {
    this.#hosts = hosts
    this.#blockMs = blockMs
    this.#sampling = this.#sample()
  }

  get samples(): readonly Sample[] {
    return this.#samples
  }

  get harms(): string[] {
    return harmsIn(this.#samples, this.#hosts.names, this.#blockMs)
  }

  /** The blocks of the last minute. */
  get pace(): number {
    const heads = this.#samples
      .filter(({ atMs }) => Date.now() - atMs <= 60_000)
      .map(({ heads }) => Math.max(...heads))
    return (heads.at(-1) ?? 0) - (heads[0] ?? 0)
  }

  /** Whether every member takes the newest blocks, and users are served. Only samples from `sinceMs` on count. */
  isWell(sinceMs: number): boolean {
    const [before, last] = [this.#samples.at(-3), this.#samples.at(-1)]
    if (before === undefined || last === undefined || before.atMs < sinceMs) return false
    return last.isServed && this.harms.length === 0 && Math.min(...last.heads) > Math.max(...before.heads)
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#sampling
  }

  async #sample(): Promise<void> {
    const hosts = this.#hosts
    const each = <T>(ask: (host: string) => Promise<T | undefined>, otherwise: T) =>
      Promise.all(
        hosts.names.map(
          async (host) => (await Promise.race([ask(host), sleep(answerMs, undefined)])) ?? otherwise,
        ),
      )
    const leads = async (host: string) => {
      const role = await hosts.rpcOf(host).raftNode()
      return role.kind === 'ok' && role.value.isLeader
    }
    for (; !this.#isOver; await sleep(everyMs)) {
      const atMs = Date.now()
      const [heads, included, roles, isServed] = await Promise.all([
        each((host) => heightOf(hosts, host), 0),
        each((host) => includedOf(hosts, host), 0),
        each(leads, false),
        this.#isServed(),
      ])
      this.#samples.push({ atMs, heads, included, leader: roles.indexOf(true), isServed })
      this.#samples.splice(0, this.#samples.length - samplesKept)
      for (const harm of this.harms) this.seen.add(harm)
    }
  }

  async #isServed(): Promise<boolean> {
    const isEvm = this.#hosts.application.name === 'evm'
    const open = connectOn(this.#hosts.dir, 'da', addressOf('da'), isEvm ? 8545 : 9090)
    const call = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_blockNumber', params: [] })
    const transaction = `witness=${Date.now()}`
    const answer = await exchange(open, {
      method: 'POST',
      timeoutMs: answerMs,
      ...(isEvm
        ? { path: '/', body: call, headers: { 'content-type': 'application/json' } }
        : { path: '/tx', body: transaction }),
    })
    if (answer.kind !== 'answer' || answer.status >= 300) return false
    if (!isEvm) this.accepted.push(transaction)
    return !isEvm || answer.body.includes('"result"')
  }
}
