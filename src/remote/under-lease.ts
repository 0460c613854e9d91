import { setMaxListeners } from 'node:events'
import { advice, cited, textOf } from '../base/advice.ts'
import type { Command } from '../base/command.ts'
import { EvhaError, type Failure } from '../base/errors.ts'
import { shellProgram } from '../base/shell-files.ts'
import type { Outcome, Remote, Running } from './remote.ts'
import { sendCommand } from './send.ts'
import { untouched } from './untouched.ts'

/** Exit code of a command that the host's lease check refused; no part of it ran. */
const refusedByLease = 79

/** The hold under which this process sends every changing command. */
export interface HeldLease {
  readonly epoch: number
  /** Distinguishes two holds with the same epoch. */
  readonly holder: string
}

/** Shared by all lease-checked connections of one process. */
export interface LeaseCheck {
  /** null before this process holds the run; commands are then sent without a lease check. */
  held: HeldLease | null
  /** Why this process may no longer change anything; null while it may. */
  readonly lost: Failure | null
  /** Aborts once the hold is lost. */
  readonly signal: AbortSignal
  lose(failure: Failure): void
  /**
   * Handles a host with an older hold or none, which was out of reach when this hold was taken. True when it has this
   * hold now, false when a majority does not have it either. Throws EvhaError when that cannot be found out.
   */
  readmit: (host: string) => Promise<boolean>
}

/** A lease check without a hold. */
export function newLeaseCheck(): LeaseCheck {
  let lost: Failure | null = null
  const over = new AbortController()
  setMaxListeners(0, over.signal)
  return {
    held: null,
    get lost() {
      return lost
    },
    signal: over.signal,
    lose(failure) {
      lost ??= failure
      over.abort()
    },
    readmit: () => Promise.resolve(false),
  }
}

/** The command as the host gets it: under a hold, together with the lease check. */
export function inOnePiece(command: Command): Command {
  const { under, ...rest } = command
  if (under === undefined) return command
  const { text } = shellProgram('check-lease.sh')
  return { ...rest, argv: ['sh', '-c', text, 'evha', under.leaseDir, under.mine, ...command.argv] }
}

/**
 * The same host, but changing commands go through the lease check once this process holds the run. Throws EvhaError 'locked'
 * when another process holds it by now; the command did not run, and no later one will.
 */
export function underLease(remote: Remote, leaseDir: string, leaseCheck: LeaseCheck): Remote {
  const admitted = new Set<HeldLease>()
  const sentUnder = (command: Command, { epoch, holder }: HeldLease): Command => ({
    ...command,
    under: { leaseDir, mine: `${epoch} ${holder}` },
  })
  const run = async (command: Command, signal?: AbortSignal): Promise<Outcome> => {
    for (;;) {
      refuseLost(leaseCheck)
      const { held } = leaseCheck
      if (!command.mutates || held === null) return remote.run(command, signal)
      const outcome = await remote.run(sentUnder(command, held), signal)
      const stands = standsIn(outcome)
      if (stands === null) {
        if (outcome.kind === 'finished') admitted.add(held)
        return outcome
      }
      if (epochIn(stands) >= held.epoch || !(await leaseCheck.readmit(remote.name)))
        lose(leaseCheck, remote.name, stands)
    }
  }
  return {
    ...untouched(remote),
    run,
    async stream(command, signal): Promise<Running> {
      refuseLost(leaseCheck)
      const { held } = leaseCheck
      if (!command.mutates || held === null) return remote.stream(command, signal)
      // The command's input cannot be sent twice, so a host without this hold gets it before.
      if (!admitted.has(held)) await run({ ...command, argv: ['true'] }, signal)
      const running = await remote.stream(sentUnder(command, held), signal)
      const done = running.done.then((outcome) => {
        const stands = standsIn(outcome)
        if (stands !== null) lose(leaseCheck, remote.name, stands)
        return outcome
      })
      done.catch(() => {
        // The caller of `done` handles the error.
      })
      return { ...running, done }
    },
    send: (file, path, signal) => run(sendCommand(file, path), signal),
  }
}

/** The host's hold after a refusal: `EPOCH HOLDER RUN BY SINCE`, or `none`; null when the command was not refused. */
function standsIn(outcome: Outcome): string | null {
  if (outcome.kind === 'unknown' || outcome.exitCode !== refusedByLease) return null
  return /^evha-lease (.*)$/m.exec(outcome.stderr)?.[1] ?? null
}

const epochIn = (stands: string) => Number.parseInt(stands, 10) || 0

function refuseLost({ lost }: LeaseCheck): void {
  if (lost !== null) throw new EvhaError(lost)
}

function lose(leaseCheck: LeaseCheck, host: string, stands: string): never {
  const failure = lostFailure(host, stands)
  leaseCheck.lose(failure)
  throw new EvhaError(leaseCheck.lost ?? failure)
}

function lostFailure(host: string, stands: string): Failure {
  const [epoch, , , by, since] = stands.split(' ')
  const who =
    by === undefined
      ? `${host} no longer has the lock of this run`
      : `${by} holds the run since ${since}, epoch ${epoch}, according to ${host}`
  return {
    kind: 'locked',
    message: `${who}: this process no longer changes anything`,
    changedAnything: 'no',
    retryable: false,
    hint: textOf(
      advice`${cited('lock')} shows who holds the run, and its state; continue there, or take it over with ${cited('adopt', { runbook: null })}`,
    ),
  }
}
