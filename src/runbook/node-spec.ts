import type { SshLogin } from './ssh-login.ts'
import type { HostPort } from './words.ts'

export interface NodePaths {
  /** systemd's directory for units. */
  readonly units: string
  /** evha's own directory on the host; survives a reboot. */
  readonly evha: string
  /** evha's directory for files that a reboot must remove. */
  readonly run: string
}

export const settingKinds = ['plain', 'secret', 'endpoint', 'path', 'ownAddress'] as const

/** One node with every default resolved. All paths are absolute. */
export interface NodeSpec {
  readonly name: string
  readonly ssh: SshLogin
  /** The concrete address at which the others reach its Raft and P2P ports. */
  readonly address: string
  readonly binary: string
  readonly home: string
  /** With its `.service`. */
  readonly unit: string
  /** The service user from the runbook; absent: the live unit's own. */
  readonly user?: string
  /** A program of the host, or a container under its unit; absent: as on the source. */
  readonly runs?: 'systemd' | 'compose'
  /** The database directory in `home/data` whose lock is the store's. */
  readonly db: string
  readonly passphraseFile?: string
  /** The file of the live node's key; absent: the usual place in `home`. */
  readonly signerFile?: string
  /** The provider of the KMS that holds the chain's key, as a run has found it; absent for a key file. */
  readonly kms?: string
  /** For connections on the node's own host. */
  readonly rpc: HostPort
  readonly raftDir: string
  readonly raftPort: number
  /** Absent: the port in the node's configuration. */
  readonly p2pPort?: number
  readonly paths: NodePaths
  /** Its execution client by the runbook; absent fields are as in the unit's flags. */
  readonly execution?: ExecutionPlace
  /** Its way to DA by the runbook; absent fields are as on the node whose configuration it gets. */
  readonly da?: OwnDa
  /** What the runbook says of the node's settings that evha does not know, by dotted key. */
  readonly settings?: Readonly<Record<string, (typeof settingKinds)[number]>>
  /** False: its guard leaves the member alone while blocks come. */
  readonly remedies?: boolean
}

export interface OwnDa {
  readonly address?: string
  /** A file on the node's host, absolute. */
  readonly tokenFile?: string
  readonly signingAddresses?: readonly string[]
}

export interface ExecutionPlace {
  readonly ethUrl?: string
  readonly engineUrl?: string
  /** Absolute. */
  readonly jwtSecretFile?: string
  /** The client's data directory, absolute. */
  readonly dataDir?: string
  /** How a peer's client gets near the head: led from its present block, or from a copy. Absent: `follow`. */
  readonly warmUp?: 'follow' | 'copy'
  /** The client's unit, with its `.service`. */
  readonly unit?: string
  /** A directory on the source's host with a client's data at rest, absolute. */
  readonly copyFrom?: string
}
