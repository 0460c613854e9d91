// What the kernel would do to a packet under the rules that the guard has loaded (programs.sh keeps them).
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Packet {
  readonly way: 'in' | 'out'
  readonly from: string
  readonly to: string
  readonly port: number
  readonly payload: Buffer
}

const headerBytes = 52
const hooks = { out: { table: 'raw', builtIn: 'OUTPUT' }, in: { table: 'filter', builtIn: 'INPUT' } }

const bytesOf = (pattern: string) =>
  Buffer.concat(pattern.split('|').map((part, k) => Buffer.from(part, k % 2 === 1 ? 'hex' : 'latin1')))

/** The rule's target for this packet, if it matches. The packet crosses a real network, and has data. */
function targetOf(rule: string, { from, to, port, payload }: Packet): string | undefined {
  let [searched, target, isMatch] = [payload, '', true]
  const options = /(! )?(--?[a-z-]+) (?:"([^"]*)"|(PSH PSH|\S+))|\S+/gi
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
    else if (option === '-j') target = value
    else if (!/^(-A|--algo|--reject-with|--tcp-flags)$/.test(option ?? ''))
      throw new Error(`the test's iptables does not know ${text} in: ${rule}`)
  }
  return isMatch ? target : undefined
}

/** For IPv4. A packet must pass both the legacy tables and the default ones. */
export function filterIn(dir: string): (packet: Packet) => boolean {
  const files = readdirSync(dir).map((name) => name.split('.'))
  const chainsOf = ({ table, builtIn }: (typeof hooks)['in']) =>
    files
      .filter((parts) => parts[0]?.startsWith('iptables') && parts[1] === table && parts[2] === builtIn)
      .map(([program, , , chain]) => readFileSync(join(dir, `${program}.${chain}`), 'utf8'))
      .map((text) => new RegExp(`^\\*${table}\n(.*?)^COMMIT$`, 'ms').exec(text)?.[1]?.match(/^-A .*/gm) ?? [])
  const chains = { in: chainsOf(hooks.in), out: chainsOf(hooks.out) }
  return (packet) =>
    chains[packet.way].every((rules) => {
      const target = rules.map((rule) => targetOf(rule, packet)).find((one) => one !== undefined)
      return target !== 'DROP' && target !== 'REJECT'
    })
}
