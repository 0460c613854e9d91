import { isIP } from 'node:net'
import { posix } from 'node:path'
import { hostPort, splitHostPort } from '../../base/host-port.ts'
import { quoteAll } from '../../base/quote.ts'
import type { NodeConfig } from '../config/config.ts'
import { kmsFileKey } from '../config/kms.ts'
import { defaultClientP2pPort, isWildcard, namesListener } from '../config/listeners.ts'
import { isNeededEndpoint, keyOfFlag, keysWhere, settings } from '../config/settings.ts'
import {
  type Container,
  type HeldHome,
  mountOf,
  namesSecretFile,
  recreate,
  WrongMounts,
} from '../container.ts'
import { homeOfStart } from '../unit/node-command.ts'
import { HostPorts } from './host-ports.ts'

export interface HostView {
  readonly container: Container
  /** All containers on the host, because the host does not know their names. */
  readonly others: readonly Container[]
  readonly home: HeldHome
  /** The future place of the whole mount. */
  readonly place: string
  /** The place for secrets outside of the data. */
  readonly secrets: string
  readonly config: NodeConfig
  /** The values of its evnode.yaml. */
  readonly inFile: ReadonlyMap<string, string>
  /** An address at which other hosts reach this one. */
  readonly address: string
  /** Ports of the host on which something listens, or that a service declares. */
  readonly busy: readonly number[]
}

/** The node's start with the host's paths and addresses. */
export interface SeenFromHost {
  readonly home: string
  /** host:port at which the node answers on the host. */
  readonly rpc: string
  /** The verb and every flag. */
  readonly words: readonly string[]
  /** Secret files: their path in the container, and that of their copy on the host. */
  readonly secrets: readonly { readonly from: string; readonly to: string }[]
  /** The keyring of `da.tx_signer` on the host, if it may lie outside the home. */
  readonly keyrings: readonly string[]
  /** The RPC's listener as host:port in its container's network. */
  readonly inside: string
  readonly ports: Pick<HostPorts, 'reached' | 'forwarded' | 'named'>
}

/** Translates a container's paths and addresses. Throws EvhaError 'blocked' when one has no equivalent on the host. */
export function seenFromHost(view: HostView): SeenFromHost {
  const { container, home, place, config } = view
  const secrets: { from: string; to: string }[] = []
  const path = (written: string, flag: string): string => {
    const inside = posix.resolve(container.workingDirectory, written)
    if (namesSecretFile(flag)) {
      const to = `${view.secrets}/${copyPrefix(keyOfFlag(flag))}${posix.basename(inside)}`
      secrets.push({ from: inside, to })
      return to
    }
    const mount = mountOf(inside, container.mounts)
    if (mount === undefined)
      throw new WrongMounts(
        `${container.name}: ${flag} names ${inside}, which is not in a volume`,
        `first copy it out: \`${quoteAll(['docker', 'cp', `${container.name}:${inside}`, container.folder])}\`; mount that copy under volumes: of ${container.service}; ${recreate(container)}`,
      )
    return `${mount === home.mount ? place : mount.source}${inside.slice(mount.destination.length)}`
  }
  const ports = new HostPorts(container, view.address, view.busy)
  const value = (written: string, flag: string) => {
    const key = keyOfFlag(flag)
    // No other host has reached an unpublished listener. Proxies get to the application through a forwarder, which has a rule.
    if (settings.get(key)?.is === 'ownAddress' || namesListener(flag.replace(/^--?/, '')))
      return ports.own(written, '127.0.0.1')
    if (written !== '' && (namesSecretFile(flag) || key === 'signer.signer_path')) return path(written, flag)
    return written.startsWith('/') && !/^\/(ip4|ip6|dns\w*)\//.test(written)
      ? path(written, flag)
      : onHost(written, flag, view, ports)
  }
  const rpc = rpcOf(view, ports)
  const p2p = p2pOf(view, ports)
  const [verb = 'start', ...args] = container.argv.slice(1)
  const replaced = ['rpc.address', ...(p2p === config.p2pListen ? [] : ['p2p.listen_address'])]
  const words = withoutFlags(args, replaced).map((word, at, all) => {
    const [, flag = '', written] = /^(--?[^=]+)=([\s\S]*)$/.exec(word) ?? []
    if (written !== undefined) return `${flag}=${value(written, flag)}`
    return word.startsWith('-') ? word : value(word, all[at - 1] ?? '')
  })
  const gives = (key: string) => words.some((word) => keyOfFlag(word.split('=')[0] ?? '') === key)
  // evnode.yaml has the container's paths and stays unchanged for the way back.
  const overrides = Object.entries(placesOf(view)).flatMap(([key, inside]) => {
    const outside = inside && !gives(key) ? value(inside, `--evnode.${key}`) : inside
    return outside === inside ? [] : `--evnode.${key}=${outside}`
  })
  const { keyringDir, backend } = config.txSigner ?? {}
  const { reached, forwarded, named } = ports
  return {
    home: `${place}${home.rest}`,
    rpc: rpc.reached,
    words: [
      verb,
      ...(homeOfStart(container.argv, '/') === '' ? [`--home=${place}${home.rest}`] : []),
      ...words,
      ...overrides,
      ...(p2p === config.p2pListen ? [] : [`--evnode.p2p.listen_address=${p2p}`]),
      `--evnode.rpc.address=${rpc.listen}`,
    ],
    secrets,
    keyrings: keyringDir?.startsWith('/')
      ? [path(`${keyringDir}/keyring-${backend}`, 'da.tx_signer.keyring_dir')]
      : [],
    inside: hostPort(config.rpc.host, config.rpc.port),
    ports: { reached, forwarded: forwarded.filter(({ listen }) => listen !== rpc.listen), named },
  }
}

