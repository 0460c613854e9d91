import { reads, sh } from '../../base/command.ts'
import { Secret } from '../../base/secret.ts'
import type { DaRoute } from '../../evnode/config/da-route.ts'
import { type DaOptions, daTarget } from '../../evnode/da.ts'
import { requestText } from '../../evnode/rpc/json-rpc.ts'
import { asServiceUser } from '../../host/service-user.ts'
import { runCommand } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** curl's exit codes for a connection that ends early. */
const closedCodes = [18, 52, 55, 56]
/** curl's exit code for a certificate that it does not know. */
const untrusted = 60

/** The address and the token are secret, so curl reads them from its input. */
function curlConfig(address: string, authToken: Secret | undefined): Secret {
  const config = [
    `url = ${JSON.stringify(address.trim().replace(/^ws(s?):/, 'http$1:'))}`,
    authToken ? `header = ${JSON.stringify(`Authorization: Bearer ${authToken.reveal()}`)}` : '',
  ]
  return new Secret(`${config.join('\n')}\n`)
}

/**
 * The pause before a stop refuses the connections of the node's user, and so evha's own if it logs in as that user. Another
 * user still reaches DA. That one lacks the unit's certificates, so a TLS handshake counts as an answer too.
 */
export async function answersPastPause(context: CommonContext, host: Host, route: DaRoute): Promise<boolean> {
  const curl = ['-q', '-s', '-g', '-K', '-', '--noproxy', '*', '-m', `${route.daTimeoutMs / 1_000}`]
  const post = ['-H', 'Content-Type: application/json', '-d', requestText('header.LocalHead', [])]
  const question = reads('ask DA for its head', asServiceUser('nobody', ['curl', ...curl, ...post]), {
    stdin: curlConfig(route.daAddress, route.daAuthToken),
  })
  const { exitCode, stdout } = await runCommand(context, host, question)
  return exitCode === untrusted || /"result":\s*\{/.test(stdout)
}

/** Megabytes must not cross the workstation's uplink, so curl makes them on the host. */
export const postOnHost =
  ({ spec, remote }: Host, { address, authToken, timeoutMs, signal }: DaOptions): DaOptions['postPadded'] =>
  async (request, spaces) => {
    const trust = daTarget(address).tls ? sh('print-certificates.sh', { unit: spec.unit }) : []
    const post = sh('post-padded.sh', { request, spaces, seconds: timeoutMs / 1_000 }, ...trust)
    const options = { stdin: curlConfig(address, authToken), timeoutMs: timeoutMs + 30_000 }
    const ended = await remote.run(reads('send DA a padded read', post, options), signal)
    if (ended.kind !== 'finished') return null
    const { exitCode, stdout } = ended
    if (exitCode === 0) return { kind: 'answer', status: Number(stdout.slice(-3)), body: stdout.slice(0, -4) }
    if (exitCode === 28) return { kind: 'timeout', afterMs: timeoutMs }
    return closedCodes.includes(exitCode ?? 0) ? { kind: 'empty' } : null
  }
