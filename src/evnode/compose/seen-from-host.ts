import { isIP } from 'node:net'
import { posix } from 'node:path'
import { hostPort, splitHostPort } from '../../base/host-port.ts'
import { quoteAll } from '../../base/quote.ts'
import type { NodeConfig } from '../config/config.ts'
import { kmsFileKey } from '../config/kms.ts'
import { defaultClientP2pPort, isWildcard, namesListener } from '../config/listeners.ts'
import { type Container, type HeldHome, mountOf, recreate, secretFlag, WrongMounts } from '../container.ts'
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
    if (secretFlag.test(flag)) {
      // The two passphrases may be files of the same name.
      const to = `${view.secrets}/${flag.includes('tx_signer') ? 'tx-signer-' : ''}${posix.basename(inside)}`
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
    if (namesListener(flag.replace(/^--?/, ''))) return ports.own(written, ports.privateAddress)
    if (flag.endsWith('tx_signer.grpc_address'))
      return onHost(`grpc://${written}`, 'da.address', view, ports).slice('grpc://'.length)
    if (written !== '' && (secretFlag.test(flag) || flag.endsWith('.signer.signer_path')))
      return path(written, flag)
    return written.startsWith('/') && !/^\/(ip4|ip6|dns\w*)\//.test(written)
      ? path(written, flag)
      : onHost(written, flag, view, ports)
  }
  const rpc = rpcOf(view, ports)
  const p2p = p2pOf(view, ports)
  const [verb = 'start', ...args] = container.argv.slice(1)
  const replaced = p2p === config.p2pListen ? 'rpc\\.address' : '(rpc\\.address|p2p\\.listen_address)'
  const words = withoutFlag(args, new RegExp(`^--?(evnode|rollkit)\\.${replaced}$`)).map((word, at, all) => {
    const [, flag = '', written] = /^(--?[^=]+)=([\s\S]*)$/.exec(word) ?? []
    if (written !== undefined) return `${flag}=${value(written, flag)}`
    return word.startsWith('-') ? word : value(word, all[at - 1] ?? '')
  })
  const daAddress = onHost(config.daAddress, 'da.address', view, ports)
  const gives = (key: string) =>
    words.some((word) => new RegExp(`^--?(evnode|rollkit)\\.${key}(=|$)`).test(word))
  const instruments = Object.entries({
    prometheus: config.prometheusListen,
    pprof: config.pprofListen,
  }).flatMap(([name, inside]) => {
    if (gives(`instrumentation\\.${name}_listen_addr`)) return []
    const outside = ports.own(inside, ports.privateAddress)
    return outside === inside ? [] : [`--evnode.instrumentation.${name}_listen_addr=${outside}`]
  })
  const [kmsFile, kmsFlag] = [config.kms?.settings[kmsFileKey], `--evnode.${kmsFileKey}`]
  const { address, keyringDir, backend, passphraseFile } = config.txSigner ?? {}
  const ofTxSigner = Object.entries({
    grpc_address: address,
    keyring_dir: keyringDir,
    passphrase_file: passphraseFile,
  }).flatMap(([name, inside]) => {
    const flag = `--evnode.da.tx_signer.${name}`
    const outside = inside && !gives(`da\\.tx_signer\\.${name}`) ? value(inside, flag) : inside
    return outside === inside ? [] : `${flag}=${outside}`
  })
  const { reached, forwarded, named } = ports
  return {
    home: `${place}${home.rest}`,
    rpc: rpc.reached,
    words: [
      verb,
      ...(homeOfStart(container.argv, '/') === '' ? [`--home=${place}${home.rest}`] : []),
      ...words,
      // evnode.yaml has the container's paths and stays unchanged for the way back.
      ...(config.signerType === 'file' && !gives('signer\\.signer_path')
        ? [`--evnode.signer.signer_path=${path(config.signerPath, 'signer.signer_path')}`]
        : []),
      ...(daAddress !== config.daAddress && !gives('da\\.address')
        ? [`--evnode.da.address=${daAddress}`]
        : []),
      ...(kmsFile !== undefined && !gives(kmsFileKey) ? [`${kmsFlag}=${path(kmsFile, kmsFlag)}`] : []),
      ...ofTxSigner,
      ...instruments,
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
    /^(\w+:\/\/(?:[^/@]*@)?)([^/:@]+):(\d+)(.*)$/s.exec(written) ?? []
  const other = others.find(({ names }) =>
    Object.keys(container.names).some((network) => names[network]?.includes(name)),
  )
  if (other === undefined) return written
  if (flag.endsWith('evm.engine-url')) {
    const [, p2pPort = defaultClientP2pPort] = /\s--port[ =](\d+)/.exec(other.argv.join(' ')) ?? []
    ports.peering(other, Number(p2pPort))
  }
  // All members use the same DA, but each its own client.
  return `${scheme}${ports.other(other, Number(port), flag.endsWith('da.address'))}${rest}`
}

/** The words without a flag, with its value in the same word or in the next. */
function withoutFlag(words: readonly string[], flag: RegExp): readonly string[] {
  return words.filter((word, at) => {
    const name = word.split('=')[0] ?? ''
    return !flag.test(name) && !(flag.test(words[at - 1] ?? '') && !word.startsWith('-'))
  })
}
