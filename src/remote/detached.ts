import { advice, thenResume } from '../base/advice.ts'
import { type Command, changes, reads } from '../base/command.ts'
import { EvhaError } from '../base/errors.ts'
import { limits } from '../base/limits.ts'
import { quote } from '../base/quote.ts'
import { shellProgram, withLibraries } from '../base/shell-files.ts'
import type { Outcome, Remote, Unknown } from './remote.ts'
import { render } from './render.ts'

/** A long command that survives a lost link: it starts once, in its own directory on the host. */
export interface DetachedJob {
  /** Run directory on the host; never used for another job. */
  readonly dir: string
  readonly argv: Command['argv']
  /** Its purpose in a few words. */
  readonly says: string
  /** Runs before every start, in the same round trip; the job starts only after exit 0. */
  readonly first?: { readonly argv: Command['argv']; readonly says: string; readonly timeoutMs: number }
}

/** The state of a detached job. */
export type DetachedStatus =
  /** No job was ever started in the directory. */
  | { readonly kind: 'none' }
  | { readonly kind: 'running'; readonly group: number }
  | {
      readonly kind: 'ended'
      /** null when evha killed it. */
      readonly exitCode: number | null
      readonly stdout: string
      readonly stderr: string
      readonly truncated: boolean
    }
  /** The job is gone without an exit code: something else killed it, or the host went down. */
  | { readonly kind: 'lost' }

/** Starts a job. A second start in the same directory only reports the state of the first job. */
export function startCommand({ dir, argv, says, first }: DetachedJob): Command {
  const before = first === undefined ? '' : render(first)
  return changes(
    first === undefined
      ? `start in the background: ${says}`
      : `${first.says}, then in the background: ${says}`,
    ['sh', '-c', startScript, 'evha', before, dir, ...argv],
    { timeoutMs: limits.commandTimeoutMs + (first?.timeoutMs ?? 0) },
  )
}

/** Kills the job's process group. Exit 0 when all of it is gone and nothing can start there later. */
export function killCommand(dir: string): Command {
  return changes(`stop the job in ${dir}`, ['sh', '-c', killScript, 'evha', dir])
}

/**
 * Starts a job, or finds the one that was started in its directory before. After Unknown ask `statusOfDetached`, or
 * start again; a job never starts twice.
 */
export async function startDetached(
  remote: Remote,
  job: DetachedJob,
  signal?: AbortSignal,
): Promise<DetachedStatus | Unknown> {
  const outcome = await remote.run(startCommand(job), signal)
  if (job.first !== undefined && outcome.kind === 'finished' && outcome.exitCode !== 0)
    throw new EvhaError({
      kind: 'failed',
      message: `${remote.name}: ${job.first.says}: exit ${outcome.exitCode ?? outcome.signal}: ${outcome.stderr.trim().split('\n').at(-1) ?? ''}`,
      changedAnything: 'unknown',
      retryable: true,
      hint: advice`fix what the host reports, ${thenResume}`,
    })
  return statusIn(remote, job.dir, outcome)
}

/** The present state of the job in a directory. Throws EvhaError as `run` does. */
export async function statusOfDetached(
  remote: Remote,
  dir: string,
  signal?: AbortSignal,
): Promise<DetachedStatus | Unknown> {
  const command = reads(
    `inspect the job in ${dir}`,
    ['sh', '-c', statusScript, 'evha', dir, String(limits.outputBytesMax)],
    // Its first line comes before the job's own output.
    { outputBytesMax: limits.outputBytesMax + 4096 },
  )
  return statusIn(remote, dir, await remote.run(command, signal))
}

/**
 * Kills the job by its process group. After Finished with exit 0 it is proved gone, and never starts in this directory
 * again.
 */
export async function killDetached(remote: Remote, dir: string, signal?: AbortSignal): Promise<Outcome> {
  return remote.run(killCommand(dir), signal)
}

/** Reads the status from the scripts' first line; the rest is the job's own output. */
function statusIn(remote: Remote, dir: string, outcome: Outcome): DetachedStatus | Unknown {
  if (outcome.kind === 'unknown') return outcome
  const end = outcome.stdout.indexOf('\n')
  const [kind, ...words] = outcome.stdout.slice(0, Math.max(end, 0)).split(' ')
  switch (kind) {
    case 'none':
    case 'lost':
      return { kind }
    case 'running':
      return { kind, group: Number(words[0]) }
    case 'ended':
      return {
        kind,
        exitCode: words[0] === 'killed' ? null : Number(words[0]),
        stdout: outcome.stdout.slice(end + 1),
        stderr: outcome.stderr,
        truncated: words[1] === 'cut' || outcome.truncated,
      }
    default:
      throw new EvhaError({
        kind: 'failed',
        message: `the job in ${dir} on ${remote.name} cannot be read: ${outcome.stderr.trim() || `exit ${outcome.exitCode}`}`,
        changedAnything: 'no',
        retryable: false,
        hint: 'look into that directory on the host: job, out, err and exit show what happened',
      })
  }
}

// These scripts check each failure themselves, so they run without the `set -e` of `sh`.
export const startScript = `job=${quote(shellProgram('run-job.sh').text)}\n${shellProgram('start-job.sh').text}`
/** $1 run directory, $2 how many bytes of output to print. */
export const statusScript = withLibraries('. detached-job.sh\ntell "$1" "$2"')
export const killScript = shellProgram('kill-job.sh').text
