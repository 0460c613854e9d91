import type { Command } from '../base/command.ts'
import type { DetachedJob, DetachedStatus } from '../remote/detached.ts'
import type { HostToHostOptions, HostToHostResult } from '../remote/host-to-host.ts'
import type { RelayEnd, RelayOptions, RelayResult } from '../remote/relay.ts'
import type { Remote } from '../remote/remote.ts'

/** Work that needs more than one command on one host; the runner provides it. */
export interface RemoteOps {
  /** Reads a whole file of this workstation. Throws EvhaError 'usage' when it cannot be read. */
  readHere(path: string): Promise<Buffer>
  relay(
    from: RelayEnd,
    to: readonly RelayEnd[],
    signal: AbortSignal,
    options?: RelayOptions,
  ): Promise<RelayResult>
  /** Sends a stream from host to host, not through this workstation; see sendOn. */
  hostToHost(
    from: RelayEnd,
    to: readonly RelayEnd[],
    signal: AbortSignal,
    options: HostToHostOptions,
  ): Promise<HostToHostResult>
  startDetached(remote: Remote, job: DetachedJob): Promise<void>
  statusOfDetached(remote: Remote, dir: string): Promise<DetachedStatus>
  /** Ends the whole process group and proves it gone. */
  killDetached(remote: Remote, dir: string): Promise<void>
  /** The command for that, for a script that runs without the workstation. */
  endOfDetached(dir: string): Command
  /** Quotes words for a POSIX shell, for such a script. */
  shellText(words: readonly string[]): string
}
