import { limits } from '../../base/limits.ts'
import type { Secret } from '../../base/secret.ts'
import type { Pace } from './pace.ts'

/** Asks for a secret, such as `passphrase of FILE`, until it fits; null when nobody can answer or knows it. */
export type PassphraseOf = (
  question: string,
  fits: (answer: Secret) => boolean | Promise<boolean>,
) => Promise<Secret | null>

/** How to log in to a host. Paths may start with `~/`. */
export interface SshTarget {
  /** The host's name in the runbook. */
  readonly name: string
  readonly host: string
  readonly port: number
  readonly user: string
  /** In this order, before the agent. */
  readonly identityFiles?: readonly string[]
  /** Certificates that the configuration names. */
  readonly certificateFiles?: readonly string[]
  /** Path of the ssh-agent's socket. */
  readonly agent?: string
  /** Uses the agent only when a key file cannot be used by itself. */
  readonly identitiesOnly?: boolean
  readonly passphraseOf?: PassphraseOf
  readonly knownHostsFiles: readonly string[]
  /** The name under which known_hosts has the host's key. */
  readonly hostKeyAlias?: string
  /** Run commands through sudo; the default for a login other than root. */
  readonly sudo?: boolean
  /** The jump host, whose key is checked as well. */
  readonly through?: SshTarget
  /** The same login for the operator's own ssh. `isNeeded`: the configuration asks for what ssh2 cannot do. */
  readonly own?: { readonly words: readonly string[]; readonly isNeeded: boolean }
}

/** The time limits of one connection; tests shorten them. */
export interface SshLimits {
  readonly connectTimeoutMs: number
  /** The same for a host with an earlier connection. */
  readonly redialTimeoutMs: number
  /** How long a host that did not answer in time counts as silent without another attempt. */
  readonly silentMs: number
  readonly keepaliveIntervalMs: number
  readonly keepaliveCountMax: number
  /** A command with at least this limit gets more time while it is at work. */
  readonly workTimeoutMinMs: number
  readonly sessionsPerHostMax: number
  /** The most waiting shells on a host, with which a short command costs one round trip. */
  readonly shellsMax: number
  /** After so many refused tunnels of the operator's own ssh, a command tries the ports that were closed. */
  readonly refusedTunnelsMax: number
  /** How long a command may take to end after TERM, and then after KILL. */
  readonly termMs: number
  readonly killMs: number
}

/** The same with what evha has measured on the host. */
export type HostLimits = SshLimits & { readonly pace: Pace }

export const sshLimits: SshLimits = {
  connectTimeoutMs: limits.connectTimeoutMs,
  redialTimeoutMs: 4_000,
  silentMs: 15_000,
  keepaliveIntervalMs: limits.keepaliveIntervalMs,
  keepaliveCountMax: limits.keepaliveCountMax,
  workTimeoutMinMs: limits.commandTimeoutMs,
  sessionsPerHostMax: limits.sessionsPerHostMax,
  shellsMax: 5,
  refusedTunnelsMax: 2_048,
  termMs: 2_000,
  killMs: 2_000,
}
