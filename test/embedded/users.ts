import { setTimeout as sleep } from 'node:timers/promises'
import { hostPortOf } from '../../lab/standin/rpc/http.ts'
import { Users, type UsersCount } from '../../lab/users/users.ts'
import type { Lab } from './lab.ts'

/** Each block has some. */
const perSecond = 50

/** What became of the transactions that users sent before, during and after `work`. */
export async function usersThrough(lab: Lab, work: () => Promise<unknown>): Promise<UsersCount> {
  const users = new Users(lab.txUrl ?? '', perSecond)
  try {
    await sleep(500)
    await work()
    await sleep(500)
  } finally {
    users.stop()
  }
  return users.count(lab.hosts.flatMap(({ rpc }) => hostPortOf(rpc) ?? []))
}