/** Secret files of two sections may have the same name. Those of the chain's signer and of the application keep theirs. */
function copyPrefix(key: string): string {
  const section = key.split('.').at(-2) ?? key
  return key === '' || key.startsWith('signer.') ? '' : `${section.replaceAll('_', '-')}-`
}

/** The paths and addresses that the node uses, by key. `config` has the defaults, and knows which of its own are unused. */
function placesOf({ config, inFile }: HostView): Readonly<Record<string, string | undefined>> {
  const { txSigner } = config
  const used = {
    'signer.signer_path': config.signerType === 'file' ? config.signerPath || '.' : undefined,
    'da.address': config.daAddress,
    [kmsFileKey]: config.kms?.settings[kmsFileKey],
    'da.tx_signer.grpc_address': txSigner?.address,
    'da.tx_signer.keyring_dir': txSigner?.keyringDir,
    'da.tx_signer.passphrase_file': txSigner?.passphraseFile,
    'instrumentation.prometheus_listen_addr': config.prometheusListen,
    'instrumentation.pprof_listen_addr': config.pprofListen,
    // The node takes the passphrase only from a flag, and `check` refuses a store in another place.
    'signer.passphrase_file': undefined,
    db_path: undefined,
  }
  const others = keysWhere((one) => one.is === 'path' || one.is === 'ownAddress' || isNeededEndpoint(one))
  return {
    ...used,
    ...Object.fromEntries(others.flatMap((key) => (key in used ? [] : [[key, inFile.get(key)]]))),
  }
}

/** evha reaches the RPC on the host also when it listens on the container's loopback. */
function rpcOf(
  { config }: HostView,
  ports: HostPorts,
): { readonly listen: string; readonly reached: string } {
  const listen = isWildcard(config.rpcListen)
    ? ports.own(config.rpcListen, '127.0.0.1')
    : ports.forward(hostPort(config.rpc.host, config.rpc.port), '127.0.0.1')
  return { listen, reached: listen.replace(/^(0\.0\.0\.0|\[::\])?:/, '127.0.0.1:') }
}

/** On one address the node announces just that one, as it did in its container; entrypoints of full nodes rely on that. */
function p2pOf({ config }: HostView, ports: HostPorts): string {
  const [, port] = /^\/ip4\/0\.0\.0\.0\/tcp\/(\d+)$/.exec(config.p2pListen) ?? []
  if (port === undefined) return config.p2pListen
  const { host = '', port: outside = '' } = splitHostPort(ports.shared(Number(port))) ?? {}
  return `/ip${isIP(host)}/${host}/tcp/${outside}`
}

/** Replaces the name of a Compose service in an address by its port on the host. */
function onHost(written: string, flag: string, { container, others }: HostView, ports: HostPorts): string {
  const [, scheme = '', name = '', port = '', rest = ''] =
    /^(\w+:\/\/(?:[^/@]*@)?)?([^/:@]+):(\d+)(.*)$/s.exec(written) ?? []
  // All members use the same DA, but each its own client.
  const isShared = isNeededEndpoint(settings.get(keyOfFlag(flag)))
  const other = others.find(({ names }) =>
    Object.keys(container.names).some((network) => names[network]?.includes(name)),
  )
  if (other === undefined || (scheme === '' && !isShared)) return written
  if (flag.endsWith('evm.engine-url')) {
    const [, p2pPort = defaultClientP2pPort] = /\s--port[ =](\d+)/.exec(other.argv.join(' ')) ?? []
    ports.peering(other, Number(p2pPort))
  }
  return `${scheme}${ports.other(other, Number(port), isShared)}${rest}`
}

/** The words without the flags of these settings, each with its value in the same word or in the next. */
function withoutFlags(words: readonly string[], keys: readonly string[]): readonly string[] {
  const names = (flag = '') => keys.includes(keyOfFlag(flag))
  return words.filter(
    (word, at) => !names(word.split('=')[0]) && !(names(words[at - 1]) && !word.startsWith('-')),
  )
}
