import { blocked } from '../base/errors.ts'
import { fileNames } from './home.ts'
import { homeOfStart } from './unit/node-command.ts'

export interface Mount {
  /** Path on the host. */
  readonly source: string
  /** Path in the container. */
  readonly destination: string
}

/** The properties of a running container that evha needs. */
export interface Container {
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
  /** Its names for other containers on its networks. */
  readonly names: readonly string[]
  readonly ports: readonly { readonly inside: number; readonly address: string; readonly port: number }[]
  /** The program and all arguments of its first process, as the container sees them. */
  readonly program: string
  readonly argv: readonly string[]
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

/**
 * The home of a containerised node. Throws EvhaError 'blocked' when the home or its key would be deleted with the
 * container.
 */
export function homeIn({ name, argv, mounts }: Container): HeldHome {
  const inside = homeOfStart(argv, '/') ?? ''
  if (inside === '')
    throw blocked(
      `${name}: its node is started without --home, so where the chain lies is not said`,
      'add --home DIR to the command of the service when a restart suits you',
    )
  const mount = mountOf(inside, mounts)
  if (mount === undefined)
    throw blocked(
      `${name}: ${inside} lies in no volume: chain and key would be gone with the container`,
      `copy the key out now: docker cp ${name}:${inside}/config/${fileNames.signer} .; then give ${inside} a volume`,
    )
  const within = mounts.find(
    ({ destination }) => destination !== inside && destination.startsWith(`${inside}/`),
  )
  if (within !== undefined)
    throw blocked(
      `${name}: ${within.destination} is a mount of its own within the node's home`,
      `put it into the volume of ${mount.destination}, so that home, data and key can be moved as one`,
    )
  return { mount, inside, rest: inside.slice(mount.destination.length) }
}

export const mountOf = (path: string, mounts: readonly Mount[]) =>
  mounts
    .filter(({ destination }) => path === destination || path.startsWith(`${destination}/`))
    .sort((one, other) => other.destination.length - one.destination.length)[0]
