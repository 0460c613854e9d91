// The files of a member's next start, compared with the copies that its guard keeps.
import { type Command, changes, reads } from '../../base/command.ts'
import { withLibraries } from '../../base/shell-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk } from '../../step/run-command.ts'
import type { CommonContext, Host } from '../../step/step.ts'
import { fileExists } from '../files/swap.ts'
import { guardFiles } from './member-guard.ts'

/** A `permit` has no copy. */
export interface LostFile {
  readonly loss: 'gone' | 'zeroed' | 'cut' | 'permit'
  readonly path: string
}

const words = (task: 'find' | 'restore', spec: NodeSpec): Command['argv'] => [
  'bash',
  '-c',
  withLibraries('. lost-start-files.sh'),
  'bash',
  task,
  spec.unit,
  spec.home,
  `${spec.paths.units}/${spec.unit}.d`,
  guardFiles(spec).volatile,
]

/** Empty also where no guard has run since the boot. A member that cannot start then shows that by itself. */
export async function lostStartFiles(context: CommonContext, host: Host): Promise<LostFile[]> {
  if (!(await fileExists(context, host, `${guardFiles(host.spec).volatile}/good`))) return []
  const find = reads("compare the files of its next start with the guard's copies", words('find', host.spec))
  return [...(await runOk(context, host, find)).matchAll(/^(gone|zeroed|cut|permit) (\/.*)$/gm)].map(
    ([, loss, path = '']) => ({ loss: loss as LostFile['loss'], path }),
  )
}

export const restoreStartFiles = (spec: NodeSpec): Command =>
  changes("restore the files of its next start from the guard's copies", words('restore', spec))

const inWords = { gone: 'is gone', zeroed: 'has only zeros', cut: 'is cut short', permit: 'is gone' }

export const lossesInWords = (files: readonly LostFile[]): string =>
  files.map(({ loss, path }) => `${path} ${inWords[loss]}`).join('; ')
