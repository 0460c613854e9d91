// What each stage of `script/bench stack` works with.

import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Open } from '../../../src/evnode/rpc/exchange.ts'
import { nodeRpc } from '../../../src/evnode/rpc/rpc.ts'
import { loadRunbook } from '../../../src/runbook/load.ts'
import { connectOn } from '../../hosts/connect.ts'
import { addressOf, type Hosts } from '../../hosts/hosts.ts'
import { type Line, wordsFor } from '../../site/operator.ts'
import type { Series } from '../surprises/surprise.ts'
import type { DaPlace } from './da.ts'

/** Hosts that begin as no member. */
export const [proxyHost, newHost, spareHost] = ['da', 'node-4', 'node-5']

export const loginOf = (host: string): string => `root@${addressOf(host)}`

export interface Scene {
  readonly hosts: Hosts
  readonly da: DaPlace
  readonly dayMinutes: number
  readonly surprises: Series & { readonly numbers: readonly number[] }
}

/** What a stage has measured, and the promises that evha did not keep. */
export interface Outcome {
  readonly misses?: readonly string[]
  readonly [figure: string]: unknown
}

/** A promise that evha did not keep, unlike a failure of the bench. */
export class Miss extends Error {}

export function tell(event: string, figures: object = {}): void {
  process.stdout.write(
    `${JSON.stringify({ at: new Date().toISOString().slice(11, 19), event, ...figures })}\n`,
  )
}

/** The hosts with the members and RPC ports that the runbook has at each moment. */
export function byRunbook(hosts: Hosts, openDa: Open): Hosts {
  const nodes = () => loadRunbook(hosts.runbook).nodes
  return {
    ...hosts,
    get names() {
      return nodes().map(({ name }) => name)
    },
    rpcOf: (host) => {
      const port = nodes().find(({ name }) => name === host)?.rpc.port ?? 0
      return nodeRpc(connectOn(hosts.dir, host, '127.0.0.1', port), { timeoutMs: 10_000 })
    },
    openDa,
  }
}

/** Types a command with these gates approved, and returns its output. Another exit code is a miss. */
export async function types(hosts: Hosts, codes: readonly number[], line: Line, ...gates: string[]) {
  const words = wordsFor(hosts, line, ...gates)
  const { code, stdout, stderr } = await hosts.start(...words).ended
  const said = `${stderr}${stdout}`
  appendFileSync(join(hosts.stateDir, 'terminal.log'), `$ evha ${words.join(' ')}\n${said}exit ${code}\n\n`)
  if (code === null || !codes.includes(code))
    throw new Miss(`evha ${words[0]} ended with ${code}: ${said.slice(-2_000)}`)
  return said
}
