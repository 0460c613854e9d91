import { type Member, maySign } from './members.ts'

/** A law that a member breaks, and how, without the member's name. */
export function brokenBy(member: Member, one: Member, other: Member): { law: string; says: string } | null {
  // No loss and no restore takes the last log that has every committed block.
  const committed = Math.max(member.log, one.log, other.log)
  if (member.store > committed)
    return {
      law: 'uncommittedBlock',
      says: 'has stored a block that Raft has not committed, and another leader may sign that height',
    }
  if (!maySign(member, one, other)) return null
  if (member.store < committed)
    return { law: 'staleSigner', says: 'may sign a height that Raft has committed' }
  if (member.wrongAbove !== null)
    return { law: 'staleSigner', says: 'may sign on application state that does not fit its store' }
  return null
}
