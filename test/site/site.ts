import { setTimeout as sleep } from 'node:timers/promises'
import type { Open } from '../../src/evnode/rpc/exchange.ts'
import type { NodeRpc } from '../../src/evnode/rpc/rpc.ts'
import type { Ended } from '../output-of.ts'

/** Where a chain keeps its blocks. A test reads them there, and not through evha. */
export interface Sources {
  readonly names: readonly string[]
  rpcOf(host: string): NodeRpc
  /** The path of a member's Raft log on this machine. */
  raftLogOf(host: string): string
  readonly openDa: Open
  /** Where `script/hosts` keeps these machines. An embedded lab has none, and runs no guard. */
  readonly dir?: string
}

/** The hosts of a chain and its operator's workstation: test hosts, or an embedded lab. */
export interface Site extends Sources {
  readonly chain: string
  readonly runbook: string
  readonly stateDir: string
  /** Runs a command on a host, as root. */
  on(host: string, command: string, stdin?: string): Promise<Ended>
  /** The built evha with this state directory, to its end. */
  evha(...args: string[]): Promise<Ended>
  /** The same, but evha kills itself with SIGKILL at a named place. */
  killedAt(place: string, ...args: string[]): Promise<Ended>
}

/** True when the real node takes the place of the stand-in. */
export const realNode = (process.env['EVHA_NODE_BIN'] ?? '') !== ''

/** Runs a command on a host, and throws unless it exits 0. */
export async function runOnHost(site: Site, host: string, command: string, stdin = ''): Promise<Ended> {
  const ended = await site.on(host, command, stdin)
  if (ended.code !== 0) throw new Error(`${host}: ${command}: exit ${ended.code}: ${ended.stderr}`)
  return ended
}

/** The same on all hosts at once. Returns their outputs. */
export const onAll = (site: Site, command: string, stdin = ''): Promise<string[]> =>
  Promise.all(site.names.map(async (host) => (await runOnHost(site, host, command, stdin)).stdout))

/** Changes with each start of a unit. */
export const invocationOn = async (site: Site, host: string, unit = 'ev-node.service'): Promise<string> =>
  (await runOnHost(site, host, `systemctl show ${unit} --property=InvocationID`)).stdout

export const confirm = ({ chain }: Pick<Site, 'chain'>, ...gates: string[]): string[] =>
  gates.flatMap((gate) => ['--confirm', `${gate}=${chain}`])

/** Repeats a question until there is an answer. It asks less and less often, because the nodes need the processor. */
export async function until<T>(
  what: string,
  ask: () => Promise<T | undefined>,
  waitMs = 120_000,
): Promise<T> {
  const deadlineMs = Date.now() + waitMs
  for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, 500)) {
    const answer = await ask()
    if (answer !== undefined) return answer
    if (Date.now() > deadlineMs) throw new Error(`waited ${waitMs / 1_000} s in vain for ${what}`)
    await sleep(pauseMs)
  }
}
