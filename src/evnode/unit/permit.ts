import { usage } from '../../base/errors.ts'
import { execQuote } from './exec-start.ts'

/** Late in systemd's order, so that it comes after the operator's own drop-ins. */
export const permitDropInName = '90-evha-permit.conf'

export const memberDropInName = '91-evha-member.conf'

export const guardDropInName = '94-evha-guard.conf'

/** The drop-ins with which a procedure refuses every start for some time. */
export const holdDropInNames = {
  halt: '92-evha-halt.conf',
  repair: '92-evha-repair.conf',
  recover: '93-evha-recover.conf',
} as const

/** Each host has its own, so they are no part of a unit that evha copies or tries. */
export const isOwnDropIn = (path: string) =>
  [permitDropInName, memberDropInName, guardDropInName, ...Object.values(holdDropInNames)].some((name) =>
    path.endsWith(`/${name}`),
  )

export type PermitMode = 'single' | 'raft'

export interface PermitDropIn {
  /** The permit that this drop-in requires. */
  readonly mode: PermitMode
  /** Absolute; survives a reboot. */
  readonly durableDir: string
  /** Absolute, below /run; a reboot removes it. */
  readonly volatileDir: string
}

/**
 * The drop-in that lets a unit start only while a permit file exists; `|` means that either file is enough. It is an
 * Assert, because `systemctl start` exits 0 after a failed Condition. It does not affect a running process.
 */
export function permitDropIn({ mode, durableDir, volatileDir }: PermitDropIn): string {
  const lines = [durableDir, volatileDir].map((dir) => `AssertPathExists=|${assertedPath(dir)}/${mode}`)
  return [
    '# Written by evha. While neither of these files stands, this unit cannot be started:',
    '# they are the permit to sign blocks. `evha status` says who may hold it.',
    '[Unit]',
    ...lines,
    '',
  ].join('\n')
}

/** The drop-in that runs `program` before each start. With `+` the unit's sandbox cannot hide systemd or a file from it. */
export const memberDropIn = (program: string, ...args: string[]): string =>
  [
    '# Written by evha. This unit starts only with the configuration of a cluster member.',
    '[Service]',
    `ExecStartPre=+/bin/sh ${[program, ...args].map(execQuote).join(' ')}`,
  ].join('\n')

export const requiresPermit = (unit: string): boolean => withoutPermit(unit) !== unit

/** A unit's text without the permits of a finished migration, because each host has its own. */
export const withoutPermit = (unit: string): string =>
  unit
    .split('\n')
    .filter((line) => !/^AssertPathExists=\|.*\/raft$/.test(line))
    .join('\n')

/** A drop-in that refuses every start until it is removed, because `path` never exists. */
export function holdDropIn(path: string, why: string): string {
  return [
    `# Written by evha. This unit cannot be started: ${why}.`,
    '[Unit]',
    `AssertPathExists=${assertedPath(path)}`,
    '',
  ].join('\n')
}

function assertedPath(dir: string): string {
  if (!dir.startsWith('/') || /[\n\r\\]/.test(dir) || dir !== dir.trim()) {
    throw usage(
      `${JSON.stringify(dir)} cannot hold permits: it must be an absolute path without line ends or backslashes`,
      'change paths.evha or paths.run in the runbook',
    )
  }
  // systemd expands specifiers here.
  return dir.replace(/\/+$/, '').replaceAll('%', '%%')
}

/** On the unit that started the sequencer before evha gave it one of its own. */
export const replacedDropInName = '80-evha-replaced.conf'
