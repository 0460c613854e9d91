import type { ConfigChanges, NodeConfig } from './config.ts'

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
