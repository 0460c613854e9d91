import { expect } from 'vitest'
import { hostPortOf } from '../../lab/standin/rpc/http.ts'
import { Users, type UsersCount } from '../../lab/users/users.ts'
import { slowDown } from './chain.ts'
import { type Lab, pause, withLab, withProxy } from './lab.ts'

/** Each block has some. */
const perSecond = 50

/**
 * A lab with its proxy and a slower chain. Each block with transactions makes every later header of the test application
 * larger. At ten blocks a second a member writes a megabyte a second after three minutes, and a busy machine falls behind for good.
 */
export const withUsersLab = (nodes: 3 | 5, work: (lab: Lab) => Promise<void>): Promise<void> =>
  withLab(nodes, (lab) => slowDown(lab).then(() => work(lab)), withProxy)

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
