// What all parts of `script/bench finality` have around them, and how they measure.

import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Users } from '../../lab/users/users.ts'
import { exchange, type Open } from '../../src/evnode/rpc/exchange.ts'
import type { CheckReport } from '../../src/run/api.ts'
import { connectOn } from '../hosts/connect.ts'
import { addressOf, type Hosts } from '../hosts/hosts.ts'
import { type SlowDa, slowDaOf, twiceBeforeData } from '../hosts/slow-da.ts'
import { txUrl } from '../hosts/users.ts'
import { includedOf } from '../site/blocks.ts'
import { Witness } from '../site/witness.ts'
import { keepJournals } from './faults-sequence.ts'

export const patienceMs = 180_000
export const dataLateMs = 18_000
/** The host of the full node. */
export const fullNode = 'da'

/** A promise that evha did not keep, unlike a failure of the bench. */
export class Miss extends Error {}

export class Scene {
  readonly hosts: Hosts
  readonly da: SlowDa
  readonly witness: Witness
  readonly users: Users
  readonly #openProxy: Open
  #repeatsTold = 0
  #earlierActions: readonly string[] = []

  constructor(hosts: Hosts) {
    this.hosts = hosts
    this.da = slowDaOf(hosts)
    this.witness = new Witness(hosts)
    this.#openProxy = connectOn(hosts.dir, 'da', addressOf('da'), 9090)
    this.users = new Users(txUrl, 3, this.#openProxy)
  }

  /** Three blocks of 1 MB. The application trims the spaces, so its state stays small. */
  async burst(): Promise<void> {
    const answers = await Promise.all(
      Array.from({ length: 30 }, async (_, k) => {
        await sleep(k * 100)
        const body = `k=${Date.now()}.${k}`.padEnd(100_000)
        return exchange(this.#openProxy, { method: 'POST', path: '/tx', body, timeoutMs: 60_000 })
      }),
    )
    if (!answers.some((one) => one.kind === 'answer' && one.status < 300))
      throw new Error(`no large transaction was taken: ${JSON.stringify(answers[0])}`)
  }

  /** The ms from `sinceMs` until these hosts have included a block above `head`; null when the patience ends first. */
  async finalAfter(names: readonly string[], head: number, sinceMs: number): Promise<number | null> {
    for (; Date.now() < sinceMs + patienceMs; await sleep(1_000)) {
      const included = await Promise.all(names.map((host) => includedOf(this.hosts, host)))
      if (included.every((height = 0) => height > head)) return Date.now() - sinceMs
    }
    return null
  }

  /** The same until `evha check` has ended with 0, and without a member that its guard still heals. `blockers` has all that it said before. */
  async greenAfter(
    sinceMs: number,
    operator = this.hosts,
  ): Promise<{ checkMs: number | null; checkExit: number | null; blockers: string[] }> {
    const blockers = new Set<string>()
    for (; ; await sleep(5_000)) {
      const { code, stdout, stderr } = await operator.start('check', operator.runbook, '--json').ended
      const tookMs = Date.now() - sinceMs
      const { findings } = JSON.parse(stdout || '{}') as Partial<CheckReport>
      if (findings === undefined) blockers.add(stderr.slice(-300))
      for (const { level, host, id } of findings ?? []) if (level === 'blocks') blockers.add(`${host} ${id}`)
      const isHealing = findings?.some(({ id }) => id === 'da-inclusion-stuck')
      if ((code === 0 && !isHealing) || tookMs > patienceMs)
        return { checkMs: tookMs > patienceMs ? null : tookMs, checkExit: code, blockers: [...blockers] }
    }
  }

  /** When each transaction of that time was sent that is in no block. */
  async lostBetween(fromMs: number, toMs: number): Promise<number[]> {
    const { dir, names } = this.hosts
    // A hand-over may be holding the last ones.
    for (const endMs = Date.now() + 70_000; ; await sleep(1_000)) {
      for (const host of names) await this.users.readFrom(connectOn(dir, host, '127.0.0.1', 7331))
      const lost = this.users.missingAtMs.filter((atMs) => atMs >= fromMs && atMs < toMs)
      const isOvertaken = lost.every((atMs) => atMs < this.users.newestFoundAtMs - 8_000)
      if (isOvertaken || Date.now() > endMs) return lost
    }
  }

  /** The blocks with a header twice on DA before its data, since the last call. */
  async newRepeats(): Promise<number[]> {
    const repeats = twiceBeforeData(await this.da.landed()).slice(this.#repeatsTold)
    this.#repeatsTold += repeats.length
    return repeats
  }

  /** For hosts that an earlier run has kept: this run does not know that run's faults. */
  async forgetEarlierRun(): Promise<void> {
    await this.newRepeats()
    this.#earlierActions = await this.witness.unexplained()
  }

  /** Prints one line, keeps the journals, and throws when one of `missed` is true or a height was signed twice. */
  async tell(
    name: string,
    sinceMs: number,
    figures: object,
    missed: Readonly<Record<string, boolean>>,
  ): Promise<void> {
    const twice = (await this.witness.signedTwice()).length
    const included: Record<string, number | null> = {}
    for (const host of [...this.hosts.names, fullNode])
      included[host === fullNode ? 'full' : host] = (await includedOf(this.hosts, host)) ?? null
    const misses = Object.entries({ ...missed, 'signed twice': twice > 0 }).flatMap(([what, is]) =>
      is ? [what] : [],
    )
    misses.push(
      ...(await this.witness.falselyIncluded()),
      ...(await this.witness.unexplained()).filter((one) => !this.#earlierActions.includes(one)),
    )
    const at = new Date(sinceMs).toISOString().slice(11, 19)
    process.stdout.write(`${JSON.stringify({ name, at, ...figures, twice, included, misses })}\n`)
    await this.#keep(name, sinceMs)
    if (misses.length > 0) throw new Miss(`${name}: ${misses.join(', ')}`)
  }

  async #keep(name: string, sinceMs: number): Promise<void> {
    const dir = process.env['EVHA_BENCH_REPORTS']
    if (dir === undefined) return
    await keepJournals(this.hosts, name, sinceMs)
    const read = `journalctl -u full-node -o short-precise --since @${Math.floor(sinceMs / 1_000)}`
    writeFileSync(`${dir}/${name}-full.log`, (await this.hosts.on(fullNode, read)).stdout)
    const landed = (await this.da.landed()).filter(({ dueMs }) => dueMs > sinceMs - 60_000)
    writeFileSync(`${dir}/${name}-da.jsonl`, landed.map((one) => `${JSON.stringify(one)}\n`).join(''))
  }
}
