import type { RunEnd } from '../../src/run/api.ts'
import { resumeRun } from '../../src/run/drive/drive.ts'
import { silentObserver } from '../../src/run/observer.ts'
import { install, type Parts } from '../sim/days/parts.ts'
import { toFinishGate } from '../site/operator.ts'
import type { Lab } from './lab.ts'

/** Resumes a migration in this process, up to the finish gate, with these parts in place of the real ones. */
export function resumeWith(lab: Lab, parts: Parts): Promise<RunEnd> {
  const restore = install(parts)
  return resumeRun(undefined, {
    stateDir: lab.stateDir,
    confirms: new Map(toFinishGate.map((gate) => [gate, lab.chain])),
    approver: { ask: () => Promise.resolve('later') },
    observer: silentObserver,
    stopNow: new AbortController().signal,
    stopSoon: () => false,
  }).finally(restore)
}
