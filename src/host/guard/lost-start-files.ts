// The files of a member's next start, compared with the copies that its guard keeps.

import { type Command, changes, reads } from '../../base/command.ts'
import { withLibraries } from '../../base/shell-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { fileExists } from '../files/swap.ts'
import { everyLabelled } from '../labelled-lines.ts'
import { guardFiles } from './member-guard.ts'

/** A `permit` has no copy. */
export interface LostFile {
  readonly loss: 'gone' | 'zeroed' | 'cut' | 'permit'
  readonly path: string
}

const words = (task: 'find' | 'restore' | TrialNote, spec: NodeSpec): Command['argv'] => [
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

/** The files that have changed since the node's process started, unless a trial start has passed with them. */
export interface ChangedFiles {
  readonly paths: readonly string[]
  /** Why a trial start has failed with them; absent while they are untried. */
  readonly refusal?: string
}

/** Both are empty also where no guard has run since the boot. A member that cannot start then shows that by itself. */
export async function compareStartFiles(
  context: CommonContext,
  host: Host,
): Promise<{ readonly lost: LostFile[]; readonly changed: ChangedFiles }> {
  const find = reads("compare the files of its next start with the guard's copies", words('find', host.spec))
  const hasCopies = await fileExists(context, host, `${guardFiles(host.spec).volatile}/good`)
  const printed = hasCopies ? await runOk(context, host, find) : ''
  const lost = [...printed.matchAll(/^(gone|zeroed|cut|permit) (\/.*)$/gm)].map(([, loss, path = '']) => ({
    loss: loss as LostFile['loss'],
    path,
  }))
  const all = everyLabelled(printed)
  const paths = [...all('untried'), ...all('refused')].filter((one) => !lost.some(({ path }) => path === one))
  const [refusal] = all('why')
  return { lost, changed: { paths, ...(refusal === undefined ? {} : { refusal }) } }
}

export const lostStartFiles = async (context: CommonContext, host: Host): Promise<LostFile[]> =>
  (await compareStartFiles(context, host)).lost

type TrialNote = 'begins' | 'passed' | 'failed'

export const noteTrial = (spec: NodeSpec, note: TrialNote, why = ''): Command =>
  changes('note the trial start of its changed files', words(note, spec), { stdin: why })

export const restoreStartFiles = (spec: NodeSpec): Command =>
  changes("restore the files of its next start from the guard's copies", words('restore', spec))

const inWords = { gone: 'is gone', zeroed: 'has only zeros', cut: 'is cut short', permit: 'is gone' }

export const lossesInWords = (files: readonly LostFile[]): string =>
  files.map(({ loss, path }) => `${path} ${inWords[loss]}`).join('; ')
