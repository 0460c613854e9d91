import { type Advice, advice, cited, onHost, thenResume } from '../base/advice.ts'
import type { Command } from '../base/command.ts'
import { EvhaError, rethrowIfStopped } from '../base/errors.ts'
import type { Finished } from '../remote/remote.ts'
import type { CommonContext, Host } from './step.ts'

/** Runs a command and throws when its end was not seen; the caller judges the exit code. */
export async function runCommand(context: CommonContext, host: Host, command: Command): Promise<Finished> {
  const answered = context.waitsFor?.(`${host.spec.name}: ${command.says}`)
  const outcome = await host.remote.run(command, context.signal).finally(answered)
  if (outcome.kind === 'finished') return outcome
  throw new EvhaError({
    kind: outcome.why === 'timeout' ? 'timeout' : outcome.why === 'aborted' ? 'interrupted' : 'unreachable',
    // The most frequent ones name host and command already.
    message: outcome.message.includes(command.says)
      ? outcome.message
      : `${host.spec.name}: ${command.says}: ${outcome.message}`,
    changedAnything: command.mutates ? 'unknown' : 'no',
    retryable: true,
    hint: hasRun(context)
      ? advice`${cited('resume')} checks the host and continues from there`
      : `check ${host.spec.name}, then type the command again`,
  })
}

/** Outside of a run there is nothing to resume. */
const hasRun = ({ run }: Pick<CommonContext, 'run'>) => run !== ''

/** Runs a command that must exit 0; returns its output without the last newline. */
export async function runOk(context: CommonContext, host: Host, command: Command): Promise<string> {
  return exactOutput(context, host, command, await runCommand(context, host, command)).replace(/\n$/, '')
}

/** The same with the last newline, for a file whose copy must have the same digest. */
export async function runExact(context: CommonContext, host: Host, command: Command): Promise<string> {
  return exactOutput(context, host, command, await runCommand(context, host, command))
}

function exactOutput(context: CommonContext, host: Host, command: Command, finished: Finished): string {
  if (finished.exitCode === 0) return finished.stdout
  const said = whyIn(finished.stderr.trim() || finished.stdout)
  throw new EvhaError({
    kind: 'failed',
    message: `${host.spec.name}: ${command.says}: exit ${finished.exitCode ?? finished.signal}${said === '' || command.sensitive ? '' : `: ${said}`}`,
    changedAnything: command.mutates ? 'unknown' : 'no',
    retryable: true,
    hint: advice`${mend(said, host)}, ${hasRun(context) ? thenResume : 'then type the command again'}`,
  })
}

/** The line of an output with the reason: the last one, except tar's own closing lines. */
export function whyIn(output: string): string {
  const lines = output.trim().split('\n')
  return lines.findLast((line) => !/^tar: (Exiting with|Error is not recoverable)/.test(line)) ?? ''
}

/** What to do on the host about its message, when the disk is the reason. */
export function mend(said: string, { spec }: Host): Advice {
  if (/No space left on device|Disk quota exceeded/.test(said))
    return advice`make room ${onHost(spec.name, 'df -h')}`
  if (/Read-only file system/.test(said))
    return advice`make it writable ${onHost(spec.name, 'findmnt -O ro')}`
  return 'fix what the host reports'
}

/** True when the command exits 0. */
export async function succeeds(context: CommonContext, host: Host, command: Command): Promise<boolean> {
  return (await runCommand(context, host, command)).exitCode === 0
}

/**
 * Does the work on several hosts at once and returns the results by node name. It waits for all of them before it
 * throws the first failure.
 */
export async function onEach<T>(
  hosts: readonly Host[],
  work: (host: Host) => Promise<T>,
): Promise<Record<string, T>> {
  const settled = await Promise.allSettled(hosts.map(work))
  const failed = settled.find((one) => one.status === 'rejected')
  if (failed !== undefined) throw failed.reason
  return Object.fromEntries(
    settled.map((one, i) => [hosts[i]?.spec.name ?? '', (one as PromiseFulfilledResult<T>).value]),
  )
}

/** null when a host fails; an interruption by the operator is passed on. */
export async function orNull<T>({ signal }: CommonContext, work: () => Promise<T>): Promise<T | null> {
  try {
    return await work()
  } catch (thrown) {
    rethrowIfStopped(thrown, signal)
    return null
  }
}

/** The same for an inspection that has no context, or must not stop any work; it knows an interruption by its kind. */
export async function unlessUnread<T>(look: () => Promise<T>): Promise<T | null> {
  try {
    return await look()
  } catch (thrown) {
    rethrowIfStopped(thrown)
    return null
  }
}

/** A step did what it could, without success. */
export function stuck(message: string, hint = advice`check the named host, ${thenResume}`): EvhaError {
  return new EvhaError({ kind: 'failed', message, changedAnything: 'yes', retryable: true, hint })
}

/** The evidence contradicts itself, so only a human may decide how to continue. */
export function contradiction(message: string): EvhaError {
  return new EvhaError({
    kind: 'contradiction',
    message,
    changedAnything: 'unknown',
    retryable: false,
    hint: advice`do not start a node; read ${cited('report')}, compare the named hosts, then choose between ${cited('abort')} and ${cited('recover')}`,
  })
}

export interface Waits<T> {
  readonly timeoutMs: number
  readonly everyMs: number
  /** The answer in a dry run, where nothing was started that could give one. */
  readonly dryRun?: T
}

/** A limit as it holds on the hosts now. */
export const stretched = (context: Pick<CommonContext, 'slowness'>, ms: number): number =>
  ms * (context.slowness?.() ?? 1)

/** Calls `look` every `everyMs` until it answers; null when the time is up. */
export async function until<T>(
  context: CommonContext,
  waits: Waits<T>,
  look: () => Promise<T | null>,
): Promise<T | null> {
  if (context.dryRun && waits.dryRun !== undefined) return waits.dryRun
  const startedMs = context.now()
  for (;;) {
    context.signal.throwIfAborted()
    const seen = await look()
    if (seen !== null) return seen
    // In a dry run nothing changes, so a second look would see the same.
    if (context.dryRun || context.now() - startedMs >= stretched(context, waits.timeoutMs)) return null
    await context.sleep(waits.everyMs)
  }
}
