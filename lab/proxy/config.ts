import type { HostPort } from '../../src/runbook/words.ts'
import { hostPortOf } from '../standin/rpc/http.ts'

export interface StandInTarget {
  readonly name: string
  readonly application: HostPort
  readonly rpc: HostPort
}

/** What the stand-in takes from a configuration that evha wrote. */
export interface StandInConfig {
  readonly listen: HostPort
  readonly socket: string
  readonly digest: string
  readonly forWallets: boolean
  readonly targets: readonly StandInTarget[]
}

/** Throws for a configuration of another shape. */
export function readProxyConfig(text: string): StandInConfig {
  const word = (pattern: RegExp) => {
    const found = pattern.exec(text)?.[1]
    if (found === undefined) throw new Error(`no line of the configuration matches ${pattern.source}`)
    return found
  }
  const address = (written: string) => {
    const found = hostPortOf(written)
    if (found === undefined) throw new Error(`${written} is no address`)
    return found
  }
  const checked = new Map(
    [...text.matchAll(/^backend role-(\S+)$[\s\S]*?^ {2}server rpc (\S+)/gm)].map(([, name, rpc]) => [
      name,
      rpc,
    ]),
  )
  return {
    listen: address(word(/^ {2}bind (\S+)/m)),
    socket: word(/^ {2}stats socket (\S+)/m),
    digest: word(/^ {2}set-var proc\.digest str\((\w*)\)/m),
    forWallets: text.includes('lua.choose_client'),
    targets: [...text.matchAll(/^ {2}server (\S+) (\S+) (?:track |weight 0 disabled)/gm)].map(
      ([, name = '', application = '']) => ({
        name,
        application: address(application),
        rpc: address(checked.get(name) ?? ''),
      }),
    ),
  }
}
