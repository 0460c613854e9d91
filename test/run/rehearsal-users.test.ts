import { expect, onTestFinished, test, vi } from 'vitest'
import { type Users, underUsers } from '../../src/operate/rehearse/users.ts'

test('a part of a rehearsal that takes an earlier transaction back fails, and is named', async () => {
  // Each look at the clock is a minute later, so nothing waits for the lost transaction.
  let nowMs = 0
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => (nowMs += 60_000))
  onTestFinished(() => clock.mockRestore())
  const state = new Set<string>()
  const [accepted, count] = [new Set<string>(), { sent: 0, refused: 0, lost: 0 }]
  const users: Users = {
    async send() {
      state.add(`key-${count.sent}`)
      return `key-${count.sent}`
    },
    has: async (key) => state.has(key),
  }
  const { signal } = new AbortController()
  const during = (part: string, work: () => unknown) =>
    underUsers(users, { accepted, count, part }, signal, async () => work())
  expect(await during('the migration', () => 'done')).toBe('done')
  await expect(during('the rollback', () => state.delete('key-1'))).rejects.toThrow(
    '1 of 2 accepted transactions were lost in the rollback',
  )
  expect(count).toEqual({ sent: 2, refused: 0, lost: 1 })
})
