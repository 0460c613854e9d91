// What can happen to a member whatever the others do.
import type { Guard } from './guard.ts'
import { changed, type Kind, leads, type Member, runs } from './members.ts'

export interface Event {
  /** A sentence without its subject. */
  readonly says: string
  readonly to: Member
  readonly kind: Kind
}

type Happens = (says: string, to: Member, kind?: Kind) => void

/** Nothing forces the guard to act, so it may be late or dead. */
export function eventsAlone(member: Member, guard: Guard): Event[] {
  const events: Event[] = []
  const happens: Happens = (says, to, kind = 'normal') => {
    const isKnown = to === member || events.some((one) => one.to === to && one.kind === kind)
    if (!isKnown) events.push({ says, to, kind })
  }
  if (member.role === 'lost') return events
  ofNode(member, happens)
  ofGuard(member, guard, happens)
  faults(member, guard, happens)
  return events
}

function ofNode(member: Member, happens: Happens): void {
  const { role, store, log } = member
  if (role === 'down') happens('starts', changed(member, { role: 'waiting' }))
  if (role === 'storing')
    happens('stores its block', changed(member, { role: 'leading', store: store + 1, wrongAbove: null }))
  if (role !== 'elected') return
  // The node compares its store with the entries that it has applied so far, and can take only the last of them.
  const leading = changed(member, { role: 'leading' })
  if (store >= log) happens('begins to lead', leading)
  else happens('begins to lead before its last entry is applied', leading, 'fault')
  if (store === log - 1)
    happens('takes the last block from its log, and begins to lead', changed(leading, { store: log }))
  // Only leader operations end the process when the leadership goes.
  happens(
    'gives up the leadership before it began to lead, and follows again',
    changed(member, { role: 'following' }),
    store < log - 1 ? 'normal' : 'fault',
  )
}

function ofGuard(member: Member, guard: Guard, happens: Happens): void {
  const { role, store, filter } = member
  if (runs(member)) happens('has its store synced by the guard', changed(member, { synced: store }))
  const verdict = filter === 'on' && leads(member) ? guard.compares(member) : 'wait'
  if (verdict === 'pass') happens("passes the guard's comparison", changed(member, { filter: 'passed' }))
  if (verdict === 'end') happens('is ended by the guard', ended(member, guard, 'exit'))
  if (filter === 'passed') happens('has its filter removed', changed(member, { filter: 'off' }))
  // The member is cut off meanwhile, so to the others it is down.
  if (role === 'down' && store < guard.catchesUpTo(member))
    happens('gets a block from its own log in a catch-up', changed(member, { store: store + 1 }))
}

function faults(member: Member, guard: Guard, happens: Happens): void {
  const { store, synced, wrongAbove } = member
  if (runs(member)) happens('is killed, or exits', ended(member, guard, 'exit'), 'fault')
  const cut = (says: string, left: Member) => happens(says, ended(left, guard, 'power cut'), 'fault')
  cut('loses power', member)
  if (store === synced) return
  // Store and application are two databases, and each keeps its own part of what was not synced.
  const torn = changed(member, { wrongAbove: Math.min(wrongAbove ?? synced, synced) })
  for (let kept = synced; kept <= store; kept++) {
    cut('loses power, and blocks of its store', changed(member, { store: kept }))
    cut('loses power, and its application and store keep different blocks', changed(torn, { store: kept }))
  }
}

/** Nobody reads the store of a member that is down, so what the guard does before the next start is done here. */
function ended(member: Member, guard: Guard, after: 'power cut' | 'exit'): Member {
  const down = changed(member, { role: 'down', filter: 'on' })
  const to = guard.rollsBackTo(member, after)
  if (to === null) return down
  const wrongAbove = member.wrongAbove !== null && member.wrongAbove < to ? member.wrongAbove : null
  return changed(down, { store: to, synced: to, wrongAbove })
}
