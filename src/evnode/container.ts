import { posix } from 'node:path'
import { isMap, parseDocument } from 'yaml'
import type { Advice } from '../base/advice.ts'
import { blocked, EvhaError } from '../base/errors.ts'
import { quote, quoteAll } from '../base/quote.ts'
import { isSecretFile, keyOfFlag, settings } from './config/settings.ts'
import { homeOfStart } from './unit/node-command.ts'

export interface Mount {
  /** Path on the host. */
  readonly source: string
  /** Path in the container. */
  readonly destination: string
}

/** The properties of a running container that evha needs. */
export interface Container {
  readonly id: string
  readonly name: string
  /** `sha256:…` */
  readonly imageId: string
  /** The image as its compose file names it. */
  readonly image: string
  readonly user: string
  /** Its restart policy in the form of `docker update`. */
  readonly restart: string
  /** Compose's project and service, and the directory of its file; '' for a container without Compose. */
  readonly project: string
  readonly service: string
  readonly folder: string
  readonly mounts: readonly Mount[]
  /** Its names for other containers, by network; none on the host's network. */
  readonly names: Readonly<Record<string, readonly string[]>>
  readonly ports: readonly { readonly inside: number; readonly address: string; readonly port: number }[]
  /** The program and all arguments of its first process, as the container sees them. */
  readonly program: string
  readonly argv: readonly string[]
  readonly workingDirectory: string
  /** The directories below its user's home that have a genesis; a node without --home uses one of them. */
  readonly homes: readonly string[]
}

/** The place of the sequencer's home. */
export interface HeldHome {
  /** The whole mount that contains it. */
  readonly mount: Mount
  /** Path in the container. */
  readonly inside: string
  /** The path from the mount to the home: '' or `/…`. */
  readonly rest: string
}

export const notYetUp = 'do not type `docker compose up` or `down` yet'

/** A refusal whose cure changes the mounts, and so makes a new container. */
export class WrongMounts extends EvhaError {
  constructor(message: string, hint: Advice) {
    super({ kind: 'blocked', message, changedAnything: 'no', retryable: true, hint })
  }
}

/** The node's home is a part of its container. The hint has the steps that save it by hand. */
export class InNoVolume extends EvhaError {
  readonly container: Container
  readonly home: string

  constructor(container: Container, home: string) {
    super({
      kind: 'blocked',
      message: `${container.name}: ${home} is not in a volume: chain and key would be deleted with the container`,
      changedAnything: 'no',
      retryable: true,
      hint: `${notYetUp}; ${intoVolume(container, home)}; ${recreate(container)}`,
    })
    this.container = container
    this.home = home
  }
}

/**
 * The home of a containerised node. Throws EvhaError 'blocked' when the home or its key would be deleted with the
 * container.
 */
export function homeIn(container: Container): HeldHome {
  const { name, argv, mounts, homes } = container
  const inside = homeOfStart(argv, container.workingDirectory) || (homes.length === 1 ? (homes[0] ?? '') : '')
  if (inside === '')
    throw blocked(
      `${name}: its node is started without --home, and evha cannot tell where its data is`,
      `first keep everything in it: ${quoteAll(['docker', 'commit', name, savedImage(name)])}; make sure that the home is in a volume; only then add --home DIR to the command of the service`,
    )
  const mount = mountOf(inside, mounts)
  if (mount === undefined) throw new InNoVolume(container, inside)
  const within = mounts.find(
    ({ destination }) => destination !== inside && destination.startsWith(`${inside}/`),
  )
  if (within !== undefined)
    throw new WrongMounts(
      `${name}: ${within.destination} is a mount of its own within the node's home`,
      `put it into the volume of ${mount.destination}, so that home, data and key can be moved as one`,
    )
  return { mount, inside, rest: inside.slice(mount.destination.length) }
}

export const mountOf = (path: string, mounts: readonly Mount[]) =>
  mounts
    .filter(({ destination }) => path === destination || path.startsWith(`${destination}/`))
    .sort((one, other) => other.destination.length - one.destination.length)[0]

const savedImage = (name: string) => `${name.toLowerCase().replace(/[^a-z0-9]+/g, '-')}-saved`

/** The place on the host for a home that lay in no volume. */
export const savedHome = ({ folder, service }: Container): string => `${folder}/${service}-data`

/** Compose makes a new container for a changed service, so the data is copied out first. A database is copied at rest. */
export function intoVolume(container: Container, dir: string): string {
  const { name, service } = container
  const copy = savedHome(container)
  const commands = [
    ['mkdir', '-m', '700', copy],
    ['docker', 'stop', '-t', '45', name],
    ['docker', 'cp', '-a', `${name}:${dir}/.`, copy],
  ]
  return `first save ${dir}, which pauses the chain: \`${commands.map(quoteAll).join(' && ')}\`; only then add "${copy}:${dir}" under volumes: of ${service}`
}

/** A flag that names a file with a secret. */
export const namesSecretFile = (flag: string): boolean =>
  isSecretFile(settings.get(keyOfFlag(flag))) || /^--?evm\.jwt-secret-file$/.test(flag)

/** An entrypoint may have made such a file at its first start, and would make another in a new container. */
export const secretsInNoVolume = ({ argv, mounts, workingDirectory }: Container): string[] =>
  argv.flatMap((word, at) => {
    const [, flag = word, written = argv[at + 1] ?? ''] = /^([^=]+)=(.*)$/s.exec(word) ?? []
    const path = posix.resolve(workingDirectory, written)
    return namesSecretFile(flag) && written !== '' && mountOf(path, mounts) === undefined ? [path] : []
  })

export function recreate(container: Container): string {
  const { name, service, folder } = container
  const keep = secretsInNoVolume(container).map(
    (path) => `keep a copy of ${path}: \`${quoteAll(['docker', 'cp', '-L', `${name}:${path}`, folder])}\`; `,
  )
  return `${keep.join('')}then type \`cd ${quote(folder)} && docker compose up -d --no-deps ${quote(service)}\``
}

/** Keys of a service of Compose that a member has as the sequencer had them; a dollar sign is doubled. */
export type KeptSettings = Readonly<Record<string, unknown>>

const keptKeys = [
  'environment',
  'logging',
  'ulimits',
  'mem_limit',
  'memswap_limit',
  'mem_reservation',
  'shm_size',
  'cpus',
  'cpuset',
  'cpu_shares',
  'cpu_quota',
  'cpu_period',
  'pids_limit',
  'extra_hosts',
  'dns',
]

/** Those of a member's compose file, with the operator's later edits. */
export function keptIn(composeText: string): KeptSettings {
  const service = parseDocument(composeText).getIn(['services', 'node'])
  const all: Record<string, unknown> = isMap(service) ? service.toJSON() : {}
  return Object.fromEntries(Object.entries(all).filter(([key]) => keptKeys.includes(key)))
}
