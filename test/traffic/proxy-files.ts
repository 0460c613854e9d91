import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { HostPort } from '../../src/runbook/words.ts'
import { nodeProgram, proxyConfig, startStates, type Target } from '../../src/traffic/proxy-config.ts'
import { walletConfig, walletProgram } from '../../src/traffic/wallets/config.ts'

export const haproxy = process.env['EVHA_HAPROXY_BIN'] ?? '/usr/sbin/haproxy'

export interface ProxyKind {
  readonly isLazy?: boolean
  readonly forWallets?: boolean
  readonly webSockets?: boolean
  readonly proxies?: number
  readonly place?: number
  /** Changes the text of the program. */
  readonly edit?: (lua: string) => string
}

/** Writes evha's files for a proxy that runs as this user. */
export function writeProxyFiles(
  dir: string,
  listen: HostPort,
  targets: readonly Target[],
  {
    isLazy = false,
    forWallets = false,
    webSockets = false,
    proxies = 1,
    place = 0,
    edit = (lua) => lua,
  }: ProxyKind,
) {
  const [file, socket, states, lua] = [
    join(dir, 'cfg'),
    join(dir, 'sock'),
    join(dir, 'states'),
    join(dir, 'lua'),
  ]
  const plan = {
    chain: 'c',
    listen,
    socket,
    states,
    lua,
    hasIpv6: false,
    targets,
    isLazy,
    webSockets,
    proxies,
    place,
    digest: 'd',
  }
  const config = (forWallets ? walletConfig : proxyConfig)(plan)
  writeFileSync(file, config.replaceAll(/^ {2}(user|group) haproxy\n/gm, ''))
  writeFileSync(states, startStates(targets))
  writeFileSync(lua, edit(forWallets ? walletProgram(targets, socket) : nodeProgram(plan)))
  return { file, socket }
}
