// What can happen to a member with another one: Raft, blocks over P2P, and the losses that the others must make up for.
import type { Event } from './alone.ts'
import {
  blocksMax,
  changed,
  fresh,
  hasTail,
  isRestored,
  type Kind,
  leads,
  type Member,
  maySign,
  runs,
  takesBlocks,
} from './members.ts'

/** Takes an event, and the three members after it. */
export type Happens = (says: string, member: Member, peer: Member, third: Member, kind?: Kind) => void

const lost = changed(fresh, { role: 'lost' })
const homeRestored = changed(fresh, { doubt: 'gone-back' })
const diskRestored = changed(fresh, { doubt: 'da-unread' })

/** The events of `member` with `peer`. */
export function eventsWith(
  member: Member,
  peer: Member,
  third: Member,
  elected: Event | null,
  happens: Happens,
): void {
  const { role, store } = member
  if (role === 'down') losses(member, peer, third, happens)
  if (!runs(peer)) return
  if (leads(member)) asLeader(member, peer, third, happens)
  else if (elected !== null && !leads(peer) && !leads(third)) isElected(elected, peer, third, happens)
  if (role === 'following' && peer.store > store && takesBlocks(member))
    happens('gets a block over P2P', changed(member, { store: store + 1 }), peer, third)
}

/** `peer` is sound, and keeps every committed block. Without such a member only a person can help. */
function losses(member: Member, peer: Member, third: Member, happens: Happens): void {
  if (
    peer === lost ||
    peer.doubt !== 'none' ||
    peer.tail === 'void' ||
    peer.log < Math.max(member.log, third.log)
  )
    return
  if (third === lost || third.doubt === 'state') return
  happens('stays off for good', lost, peer, third, 'fault')
  if (member.doubt !== 'none') return
  if (third.doubt === 'none') {
    const wrong = changed(member, { doubt: 'state', wrongAbove: 0 })
    happens('has a wrong state that the guard cannot roll back', wrong, peer, third, 'fault')
  }
  // A restored member votes. It would elect a member that lags and knows of no higher block, and no guard prevents that.
  if (member.store === 0 || peer.log === 0 || (third.log < peer.log && !isRestored(third))) return
  happens('has its home restored from a backup', homeRestored, peer, third, 'fault')
  happens('has its whole disk restored from a backup', diskRestored, peer, third, 'fault')
}

/** The blocks in a log that count in a vote. A void one is of an older term than the next leader's first entry. */
const rankOf = ({ log, tail }: Member): number => (tail === 'open' ? log + 1 : log)

const outvoted = (member: Member): Member =>
  member.tail === 'open' ? changed(member, { tail: 'void' }) : member

/** The member with a leader's log. The node applies its log before it listens to it, so the store gets none of these blocks. */
function withLog(member: Member, log: number): Member {
  if (member.log === log && !hasTail(member)) return member
  return changed(member, { log, tail: 'none', doubt: isRestored(member) && log > 0 ? 'none' : member.doubt })
}

/** Votes compare Raft logs alone. The winner's first entry passes the filter, so a voter with the same blocks commits it. */
function isElected({ says, to, kind }: Event, voter: Member, third: Member, happens: Happens): void {
  const rank = rankOf(to)
  if (to.tail === 'void' || rankOf(voter) > rank) return
  if (voter.log < rank) happens(says, to, voter, third, kind)
  else happens(says, to, withLog(voter, rank), outvoted(third), kind)
}

function asLeader(leader: Member, peer: Member, third: Member, happens: Happens): void {
  const { role, store, hold } = leader
  const log = role === 'proposing' ? leader.log : rankOf(leader)
  if (role === 'proposing') commits(leader, peer, third, happens)
  if (peer.log !== log || hasTail(peer)) {
    // `all` holds old blocks too.
    if (peer.log < log && hold === 'all') return
    const committed = role === 'proposing' ? leader : withLog(leader, log)
    happens('gives its log to a follower', committed, withLog(peer, log), outvoted(third))
    return
  }
  // A quorum has the leader's log from here on.
  if (hold !== 'none' && store < log && leader.tail === 'none')
    happens('has its last block proved by the guard', changed(leader, { tail: 'proved' }), peer, third)
  if (role === 'elected' && store === log - 1 && takesBlocks(leader)) {
    const leading = changed(leader, { role: 'leading', store: log })
    happens('takes the last block from its log, and begins to lead', leading, peer, third)
  }
  if (maySign(leader, peer, third) && store < blocksMax) {
    const proposing = changed(leader, { role: 'proposing', tail: 'open', wrongAbove: store })
    happens('executes and signs a block, and appends it to its log', proposing, peer, outvoted(third))
  }
}

function commits(leader: Member, peer: Member, third: Member, happens: Happens): void {
  const log = leader.log + 1
  const storing = changed(leader, { role: 'storing', log, tail: 'none' })
  const has = withLog(peer, log)
  happens('has its block committed', storing, has, third)
  if (peer.role === 'following' && peer.store === leader.log && takesBlocks(peer))
    happens('has its block committed, and a follower stores it', storing, changed(has, { store: log }), third)
}
