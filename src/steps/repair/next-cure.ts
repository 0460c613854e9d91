// What a repair does after a cure has not helped, whether or not it knows the node's error.
import type { Cure, Diagnosis, RepairFacts } from './facts.ts'

/** What the run has done so far. */
export type Tried = Pick<RepairFacts['seeBack'], 'tried' | 'hasNewClient'>

const inWords: Readonly<Record<Cure, string>> = {
  start: 'a start',
  raft: 'a new Raft directory',
  store: 'a new store',
  client: 'a synced execution client',
}
const order = Object.keys(inWords) as readonly Cure[]

/** The diagnosis itself while its cure is untried, then a stronger cure; null when none is left. */
export function nextCure(
  diagnosis: Diagnosis,
  { tried, hasNewClient }: Tried,
  head: number,
): Diagnosis | null {
  const { cure, client, restores, givesFiles, getsPassphrase, replays } = diagnosis
  // Every cure ends with a start.
  const isPlainStart = cure === 'start' && (client ?? restores ?? givesFiles ?? getsPassphrase) === undefined
  const strongest = order.findLast((one) => tried.includes(one))
  if (strongest === undefined || !(isPlainStart || tried.includes(cure))) return diagnosis
  const says = `${diagnosis.says}; ${inWords[strongest]} has not helped`
  // No file of the node cures its client.
  const next = client === undefined ? order[order.indexOf(strongest) + 1] : 'client'
  if (next === 'raft' || next === 'store') return { ...diagnosis, says, cure: next }
  const hasClient = replays !== undefined
  return hasClient && !hasNewClient
    ? { ...diagnosis, says, cure: 'client', client: 'fromStart', replays: head }
    : null
}

/** No person reads a watcher's gate, so it guesses only once: at the Raft directory of a node without any error. */
export function nextUnattendedCure(diagnosis: Diagnosis, { tried }: Tried): Diagnosis | null {
  const { cure, client, hasError } = diagnosis
  if (!tried.includes(cure)) return diagnosis
  const mayGuess = cure === 'start' && (client ?? hasError) === undefined && !tried.includes('raft')
  return mayGuess ? { ...diagnosis, cure: 'raft' } : null
}
