import type { Duplex, Readable, Writable } from 'node:stream'
import type { Command } from '../base/command.ts'
import type { Secret } from '../base/secret.ts'

/** The command ended and its end was seen. */
export interface Finished {
  readonly kind: 'finished'
  /** null when a signal ended it. */
  readonly exitCode: number | null
  readonly signal?: string
  readonly stdout: string
  readonly stderr: string
  /** True when output beyond the command's limit was dropped. */
  readonly truncated: boolean
  readonly durationMs: number
}

/**
 * The end was not seen, so the command may have happened in full, in part or not at all. This is never the same as a
 * failure.
 */
export interface Unknown {
  readonly kind: 'unknown'
  readonly why: 'linkLost' | 'timeout' | 'aborted'
  /** One sentence for the operator. */
  readonly message: string
  readonly durationMs: number
}

export type Outcome = Finished | Unknown

/** A running command with open streams, for relays. The caller must read stdout; stderr is drained and limited. */
export interface Running {
  readonly stdin: Writable
  readonly stdout: Readable
  readonly done: Promise<Outcome>
}

/** A small file for a host: its digest is checked before a rename puts it in place. */
export interface FileToSend {
  readonly content: string | Buffer | Secret
  /** Permission bits, e.g. 0o600. */
  readonly mode: number
  /** `user` or `user:group`; the login's own when absent. */
  readonly owner?: string
}

/**
 * A connection to a host. `run` never throws for a non-zero exit. It throws EvhaError of kind `unreachable`, `refused`
 * or `hostKey` when it cannot connect; nothing happened on the host then.
 */
export interface Remote {
  /** The host's name in the runbook. */
  readonly name: string
  run(command: Command, signal?: AbortSignal): Promise<Outcome>
  stream(command: Command, signal?: AbortSignal): Promise<Running>
  send(file: FileToSend, path: string, signal?: AbortSignal): Promise<Outcome>
  /** A byte stream to an address as seen from the host. */
  tunnel(to: { readonly host: string; readonly port: number }): Promise<Duplex>
  /** Its sshd, by the last connection; connects if there was none. */
  sshd(): Promise<Sshd>
  /** Logs in ahead for this many short commands at once, because logins through sudo would delay them. Never fails. */
  ready(commands: number): Promise<void>
  close(): Promise<void>
  /** Absent on a host without a login, such as a simulated one. */
  readonly login?: OperatorLogin | undefined
}

export interface OperatorLogin {
  /** While the chain is stopped, no new connection asks the operator for anything, and a silent host gets no extra time. */
  quiet(is: boolean): void
  /** How many times slower than an idle host this one starts commands now; at least 1. */
  slowness(): number
  /** The limit of a command on this host, by what evha has measured there. */
  limitMs(usualMs: number): number
  /** When its certificate expires, epoch ms; null without one. */
  endsMs(): Promise<number | null>
}

/** What another host needs to reach an sshd and to verify it. */
export interface Sshd {
  /** The port that evha dialled. */
  readonly port: number
  /** The verified host key as known_hosts writes it: `ssh-ed25519 AAAA…`. */
  readonly hostKey: string
}
