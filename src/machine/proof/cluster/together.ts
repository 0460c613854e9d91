// What can happen to a member with another one: Raft, and blocks over P2P.
import type { Guard } from './guard.ts'
import { blocksMax, changed, fresh, type Kind, leads, type Member, maySign, runs } from './members.ts'

/** Takes an event, and the three members after it. */
export type Happens = (says: string, member: Member, peer: Member, third: Member, kind?: Kind) => void

const lost = changed(fresh, { role: 'lost' })

/** The events of `member` with `peer`. */
export function eventsWith(
  member: Member,
  peer: Member,
  third: Member,
  guard: Guard,
  happens: Happens,
): void {
  const { role, store } = member
  if (role === 'down' && peer !== lost && third !== lost)
    happens('stays off for good', lost, peer, third, 'fault')
  if (!runs(peer)) return
  if (role === 'waiting' || role === 'following') {
    if (leads(peer)) follows(member, peer, third, guard, happens)
    else if (!leads(third)) isElected(member, peer, third, guard, happens)
  }
  if (role === 'following' && peer.store > store)
    happens('gets a block over P2P', changed(member, { store: store + 1 }), peer, third)
  if (maySign(member, peer, third) && store < blocksMax) {
    const proposing = changed(member, { role: 'proposing', tail: 'open', wrongAbove: store })
    happens('executes and signs a block, and appends it to its log', proposing, peer, third)
  }
  if (role === 'proposing') commits(member, peer, third, happens)
}

/** The node applies its log before it listens to it, so the store gets none of these blocks. */
function follows(member: Member, leader: Member, third: Member, guard: Guard, happens: Happens): void {
  if (member.role === 'waiting') {
    const filter = guard.filters('follower') ? member.filter : 'off'
    happens('begins as a follower', changed(member, { role: 'following', filter }), leader, third)
  }
  if (member.log < leader.log || member.tail === 'void')
    happens("gets the leader's log", changed(member, { log: leader.log, tail: 'none' }), leader, third)
}

/** The blocks in a log that count in a vote. A void one is of an older term than the next leader's first entry. */
const rankOf = ({ log, tail }: Member): number => (tail === 'open' ? log + 1 : log)

/** Votes compare Raft logs alone. The winner's first entry passes the filter, and commits whatever its log has. */
function isElected(member: Member, voter: Member, third: Member, guard: Guard, happens: Happens): void {
  const log = rankOf(member)
  if (member.tail === 'void' || rankOf(voter) > log) return
  const isFirst = member.role === 'waiting'
  const filter = isFirst && !guard.filters('leader') ? 'off' : member.filter
  happens(
    isFirst ? 'is elected, and its first role is leader' : 'is elected as a follower',
    changed(member, { role: isFirst ? 'leading' : 'elected', filter, log, tail: 'none' }),
    changed(voter, { log, tail: 'none' }),
    third.tail === 'open' ? changed(third, { tail: 'void' }) : third,
  )
}

function commits(leader: Member, peer: Member, third: Member, happens: Happens): void {
  const log = leader.log + 1
  const storing = changed(leader, { role: 'storing', log, tail: 'none' })
  const has = changed(peer, { log, tail: 'none' })
  happens('has its block committed', storing, has, third)
  if (peer.role === 'following' && peer.store === leader.log)
    happens('has its block committed, and a follower stores it', storing, changed(has, { store: log }), third)
}
