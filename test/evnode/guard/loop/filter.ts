// What the kernel would do to a packet under the rules that the guard has loaded (programs.sh keeps them).
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Packet {
  readonly way: 'in' | 'out'
  readonly from: string
  readonly to: string
  readonly port: number
  readonly payload: Buffer
  /** The sender of an outgoing packet; the node's user by default. */
  readonly user?: number
}

const headerBytes = 52
const hooks = {
  out: [['raw', 'OUTPUT']],
  in: [
    ['raw', 'PREROUTING'],
    ['filter', 'INPUT'],
    ['security', 'INPUT'],
  ],
} as const
export const nodeUser = 990

const bytesOf = (pattern: string) =>
  Buffer.concat(pattern.split('|').map((part, k) => Buffer.from(part, k % 2 === 1 ? 'hex' : 'latin1')))

/** The rule's target for this packet, if it matches. The packet crosses a real network, and has data. */
function targetOf(rule: string, { from, to, port, payload, user = nodeUser }: Packet): string | undefined {
  let [searched, target, isMatch] = [payload, '', true]
  const options = /(! )?(--?[a-z-]+)(?: "([^"]*)"| (PSH \S+|[^-\s]\S*))?|\S+/gi
  for (const [text, not, option, quoted, word] of rule.matchAll(options)) {
    const value = quoted ?? word ?? ''
    const holds = (isTrue: boolean) => {
      isMatch &&= isTrue === (not === undefined)
    }
    if (option === '-m') searched = payload
    else if (option === '--to') searched = payload.subarray(0, Math.max(0, Number(value) - headerBytes))
    else if (option === '--hex-string') holds(searched.includes(bytesOf(value)))
    else if (option === '--length') holds(headerBytes + payload.length <= Number(value.split(':')[1]))
    else if (option === '-p') holds(value === 'tcp')
    else if (option === '-s') holds(value === from)
    else if (option === '-d') holds(value === to)
    else if (option === '--dport') holds(Number(value) === port)
    else if (option === '-i' || option === '-o') holds(value !== 'lo')
    else if (option === '--uid-owner') holds(Number(value) === user)
    else if (option === '--socket-exists') holds(true)
    else if (option === '--syn') holds(false)
    else if (option === '-j') target = value
    else if (!/^(-A|--algo|--reject-with|--tcp-flags)$/.test(option ?? ''))
      throw new Error(`the test's iptables does not know ${text} in: ${rule}`)
  }
  return isMatch ? target : undefined
}

/** For IPv4. A packet must pass each table on its way, both among the legacy tables and the default ones. */
export function filterIn(dir: string): (packet: Packet) => boolean {
  const chains = new Map(
    readdirSync(dir).map((name) => [name, readFileSync(join(dir, name), 'utf8').match(/^-A .*/gm) ?? []]),
  )
  const verdictOf = (table: string, chain: string, packet: Packet): string | undefined => {
    for (const rule of chains.get(`${table}.${chain}`) ?? []) {
      const target = targetOf(rule, packet)
      if (target === 'RETURN') break
      const verdict = target?.startsWith('evha-') ? verdictOf(table, target, packet) : target
      if (verdict !== undefined) return verdict
    }
    return undefined
  }
  return (packet) =>
    ['iptables', 'iptables-legacy'].every((program) =>
      hooks[packet.way].every(
        ([table, builtIn]) => (verdictOf(`${program}.${table}`, builtIn, packet) ?? 'ACCEPT') === 'ACCEPT',
      ),
    )
}
