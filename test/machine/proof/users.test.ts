import { expect, test } from 'vitest'
import { migrate } from '../../../src/machine/proof/migrate.ts'
import { proveMachine, searchUsers } from '../../../src/machine/proof/prove.ts'
import { replace } from '../../../src/machine/proof/replace.ts'
import { restart } from '../../../src/machine/proof/restart/rolling.ts'
import type { Subject } from '../../../src/machine/proof/subject.ts'
import { withUsers } from '../../../src/machine/users.ts'

function intakeOf<W>({ intake }: Subject<W>) {
  if (intake === undefined) throw new Error('the procedure says nothing of users')
  return intake
}

function withoutHoldIn<W>(subject: Subject<W>, step: string) {
  const intake = intakeOf(subject)
  const heldIn = intake.heldIn.filter((name) => name !== step)
  return proveMachine({ ...subject, intake: { ...intake, heldIn } }, [3])
}

test.each([
  ['stopSource', () => withoutHoldIn(migrate, 'stopSource')],
  ['stopAll', () => withoutHoldIn(migrate, 'stopAll')],
  ['restartNode', () => withoutHoldIn(restart, 'restartNode')],
  ['stopMembers', () => withoutHoldIn(replace, 'stopMembers')],
])('without the hold in %s the search finds a stop that loses transactions', (_step, proved) => {
  expect(proved()).toMatchObject({ ok: false, findings: [{ law: 'unsealedStop' }] })
})

test('a hold that only evha could end is found, with the way to it', () => {
  const subject = withUsers(restart, intakeOf(restart))
  expect(searchUsers(subject, 3).findings).toEqual([])
  const actors = subject.actors.filter(({ name }) => name !== 'a proxy')
  const [finding] = searchUsers({ ...subject, actors }, 3).findings
  expect(finding?.law).toBe('heldForGood')
  expect(finding?.path.at(-1)).toContain('the proxies hold new requests')
})
