// Tells two builds of ev-reth apart. Its version names only reth, so releases that compute different blocks may have the same one.
import { reads, script } from '../base/command.ts'
import { orNull, runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import type { RunningClient } from './install/running-client.ts'

export interface ClientProgram {
  /** Builds for two platforms always differ, so they cannot be compared. */
  readonly platform: string
  readonly sha256: string
}

/** The program that the process runs, also in a container or after its file was replaced. `version` is its `web3_clientVersion`. */
export async function clientProgram(
  context: CommonContext,
  host: Host,
  { pid }: RunningClient,
  version: string,
): Promise<ClientProgram | null> {
  const read = reads(
    "take the digest of the client's program",
    script('sha256sum < "$1"', `/proc/${pid}/exe`),
    {
      timeoutMs: 60_000,
    },
  )
  const sha256 = /^[0-9a-f]{64}/.exec((await orNull(context, () => runOk(context, host, read))) ?? '')?.[0]
  return sha256 === undefined ? null : { platform: version.split('/')[2] ?? '', sha256 }
}

export const programInWords = ({ sha256 }: ClientProgram) => `${sha256.slice(0, 12)}…`
