import { Secret } from '../../base/secret.ts'
import type { ConfigChanges, NodeConfig } from './config.ts'
import { effectiveConfig, type StartedNode, settingValues } from './effective.ts'
import { givenText } from './text.ts'

export const daTokenKey = 'da.auth_token'

/** How one node reaches DA. Members may differ in it. */
export type DaRoute = Pick<NodeConfig, 'daAddress' | 'daAuthToken' | 'daSigningAddresses' | 'daTimeoutMs'>

/** A route as settings of evnode.yaml. */
export const routeSettings = (route: Partial<DaRoute>): ConfigChanges => ({
  ...(route.daAddress === undefined ? {} : { 'da.address': route.daAddress }),
  ...('daAuthToken' in route ? { [daTokenKey]: route.daAuthToken ?? '' } : {}),
  ...(route.daSigningAddresses === undefined
    ? {}
    : { 'da.signing_addresses': route.daSigningAddresses.join(',') }),
})

const signerTokenKey = 'da.tx_signer.grpc_auth_token'
/** An empty value would mean the DA token again. */
const noSignerToken = 'evha-no-token'

/**
 * Those changes to a node's settings, so that the endpoint of its `da.tx_signer` gets the token that it gets now.
 * Without a token of its own it gets that of the DA node (node.md: DA signer), and would refuse another DA node's.
 */
export function keepingSignerToken(node: StartedNode, changes: ConfigChanges): ConfigChanges {
  const next = changes[daTokenKey]
  if (next === undefined) return changes
  const { txSigner, daAuthToken } = effectiveConfig(node)
  if (txSigner === undefined || settingValues(node).get(signerTokenKey)) return changes
  if (givenText(daTokenKey, next) === givenText(daTokenKey, daAuthToken ?? '')) return changes
  return { ...changes, [signerTokenKey]: daAuthToken ?? new Secret(noSignerToken) }
}

/** The keys of evnode.yaml that the runbook sets for this node. */
export const ownDaKeys = ({
  da = {},
}: {
  readonly da?: Partial<Record<'address' | 'tokenFile' | 'signingAddresses', unknown>>
}): string[] => [
  ...(da.address === undefined ? [] : ['da.address']),
  ...(da.tokenFile === undefined ? [] : [daTokenKey]),
  ...(da.signingAddresses === undefined ? [] : ['da.signing_addresses']),
]
