import { hash } from 'node:crypto'
import type { ExecutionClient } from '../../../evnode/execution.ts'
import { jwtSecretIn } from '../../../evnode/rpc/engine-token.ts'
import { labelledLines } from '../../../host/labelled-lines.ts'
import { type Finding, warns } from '../../../step-kit/finding.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../../step-kit/step.ts'
import { readJwt } from './inspect-execution.ts'

/** The sha256 of the secret in ev-node's `apps/evm/jwttoken/jwt.hex`. The compose file beside it publishes the Engine API. */
const publishedSha256 = '1c31997b9cb7adcd97651222f43e51a645db7b763f4bb036ba3d06c102bd58ed'

/** `client` is that host's. */
export async function publicSecretFindings(
  context: CommonContext,
  host: Host,
  { jwtSecretFile: file }: Pick<ExecutionClient, 'jwtSecretFile'>,
): Promise<Finding[]> {
  if (file === '') return []
  const { name } = host.spec
  const secret = jwtSecretIn(labelledLines(await runOk(context, host, readJwt(file, '')))('secret'))
  if (secret === undefined || hash('sha256', secret.reveal()) !== publishedSha256) return []
  return [
    warns('client-api-exposed', name, {
      what: "the secret of its Engine API is public: it is the one in ev-node's repository",
      why: "anybody who reaches that API can set the client's head, and ev-node's compose file publishes it on all addresses",
      cure: `on ${name}: publish the Engine API on 127.0.0.1 only, write a new secret (openssl rand -hex 32) into ${file} and into the client's --authrpc.jwtsecret, then restart the client and the node. On a cluster do one host at a time`,
      evidence: `the content of ${file}`,
    }),
  ]
}
