import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { usage } from '../../base/errors.ts'
import { evmDatabase } from '../../evnode/execution.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { installedIn } from '../../run/installed.ts'
import { runbookFromText } from '../../runbook/load.ts'
import { nodePlace, yaml } from '../../runbook/write.ts'
import { type Keys, logInToAll, openNamed, resolveHost, withOwnAddress } from './init-hosts.ts'

/** What a runbook for a new chain needs. */
export interface NewChainRequest {
  readonly chain: string
  readonly da: string
  /** `[user@]host[:port]`, followed by `=ADDRESS` when the other nodes reach the host under another address. */
  readonly hosts: readonly string[]
  readonly binary: string
  /** Absent: the default of ev-node's own applications. */
  readonly db?: string
  readonly keys: Keys
}

/** The hosts as typed, each with `=ADDRESS` of its own. Only hosts without one are asked. Throws EvhaError. */
export async function withOwnAddresses(
  { hosts, keys }: NewChainRequest,
  ask?: PassphraseOf,
): Promise<string[]> {
  const asked = await Promise.all(
    hosts.flatMap((typed, i) => (typed.includes('=') ? [] : openNamed(`node-${i + 1}`, typed, keys, ask))),
  )
  try {
    await logInToAll(asked)
    const placed = await Promise.all(asked.map(withOwnAddress))
    return hosts.map((typed) => {
      const ip = placed.find((one) => one.typed === typed)?.address?.ip
      return ip === undefined ? typed : `${typed}=${ip}`
    })
  } finally {
    await Promise.all(asked.map(({ remote }) => remote.close()))
  }
}

/**
 * Fills runbooks/new-cluster.yaml with the operator's chain and hosts, without asking any host. Throws EvhaError
 * 'usage'.
 */
export async function newChainRunbook(options: NewChainRequest, file: string): Promise<string> {
  const { chain, da, hosts, binary, keys } = options
  const places = await Promise.all(hosts.map((typed, i) => resolveHost(`node-${i + 1}`, typed, keys)))
  const nodes = places.map(({ written, address }, i) => {
    if (address === null)
      throw usage(
        `${hosts[i]} has no address that this workstation can find`,
        `write ${hosts[i]}=10.0.0.12, an address that the other nodes can reach`,
      )
    return nodePlace({ name: `node-${i + 1}`, ssh: written, address: address.ip })
  })
  const db = options.db ?? (basename(binary) === 'evm' ? evmDatabase : basename(binary))
  const text = filled(readFileSync(join(installedIn, 'runbooks', 'new-cluster.yaml'), 'utf8'), [
    [/^# Copy this file, put your own hosts in, then:$/m, '# Written by `evha init --new`. Read it, then:'],
    [/my-chain\.yaml/g, file],
    [/^chain: .*$/m, `chain: ${yaml(chain)}`],
    [/^ {2}address: http.*$/m, `  address: ${yaml(da)}`],
    [/^ {2}# namespace: .*$/m, `  # namespace: ${yaml(chain)}`],
    [/^ {2}binary: \/.*$/m, `  binary: ${yaml(binary)}`],
    [/^ {2}db: .*$/m, `  db: ${yaml(db)}`],
    [/^ {2}- name: [\s\S]*?\n(?=\n)/m, nodes.join('')],
  ])
  runbookFromText(text, file)
  return text
}

function filled(text: string, places: readonly (readonly [RegExp, string])[]): string {
  return places.reduce((now, [place, own]) => {
    if (now.search(place) < 0) throw new Error(`runbooks/new-cluster.yaml has no ${place.source}`)
    return now.replace(place, () => own)
  }, text)
}
