// A node that subscribes to DA reads some DA heights twice, and then stops finalizing blocks. The node has no setting for
// polling, but its WebSocket library rejects an address with a user name, and then it polls (node.md: Polling DA).

export const pollUser = 'poll@'

export const daAddressKey = 'da.address'

/** Whether the address makes a node poll: it has a login, evha's or the operator's. */
export const isPolled = (address: string): boolean => /^https?:\/\/[^/?#]*@/.test(address)

/** The address with which a node polls. An address that has a login keeps it. */
export function polledAddress(address: string): string {
  const overHttp = address.trim().replace(/^ws(s?):\/\//, 'http$1://')
  return isPolled(overHttp) ? overHttp : overHttp.replace(/^https?:\/\//, `$&${pollUser}`)
}

/** The address without evha's user name. */
export const plainAddress = (address: string): string =>
  address.replace(new RegExp(`^(https?://)${pollUser}(?![^/?#]*@)`), '$1')

/** What a node logs when it polls, and what a follower logs when it subscribes. */
export const fallsBack = 'falling back to DA polling'
export const subscribed = 'starting follow loop'

export const addressFor = (address: string, polls: boolean): string =>
  polls ? polledAddress(address) : plainAddress(address)
