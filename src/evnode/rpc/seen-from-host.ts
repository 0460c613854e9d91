import { isIP } from 'node:net'
import { blocked } from '../../base/errors.ts'
import { hostPort } from '../../base/host-port.ts'
import { quoteAll } from '../../base/quote.ts'
import type { NodeConfig } from '../config/config.ts'
import { isWildcard, namesListener } from '../config/listeners.ts'
import { beforeRecreating, type Container, type HeldHome, mountOf, recreate } from '../container.ts'
import { homeFiles } from '../home.ts'
import { homeOfStart } from '../unit/node-command.ts'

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
  /** Ports of the host on which something listens. */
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
  /** The node's own listener as host:port in its container's network. */
  readonly inside: string
}

const secretFlag = /^--?(evnode|rollkit)\.signer\.passphrase_file$|^--?evm\.jwt-secret-file$/

/** Translates a container's paths and addresses. Throws EvhaError 'blocked' when one has no equivalent on the host. */
export function seenFromHost(view: HostView): SeenFromHost {
  const { container, home, place, config } = view
  const secrets: { from: string; to: string }[] = []
  const path = (inside: string, flag: string): string => {
    if (secretFlag.test(flag)) {
      const to = `${view.secrets}/${inside.slice(inside.lastIndexOf('/') + 1)}`
      secrets.push({ from: inside, to })
      return to
    }
    const mount = mountOf(inside, container.mounts)
    if (mount === undefined)
      throw blocked(
        `${container.name}: ${flag} names ${inside}, which lies in no volume`,
        `first copy it out: \`${quoteAll(['docker', 'cp', `${container.name}:${inside}`, container.folder])}\`; mount that copy under volumes: of ${container.service}; ${recreate(container)}`,
      )
    return `${mount === home.mount ? place : mount.source}${inside.slice(mount.destination.length)}`
  }
  const value = (written: string, flag: string) => {
    if (namesListener(flag.replace(/^--?/, ''))) return publishedAt(written, container) ?? written
    return written.startsWith('/') && !/^\/(ip4|ip6|dns\w*)\//.test(written)
      ? path(written, flag)
      : onHost(written, flag, view)
  }
  const rpc = rpcOf(view)
  const [verb = 'start', ...args] = container.argv.slice(1)
  const words = withoutFlag(args, /^--?(evnode|rollkit)\.rpc\.address$/).map((word, at, all) => {
    const [, flag = '', written] = /^(--?[^=]+)=([\s\S]*)$/.exec(word) ?? []
    if (written !== undefined) return `${flag}=${value(written, flag)}`
    return word.startsWith('-') ? word : value(word, all[at - 1] ?? '')
  })
  const daAddress = onHost(config.daAddress, 'da.address', view)
  const gives = (key: string) =>
    words.some((word) => new RegExp(`^--?(evnode|rollkit)\\.${key}(=|$)`).test(word))
  return {
    home: `${place}${home.rest}`,
    rpc: rpc.listen,
    words: [
      verb,
      ...(homeOfStart(container.argv, '/') === '' ? [`--home=${place}${home.rest}`] : []),
      ...words,
      // evnode.yaml has the container's paths and stays unchanged for the way back.
      ...(config.signerType === 'file' && !gives('signer\\.signer_path')
        ? [`--evnode.signer.signer_path=${homeFiles(`${place}${home.rest}`).configDir}`]
        : []),
      ...(daAddress !== config.daAddress && !gives('da\\.address')
        ? [`--evnode.da.address=${daAddress}`]
        : []),
      ...Object.entries({ prometheus: config.prometheusListen, pprof: config.pprofListen }).flatMap(
        ([name, inside]) => {
          const outside = publishedAt(inside, container)
          return outside === undefined || gives(`instrumentation\\.${name}_listen_addr`)
            ? []
            : [`--evnode.instrumentation.${name}_listen_addr=${outside}`]
        },
      ),
      `--evnode.rpc.address=${publishedAt(config.rpcListen, container) ?? rpc.listen}`,
    ],
    secrets,
    inside: rpc.inside,
  }
}

/**
 * Where the host publishes a listener of the container. A member uses the host's network, so it must listen there
 * itself. undefined when Docker does not forward to the listener, or the container's user could not bind that port.
 */
function publishedAt(listener: string, { ports, user }: Container): string | undefined {
  const published = ports.find(({ inside }) => listener.endsWith(`:${inside}`))
  if (published === undefined || !isWildcard(listener)) return undefined
  if (published.port < 1024 && !/^(|root|0)(:|$)/.test(user)) return undefined
  return hostPort(published.address || '0.0.0.0', published.port)
}

/**
 * An RPC that is not published can only be reached within its network, so the host gets a port that leads there: the
 * same number or one nearby. At a published one Docker holds the port, and the launcher's forwarder ends at once.
 */
function rpcOf({ config, busy, container }: HostView): { readonly listen: string; readonly inside: string } {
  const { host, port } = config.rpc
  const published = publishedAt(config.rpcListen, container)
  if (published !== undefined)
    return { listen: published.replace(/^(0\.0\.0\.0|\[::\]):/, '127.0.0.1:'), inside: hostPort(host, port) }
  const free = [port, ...Array.from({ length: 10 }, (_, k) => port + 10_000 + k)].find(
    (one) => !busy.includes(one),
  )
  if (free === undefined)
    throw blocked(`no port near ${port} is free for the node's RPC`, 'ss -ltnp shows who listens on the host')
  return { listen: hostPort('127.0.0.1', free), inside: hostPort(host, port) }
}

/** Replaces the name of a Compose service in an address by the port that it publishes on the host. */
function onHost(written: string, flag: string, { others, address }: HostView): string {
  const [, scheme = '', name = '', port = '', rest = ''] =
    /^(\w+:\/\/)([^/:@]+):(\d+)(.*)$/s.exec(written) ?? []
  const other = name === '' || isIP(name) !== 0 ? undefined : others.find(({ names }) => names.includes(name))
  if (other === undefined) return written
  const published = other.ports.find(({ inside }) => inside === Number(port))
  const isShared = flag.endsWith('da.address')
  if (published === undefined)
    throw blocked(
      `the sequencer reaches ${name}:${port} by a name that only Compose knows, and ${other.service} publishes no such port`,
      `${beforeRecreating(other)}add "${isShared ? '' : '127.0.0.1:'}${port}:${port}" under ports: of ${other.service}; ${recreate(other)}: that restarts it, and the chain waits for it meanwhile`,
    )
  const isOpen = ['0.0.0.0', '::', ''].includes(published.address)
  // All members use the same DA, but each its own client.
  const at = isOpen ? (isShared ? address : '127.0.0.1') : published.address
  return `${scheme}${hostPort(at, published.port)}${rest}`
}

/** The words without a flag, with its value in the same word or in the next. */
function withoutFlag(words: readonly string[], flag: RegExp): readonly string[] {
  return words.filter((word, at) => {
    const name = word.split('=')[0] ?? ''
    return !flag.test(name) && !(flag.test(words[at - 1] ?? '') && !word.startsWith('-'))
  })
}
