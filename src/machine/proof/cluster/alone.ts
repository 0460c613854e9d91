// What can happen to a member whatever the others do.
import type { Facts, Guard } from './guard.ts'
import { changed, type Kind, lastInLog, leads, type Member, runs, takesBlocks } from './members.ts'

export interface Event {
  /** A sentence without its subject. */
  readonly says: string
  readonly to: Member
  readonly kind: Kind
}

export interface Alone {
  readonly events: readonly Event[]
  /** What a vote would make of the member; null when it does not stand. */
  readonly elected: Event | null
}

type Happens = (says: string, to: Member, kind?: Kind) => void

/** Nothing forces the guard to act, so it may be late or dead. */
export function aloneOf(member: Member, guard: Guard): Alone {
  const events: Event[] = []
  const happens: Happens = (says, to, kind = 'normal') => {
    const isKnown = to === member || events.some((one) => one.to === to && one.kind === kind)
    if (!isKnown) events.push({ says, to, kind })
  }
  if (member.role === 'lost') return { events, elected: null }
  ofNode(member, happens)
  ofGuard(member, guard, happens)
  faults(member, guard, happens)
  return { events, elected: elected(member, guard) }
}

function ofNode(member: Member, happens: Happens): void {
  const { role, store } = member
  if (role === 'storing')
    happens('stores its block', changed(member, { role: 'leading', store: store + 1, wrongAbove: null }))
  if (role !== 'elected') return
  // The node compares its store with the entries that it has applied so far.
  const leading = changed(member, { role: 'leading' })
  if (store >= lastInLog(member)) happens('begins to lead', leading)
  else happens('begins to lead before its last entry is applied', leading, 'fault')
  // Only leader operations end the process when the leadership goes.
  happens(
    'gives up the leadership before it began to lead, and follows again',
    changed(member, { role: 'following' }),
    store < member.log - 1 ? 'normal' : 'fault',
  )
}

function factsOf(member: Member): Facts {
  const { role, hold, store, tail, doubt } = member
  const logged = lastInLog(member)
  return {
    role: leads(member) ? 'leader' : role === 'following' ? 'follower' : 'closed',
    hold,
    abstains: false,
    runsAsLeader: leads(member) && role !== 'elected',
    stored: store,
    logged,
    committed: tail === 'proved' ? logged : logged - 1,
    highest: doubt === 'gone-back' ? logged + 1 : store,
    isCompared: doubt !== 'da-unread',
    isStateInDoubt: doubt === 'state',
    leadsFirst: false,
    isOverdue: false,
  }
}

/** A member stands if its guard would let it at any time. So the search need not keep that rule of the filter as a state. */
function elected(member: Member, guard: Guard): Event | null {
  const { role } = member
  if (role !== 'down' && role !== 'following') return null
  if (guard.decideCandidacy({ ...factsOf(member), leadsFirst: true, isOverdue: true }) !== null) return null
  if (role === 'following') {
    // `level` knows one term only.
    const hold = member.hold === 'level' ? 'none' : member.hold
    return {
      says: 'is elected as a follower',
      to: changed(member, { role: 'elected', hold }),
      kind: 'normal',
    }
  }
  const to = changed(member, { role: 'leading', hold: guard.filters('leader') ? member.hold : 'none' })
  // The model does not know when the guard chooses this, so no comeback may count on it.
  return { says: 'starts, is elected, and its first role is leader', to, kind: 'fault' }
}

function ofGuard(member: Member, guard: Guard, happens: Happens): void {
  if (member.doubt === 'da-unread' && member.role === 'following')
    happens('learns of a higher block from DA', changed(member, { doubt: 'gone-back' }))
  for (const isOverdue of [false, true]) {
    const facts = { ...factsOf(member), isOverdue }
    acts(member, { ...facts, abstains: guard.decideCandidacy(facts) !== null }, guard, happens)
    // The winner of an election stands until its guard has seen that.
    if (leads(member) && member.hold === 'all') acts(member, facts, guard, happens)
  }
}

function acts(member: Member, facts: Facts, guard: Guard, happens: Happens): void {
  switch (guard.decide(facts)) {
    case 'allow':
      happens('has its filter removed', changed(member, { hold: 'none' }))
      break
    case 'level':
      happens('has its filter set to level', changed(member, { hold: 'level' }))
      if (!facts.abstains && member.role === 'elected')
        happens(
          'wins a later term while its filter is set to level',
          changed(member, { hold: 'none' }),
          'fault',
        )
      break
    case 'forbid':
      happens('has its filter set to all', changed(member, { hold: 'all' }))
      break
    case 'wake':
      happens(
        'starts, and the guard wakes it as a follower',
        changed(member, { role: 'following', hold: guard.filters('follower') ? member.hold : 'none' }),
      )
      break
    case 'apply_log':
      if (takesBlocks(member) && member.store < guard.findGoal(facts))
        happens('takes a block from its own log', changed(member, { store: member.store + 1 }))
      break
    case 'end':
      happens('is ended by the guard', ended(member, member, guard, null))
      break
    case 'none':
  }
}

function faults(member: Member, guard: Guard, happens: Happens): void {
  const { store, wrongAbove, doubt } = member
  if (runs(member)) happens('is killed, or exits', ended(member, member, guard, null), 'fault')
  if (doubt !== 'none') return
  // The guard may have been late, so its checkpoint is at any height of the store.
  for (let synced = store; synced >= 0; synced--) {
    const cut = (says: string, left: Member) => happens(says, ended(member, left, guard, synced), 'fault')
    cut('loses power', member)
    // Store and application are two databases, and each keeps its own part of what was not synced.
    const torn = changed(member, { wrongAbove: Math.min(wrongAbove ?? synced, synced) })
    for (let kept = synced; kept <= store; kept++) {
      cut('loses power, and blocks of its store', changed(member, { store: kept }))
      // An application that is one committed block ahead executes that block again.
      if (kept > synced || store > synced + 1)
        cut(
          'loses power, and its application and store keep different blocks',
          changed(torn, { store: kept }),
        )
    }
  }
}

/**
 * Nobody reads the store of a member that is down, so what the guard does before the next start is done here.
 * `synced` is the checkpoint after a power cut, and null after an exit.
 */
function ended(before: Member, left: Member, guard: Guard, synced: number | null): Member {
  const { store, wrongAbove } = left
  const hasRebooted = synced !== null
  const tail = hasRebooted && left.tail === 'proved' ? 'none' : left.tail
  const down = changed(left, { role: 'down', hold: 'all', tail })
  const hasLed = leads(before) && before.hold === 'none'
  const executed = hasLed
    ? before.store + Number(before.role === 'proposing' || before.role === 'storing')
    : 0
  const target = guard.chooseTarget({
    stored: store,
    logged: lastInLog(left),
    synced: synced ?? 0,
    executed,
    hasRebooted,
  })
  if (target >= store || left.doubt === 'state') return down
  // Every member has the blocks up to height 0 in its log, and takes them again at once.
  const to = Math.max(0, target)
  return changed(down, { store: to, wrongAbove: (wrongAbove ?? to) < to ? wrongAbove : null })
}
