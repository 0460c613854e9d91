import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writeAtomically } from '../../base/atomic-write.ts'
import type { Clock } from '../clock.ts'
import type { Described } from '../json/fields.ts'
import type { watchedSchema } from '../json/status.ts'

/** The present progress of a run beyond its journal, only for watchers in other terminals. */
export type Live = NonNullable<Described<typeof watchedSchema>['live']>

const writeEveryMs = 250
const path = (runDir: string): string => join(runDir, 'live.json')

/** Keeps a run's `live.json` up to date. It is not synced and never fails a run, because watchers can do without it. */
export class LiveFile {
  readonly #runDir: string
  #progress = ''
  #heights: Live['heights'] = {}
  #heightsAt: Live['heightsAt'] = null
  #callOff: (() => void) | null = null
  #isOver = false
  readonly #clock: Clock

  constructor(runDir: string, clock: Clock) {
    this.#runDir = runDir
    this.#clock = clock
  }

  progress(text: string): void {
    this.#progress = text
    this.#soon()
  }

  heights(heights: Live['heights']): void {
    this.#heights = heights
    this.#heightsAt = new Date(this.#clock.now()).toISOString()
    this.#soon()
  }

  /** The process stops driving the run, so there is no live progress any more. */
  end(): void {
    this.#isOver = true
    this.#callOff?.()
    this.#callOff = null
    rmSync(path(this.#runDir), { force: true })
  }

  /** A late answer must not write the file again. */
  #soon(): void {
    if (this.#isOver) return
    this.#callOff ??= this.#clock.after(writeEveryMs, () => {
      this.#callOff = null
      this.#write()
    })
  }

  #write(): void {
    const live: Live = {
      at: new Date(this.#clock.now()).toISOString(),
      progress: this.#progress,
      heights: this.#heights,
      heightsAt: this.#heightsAt,
    }
    try {
      writeAtomically(path(this.#runDir), JSON.stringify(live), { sync: false })
    } catch {
      // On a full disk the journal stops the run and reports it.
    }
  }
}

/** The last progress of the driving process; null if absent. */
export function readLive(runDir: string): Live | null {
  try {
    const {
      at,
      progress,
      heights,
      heightsAt = null,
    } = JSON.parse(readFileSync(path(runDir), 'utf8')) as Partial<Live>
    if (typeof at !== 'string' || typeof progress !== 'string' || typeof heights !== 'object') return null
    return { at, progress, heights, heightsAt }
  } catch {
    return null
  }
}
