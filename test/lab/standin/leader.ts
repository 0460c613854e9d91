import { type Place, rpcOf } from './place.ts'
import { until } from './until.ts'

/** The only member that says it leads; waits until there is exactly one. */
export async function leaderOf(places: readonly Place[]): Promise<Place> {
  return until('one leader', async () => {
    const roles = await Promise.all(places.map((place) => rpcOf(place).raftNode()))
    const leaders = places.filter((_, k) => {
      const role = roles[k]
      return role?.kind === 'ok' && role.value.isLeader
    })
    return leaders.length === 1 ? leaders[0] : undefined
  })
}
