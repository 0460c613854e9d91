import { constants, copyFileSync, existsSync, realpathSync, statSync } from 'node:fs'
import { writeAtomically } from '../base/atomic-write.ts'
import { failureOf } from '../base/errors.ts'
import { WhyNot } from '../base/why-not.ts'
import { isRunCopy } from '../journal/runs.ts'
import { type LoadedRunbook, loadRunbook, runbookFromText } from '../runbook/load.ts'

/** A free name beside the runbook, for its old text. */
export function keptName(path: string, suffix: string): string {
  let kept = `${path}.${suffix}`
  for (let k = 2; existsSync(kept); k++) kept = `${path}.${suffix}-${k}`
  return kept
}

/** Edits the operator's runbook and keeps the old text. `edit` returns null for a text that it does not expect. Returns why it failed, or null. */
export function rewriteRunbook(
  path: string,
  kept: string,
  edit: (now: LoadedRunbook) => string | null,
): WhyNot | null {
  // The journal has the digest of that copy.
  if (isRunCopy(path)) return new WhyNot(`${path} is a run's copy of the runbook, and evha does not edit it`)
  try {
    const edited = edit(loadRunbook(path))
    if (edited === null) return new WhyNot(`${path} was changed meanwhile`)
    const { text } = runbookFromText(edited, path)
    const real = realpathSync(path)
    copyFileSync(real, kept, constants.COPYFILE_EXCL)
    writeAtomically(real, text, { mode: statSync(real).mode & 0o777, flag: 'wx' }, keptName(real, 'new'))
    return null
  } catch (thrown) {
    return new WhyNot(failureOf(thrown).message)
  }
}
