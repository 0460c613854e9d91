import { blocked } from '../../base/errors.ts'
import { Secret } from '../../base/secret.ts'
import type { ConfigChanges } from '../../evnode/config/config.ts'
import { type DaRoute, routeSettings } from '../../evnode/config/da-route.ts'
import type { DaClient } from '../../evnode/da.ts'
import { readSecretFile } from '../../host/files/files.ts'
import { runCommand } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../../step-kit/step.ts'

export type DaContext = CommonContext & Pick<StepContext, 'da'>

/** DA through a host. The client waits as long as the node does, and only it has the token. */
export const daBy = ({ da, signal }: DaContext, host: Host, route: DaRoute, isPatient = false): DaClient =>
  da(host, {
    address: route.daAddress,
    timeoutMs: route.daTimeoutMs,
    ...(isPatient ? { connectMs: route.daTimeoutMs } : {}),
    signal,
    ...(route.daAuthToken === undefined ? {} : { authToken: route.daAuthToken }),
  })

/** What the runbook says of a node's route, with the token from its host. Throws EvhaError 'blocked' without that file. */
export async function ownRoute(context: CommonContext, host: Host): Promise<Partial<DaRoute>> {
  const { address, tokenFile, signingAddresses } = host.spec.da ?? {}
  return {
    ...(address === undefined ? {} : { daAddress: address }),
    ...(tokenFile === undefined ? {} : { daAuthToken: await readToken(context, host, tokenFile) }),
    ...(signingAddresses === undefined ? {} : { daSigningAddresses: signingAddresses }),
  }
}

async function readToken(context: CommonContext, host: Host, path: string): Promise<Secret> {
  const { exitCode, stdout } = await runCommand(context, host, readSecretFile(path))
  const token = stdout.trim()
  // The token goes into an HTTP header.
  if (exitCode === 0 && /^[!-~]{1,8192}$/.test(token)) return new Secret(token)
  throw blocked(
    `${host.spec.name}: ${path} ${exitCode === 0 ? 'does not hold one token' : 'cannot be read'}`,
    `write the token of its DA node there, mode 0600; on Celestia \`celestia light auth write\` prints one`,
  )
}

export const ownDaSettings = async (context: CommonContext, host: Host): Promise<ConfigChanges> =>
  routeSettings(await ownRoute(context, host))
