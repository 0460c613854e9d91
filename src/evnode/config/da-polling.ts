// Before ev-node v1.5.0 a node that subscribes to DA reads some DA heights twice, and then stops finalizing blocks. The node has
// no setting for polling, but its WebSocket library rejects an address with a user name, and then it polls (node.md: Polling DA).
import { withoutAddressKeys } from '../../base/address-keys.ts'

export const pollUser = 'poll@'

export const daAddressKey = 'da.address'

/** Whether the address makes a node poll: it has a login, evha's or the operator's. */
export const isPolled = (address: string): boolean => /^https?:\/\/[^/?#]*@/.test(address)

/** With a `ws` address a node cannot start while DA is down. With this one it tries a WebSocket too, and falls back to polling. */
const overHttp = (address: string): string => address.trim().replace(/^ws(s?):\/\//, 'http$1://')

/** The address with which a node polls. An address that has a login keeps it. */
export function polledAddress(address: string): string {
  const http = overHttp(address)
  return isPolled(http) ? http : http.replace(/^https?:\/\//, `$&${pollUser}`)
}

/** The address without evha's user name. */
export const plainAddress = (address: string): string =>
  address.replace(new RegExp(`^(https?://)${pollUser}(?![^/?#]*@)`), '$1')

/** What a node logs when it polls, and what a follower logs when it subscribes. */
export const fallsBack = 'falling back to DA polling'
export const subscribed = 'starting follow loop'

/** A member's address. */
export const addressFor = (address: string, polls: boolean): string =>
  polls ? polledAddress(address) : plainAddress(overHttp(address))

/** Whether the operator's own login makes the node poll, whatever evha writes. */
export const hasOwnLogin = (address: string): boolean => isPolled(addressFor(address, false))

/**
 * Whether evha's user name would put a key into the node's log. A node that polls logs its whole address at each start,
 * and any path or query may be a key.
 */
export function pollingLogsKey(address: string): boolean {
  const plain = addressFor(address, false)
  return !hasOwnLogin(address) && withoutAddressKeys(plain) !== plain
}
