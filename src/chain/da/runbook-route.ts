// How a member's way to DA differs from the runbook's.
import { rethrowIfStopped } from '../../base/errors.ts'
import { type ConfigChanges, mergeConfig } from '../../evnode/config/config.ts'
import {
  addressFor,
  daAddressKey,
  isPolled,
  polledAddress,
  pollingLogsKey,
} from '../../evnode/config/da-polling.ts'
import { daTokenKey, keepingSignerToken, routeSettings } from '../../evnode/config/da-route.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { type NodeFiles, readNodeFiles } from '../../host/systemd/started-node.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { ownRoute } from './route.ts'

/**
 * The runbook's settings that the member lacks, a new token too. Without `polls` the member follows DA as it does now.
 * Throws EvhaError 'blocked' when the token's file cannot be read.
 */
export async function changedDa(
  context: CommonContext,
  host: Host,
  { polls, files }: { readonly polls?: boolean | undefined; readonly files?: NodeFiles } = {},
): Promise<ConfigChanges> {
  const [{ daAddress: own, ...route }, now] = await Promise.all([
    ownRoute(context, host),
    files ?? readNodeFiles(context, host),
  ])
  const present = effectiveConfig(now).daAddress
  const wanted = own ?? present
  const wouldLogKey = pollingLogsKey(wanted) && polledAddress(wanted) !== present
  const address = addressFor(wanted, (polls ?? isPolled(present)) && !wouldLogKey)
  const others = Object.entries(routeSettings(route)).filter(
    ([key, value]) => mergeConfig(now.configText, { [key]: value }).diff.length > 0,
  )
  // `ws` in place of `http` is not worth a restart.
  const isSame = address === addressFor(present, isPolled(present))
  const changes = { ...Object.fromEntries(others), ...(isSame ? {} : { [daAddressKey]: address }) }
  // A new token of the same DA node replaces the old one everywhere, because the old one will be revoked.
  return addressFor(wanted, false) === addressFor(present, false) ? changes : keepingSignerToken(now, changes)
}

/** The keys of those settings. Throws EvhaError when they cannot be compared, which must not pass for "none". */
export async function changedDaKeys(context: CommonContext, host: Host, files: NodeFiles): Promise<string[]> {
  try {
    return Object.keys(await changedDa(context, host, { files }))
  } catch (thrown) {
    rethrowIfStopped(thrown, context.signal)
    if (thrown.kind !== 'blocked') throw thrown
    // The advised restart says what is wrong with the token's file.
    return [daTokenKey]
  }
}
