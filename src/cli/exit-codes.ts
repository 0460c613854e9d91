import type { Failure } from '../base/errors.ts'
import { type Row, twoColumns } from '../ui/columns.ts'

/** The exit codes of an evha process, with their meaning for the caller. */
export const exitCodes = {
  0: 'done',
  1: 'failed; safe to run again',
  2: 'wrong usage or configuration; nothing was done',
  3: 'a check found a problem that blocks; nothing was changed',
  4: 'the run waits for your approval, or you declined; `evha resume` continues',
  5: 'the run was undone or aborted. After migrate or rollback, the single sequencer makes blocks. After restart, drill, repair, replace or recover, the cluster has its old members. After bootstrap, no chain was started',
  6: 'a person must decide, because the state is unsafe or unknown. From check or explain: the cluster makes no block',
  7: 'another evha process holds the lock on the hosts',
  130: 'interrupted (Ctrl-C); `evha resume` continues',
  143: 'terminated (SIGTERM); `evha resume` continues',
} as const

export type ExitCode = keyof typeof exitCodes

/** The exit code of a failure that ended a command. */
export function exitCodeOf(failure: Failure): ExitCode {
  switch (failure.kind) {
    case 'usage':
      return 2
    case 'blocked':
    case 'unreachable':
    case 'refused':
    case 'hostKey':
      return failure.changedAnything === 'no' ? 3 : 1
    case 'waiting':
      return 4
    case 'contradiction':
      return 6
    case 'locked':
      return 7
    case 'interrupted':
      return 130
    default:
      return 1
  }
}

/** The table as help shows it. */
export function exitCodeTable(width = Number.POSITIVE_INFINITY): string {
  const rows = Object.entries(exitCodes).map(([code, meaning]): Row => [code.padStart(3), meaning])
  return ['Exit codes:', ...twoColumns(rows, width)].join('\n')
}
