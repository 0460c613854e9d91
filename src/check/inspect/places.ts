import { findClientPlace, pathOnHost } from '../../evm/client-service.ts'
import { clientOn } from '../../evm/execution.ts'
import { runningClient } from '../../evm/install/running-client.ts'
import { placesOf, readPlaces, type TriedPlace, tryPlaces } from '../../host/places/places.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import type { MemberSettings } from '../snapshot.ts'

type Execution = MemberSettings['execution']

/** Tries each place that a member's node, client and guard write to. `like` is a member whose client may still run. */
export async function inspectPlaces(
  context: CommonContext,
  host: Host,
  like: Host,
  execution: Execution,
): Promise<TriedPlace[]> {
  const places = placesOf(host.spec, await clientDirOn(context, host, like, execution))
  return readPlaces(places, await runOk(context, host, tryPlaces(host.spec.unit, places)))
}

/** '' when the host has no such directory that evha can find. */
async function clientDirOn(context: CommonContext, host: Host, like: Host, client: Execution) {
  if (client === undefined) return ''
  const named = host.spec.execution?.dataDir
  if (named !== undefined) return named
  const running = await runningClient(context, host, clientOn(host, client))
  if (running !== null) return pathOnHost(running, running.dataDir)
  // A full disk ends a client.
  return (await findClientPlace(context, host, like, client))?.dataDir ?? ''
}
