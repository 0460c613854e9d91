import type { LockReport } from '../../run/hold/lock-of.ts'
import { type Row, twoColumns } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, plain } from '../style.ts'

/** The holder of a run, its workstation, and the time. */
export function lockText(lock: LockReport, palette: Palette = plain): string {
  const rows: Row[] = []
  if (lock.run !== null) rows.push(['run', lock.run])
  if (lock.by !== null) rows.push(['holder', `${printable(lock.by)} since ${printable(lock.since ?? '')}`])
  if (lock.epoch > 0) rows.push(['epoch', String(lock.epoch)])
  if (lock.says !== null) rows.push(['state', printable(lock.says)])
  if (lock.unfinished !== null)
    rows.push([
      'in the middle of',
      `${lock.unfinished}, which cannot be undone; only the hosts know how far it got`,
    ])
  for (const { host, says } of lock.hosts) rows.push([host, printable(says)])
  if (lock.here !== null)
    rows.push([
      'here',
      `process ${lock.here.pid} of ${lock.here.user} since ${lock.here.since}, ${lock.here.alive ? 'running' : 'no longer running'}`,
    ])
  return `${[palette.strong(headline(lock)), ...twoColumns(rows, Number.POSITIVE_INFINITY, '  ', palette.dim)].join('\n')}\n`
}

function headline({ state, chain, by, silentSeconds, leaseSeconds }: LockReport): string {
  const who = printable(by ?? '')
  if (state === 'held') return `${chain} is locked by ${who}; the last heartbeat was ${silentSeconds} s ago.`
  if (state === 'silent')
    return silentSeconds === null
      ? `${chain} was locked by ${who}, who has sent no heartbeat since the hosts booted.`
      : `${chain} was locked by ${who}, who has sent no heartbeat for ${silentSeconds} s (${leaseSeconds} s is the limit).`
  if (state === 'released') return `${chain} is not locked: ${who} has released the lock.`
  return `${chain} is not locked, and never was.`
}

/** The next command to type. */
export function lockNext(
  { state, run, here, isFinished }: LockReport,
  runbook: string | null,
  resume: string | null,
): string[] {
  if (isFinished === true && state !== 'held') return []
  // The workstation that has the run need not wait for the lease, nor take it.
  if (resume !== null && here?.alive !== true && (state !== 'held' || here !== null))
    return [`no process works on it; continue with: ${resume}`]
  const of = runbook === null ? '' : ` ${runbook}`
  if (state === 'held')
    return [`if you cannot stop that process, take the lock from it: evha lock release${of}`]
  if (run === null) return []
  return [`continue the run on this workstation: evha adopt ${runbook ?? 'RUNBOOK'} ${run}`]
}
