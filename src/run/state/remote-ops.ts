import { readFile } from 'node:fs/promises'
import { advice, cited, thenResume } from '../../base/advice.ts'
import { EvhaError } from '../../base/errors.ts'
import { quoteAll } from '../../base/quote.ts'
import { killCommand, killDetached, startDetached, statusOfDetached } from '../../remote/detached.ts'
import { hostToHost } from '../../remote/host-to-host.ts'
import { relay } from '../../remote/relay.ts'
import type { Outcome, Remote, Unknown } from '../../remote/remote.ts'
import type { RemoteOps } from '../../step-kit/remote-ops.ts'

/** The steps' `hands`, with real commands. */
export function realOps(signal: AbortSignal): RemoteOps {
  return {
    readHere,
    relay,
    hostToHost,
    startDetached: async (remote, job) => {
      const status = await startDetached(remote, job, signal)
      if (status.kind === 'unknown') throw notSeen(remote, `start ${job.says}`, status)
    },
    statusOfDetached: async (remote, dir) => {
      const status = await statusOfDetached(remote, dir, signal)
      if (status.kind === 'unknown') throw notSeen(remote, `inspect ${dir}`, status)
      return status
    },
    killDetached: async (remote, dir) => {
      const killed: Outcome = await killDetached(remote, dir, signal)
      if (killed.kind === 'unknown') throw notSeen(remote, `end the job in ${dir}`, killed)
      if (killed.exitCode === 0) return
      throw new EvhaError({
        kind: 'failed',
        message: `${remote.name}: the job in ${dir} could not be ended: ${killed.stderr.trim()}`,
        changedAnything: 'unknown',
        retryable: true,
        hint: advice`check the processes on ${remote.name}, ${thenResume}`,
      })
    },
    endOfDetached: killCommand,
    shellText: quoteAll,
  }
}

export async function readHere(path: string): Promise<Buffer> {
  try {
    return await readFile(path)
  } catch (error) {
    throw new EvhaError({
      kind: 'usage',
      message: `${path} cannot be read on this workstation: ${(error as Error).message}`,
      changedAnything: 'no',
      retryable: true,
      hint: 'restore the file at that path',
    })
  }
}

function notSeen(remote: Remote, what: string, unknown: Unknown): EvhaError {
  return new EvhaError({
    kind: unknown.why === 'timeout' ? 'timeout' : unknown.why === 'aborted' ? 'interrupted' : 'unreachable',
    message: `${remote.name}: ${what}: ${unknown.message}`,
    changedAnything: 'unknown',
    retryable: true,
    hint: advice`${cited('resume')} checks the host and continues from there`,
  })
}
