import { reads, sh } from '../../base/command.ts'
import { Secret } from '../../base/secret.ts'
import { type DaOptions, daTarget } from '../../evnode/da.ts'
import type { Host } from '../../step-kit/step.ts'

/** curl's exit codes for a connection that ends early. */
const closedCodes = [18, 52, 55, 56]

/** Megabytes must not cross the workstation's uplink, so curl makes them on the host. */
export const postOnHost =
  ({ spec, remote }: Host, { address, authToken, timeoutMs, signal }: DaOptions): DaOptions['postPadded'] =>
  async (request, spaces) => {
    const config = [
      `url = ${JSON.stringify(address.trim().replace(/^ws(s?):/, 'http$1:'))}`,
      authToken ? `header = ${JSON.stringify(`Authorization: Bearer ${authToken.reveal()}`)}` : '',
    ]
    const trust = daTarget(address).tls ? sh('print-certificates.sh', { unit: spec.unit }) : []
    const post = sh('post-padded.sh', { request, spaces, seconds: timeoutMs / 1_000 }, ...trust)
    const options = { stdin: new Secret(`${config.join('\n')}\n`), timeoutMs: timeoutMs + 30_000 }
    const ended = await remote.run(reads('send DA a padded read', post, options), signal)
    if (ended.kind !== 'finished') return null
    const { exitCode, stdout } = ended
    if (exitCode === 0) return { kind: 'answer', status: Number(stdout.slice(-3)), body: stdout.slice(0, -4) }
    if (exitCode === 28) return { kind: 'timeout', afterMs: timeoutMs }
    return closedCodes.includes(exitCode ?? 0) ? { kind: 'empty' } : null
  }
