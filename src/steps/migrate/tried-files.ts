import type { Restoring } from '../../host/start-files/start-files.ts'

// Which of the tried files each start of a migration gets.

export const filesOf = {
  /** The old sequencer, when the window ends without a commit. */
  sequencer: { gate: 'cutover', side: 'now' },
  member: { gate: 'cutover', side: 'next' },
  /** The members, when a rollback is given up. */
  memberAgain: { gate: 'rollback', side: 'now' },
  sequencerAgain: { gate: 'rollback', side: 'next' },
} as const satisfies Record<string, Restoring>
