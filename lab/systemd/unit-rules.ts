// systemd's decisions about a unit, for the lab with its real processes and for the simulation without any.
import { type Unit, unitValue } from '../../src/evnode/unit/unit.ts'

export type ActiveState = 'inactive' | 'activating' | 'active' | 'deactivating' | 'failed'

/**
 * Whether all `AssertPathExists=` (or `ConditionPathExists=`) of a unit hold. Of those with `|` one must hold, and of
 * the others all; `!` negates, and an empty one resets the list.
 */
export function pathsHold(
  unit: Unit,
  key: 'AssertPathExists' | 'ConditionPathExists',
  exists: (path: string) => boolean,
): boolean {
  let checks: string[] = []
  for (const entry of unit.entries)
    if (entry.section === 'Unit' && entry.key === key)
      checks = entry.value === '' ? [] : [...checks, entry.value]
  const holds = (check: string): boolean => {
    const negated = check.startsWith('!')
    return exists(check.slice(negated ? 1 : 0).replaceAll('%%', '%')) !== negated
  }
  const alternatives = checks.filter((check) => check.startsWith('|'))
  const needed = checks.filter((check) => !check.startsWith('|'))
  return (
    needed.every(holds) && (alternatives.length === 0 || alternatives.some((check) => holds(check.slice(1))))
  )
}

/** The end of a unit's main process. */
export interface MainExit {
  readonly code: number | null
  readonly signal: string | null
  /** The stop was requested. */
  readonly isAsked: boolean
  /** systemd killed it after the time limit. */
  readonly isLate: boolean
}

/** The state of a unit after the end of its main process, and whether systemd restarts it. */
export interface AfterExit {
  readonly active: ActiveState
  readonly sub: string
  readonly result: string
  readonly restarts: boolean
}

export function afterExit(unit: Unit, { code, signal, isAsked, isLate }: MainExit): AfterExit {
  const setting = (key: string) => unitValue(unit, 'Service', key)
  const isClean = code === 0 || (isAsked && signal === 'SIGTERM')
  if (isClean && !isAsked && setting('RemainAfterExit') === 'yes')
    return { active: 'active', sub: 'exited', result: 'success', restarts: false }
  const policy = setting('Restart')
  return {
    active: isClean ? 'inactive' : 'failed',
    sub: isClean ? 'dead' : 'failed',
    result: isClean ? 'success' : isLate ? 'timeout' : signal === null ? 'exit-code' : 'signal',
    restarts: !isAsked && (policy === 'always' || (policy === 'on-failure' && !isClean)),
  }
}

/** The output of `systemctl show` for a unit that the host does not have. */
export const absentUnit: Readonly<Record<string, string>> = {
  LoadState: 'not-found',
  ActiveState: 'inactive',
  SubState: 'dead',
  Result: 'success',
  MainPID: '0',
  NRestarts: '0',
  ExecMainCode: '0',
  ExecMainStatus: '0',
  InvocationID: '',
  FragmentPath: '',
  DropInPaths: '',
  UnitFileState: '',
  NeedDaemonReload: 'no',
}
