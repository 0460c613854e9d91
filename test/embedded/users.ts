import { expect } from 'vitest'
import { hostPortOf } from '../../lab/standin/rpc/http.ts'
import { Users, type UsersCount } from '../../lab/users/users.ts'
import { type Lab, pause } from './lab.ts'

/** A fast lab seals ten times a second, so each block has some. */
const perSecond = 50

/** What became of the transactions that users sent before, during and after `work`. */
export async function usersThrough(lab: Lab, work: () => Promise<unknown>): Promise<UsersCount> {
  const users = new Users(lab.txUrl ?? '', perSecond)
  try {
    await pause(500)
    await work()
    await pause(500)
  } finally {
    users.stop()
  }
  return users.count(lab.hosts.flatMap(({ rpc }) => hostPortOf(rpc) ?? []))
}

/** evha's promise, by the blocks. */
export async function unnoticed(lab: Lab, work: () => Promise<unknown>): Promise<void> {
  const count = await usersThrough(lab, work)
  expect(count).toMatchObject({ refused: 0, lost: 0, twice: 0 })
  expect(count.sent).toBeGreaterThan(perSecond)
  expect(lab.signedTwice()).toEqual([])
}
