import { type WatchedStatus, watchedOf } from '../../run/report/watched.ts'
import { widthOf } from '../../ui/columns.ts'
import { paletteOf, wantsColour } from '../../ui/style.ts'
import { LiveRegion } from '../../ui/terminal/live-region.ts'
import { watchLine, watchLines } from '../../ui/text/watch.ts'
import { jsonOf } from '../json/schema.ts'
import { writeData } from '../output.ts'
import type { SharedOptions } from '../shared-options.ts'

/** Each look reads the journal again; this is often enough to show the window's seconds. */
const everyMs = 500

/**
 * Shows a run until no process drives it, or until Ctrl-C: redrawn on a terminal, otherwise one line for each change,
 * and one object with --json. On a terminal it also waits for a run that no process drives yet.
 */
export async function watchStatus(shared: SharedOptions, run: string | undefined): Promise<WatchedStatus> {
  const stopped = new AbortController()
  const onInt = () => stopped.abort()
  process.on('SIGINT', onInt)
  const screen = new Screen(shared)
  try {
    // Stays with this run, even if a newer one begins.
    let seen = watchedOf(shared.stateDir, run)
    let driven = false
    for (;;) {
      screen.show(seen)
      driven ||= seen.running
      const over = !seen.running && (driven || !seen.open || !screen.redraws)
      if (over || stopped.signal.aborted) return seen
      await pause(stopped.signal)
      seen = watchedOf(shared.stateDir, seen.run)
    }
  } finally {
    screen.leave()
    process.off('SIGINT', onInt)
  }
}

function pause(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer)
      signal.removeEventListener('abort', end)
      resolve()
    }
    const timer = setTimeout(end, everyMs)
    signal.addEventListener('abort', end, { once: true })
  })
}

class Screen {
  readonly redraws: boolean
  readonly #json: boolean
  readonly #palette
  readonly #region = new LiveRegion(process.stdout)
  #last = ''

  constructor({ json, color }: SharedOptions) {
    this.#json = json
    this.redraws = process.stdout.isTTY === true && process.env['TERM'] !== 'dumb' && !json
    this.#palette = paletteOf(wantsColour(process.stdout, process.env, color))
  }

  show(seen: WatchedStatus): void {
    if (this.redraws) this.#draw(seen)
    else this.#tell(seen)
  }

  #tell(seen: WatchedStatus): void {
    const line = this.#json ? JSON.stringify(jsonOf('watched', seen)) : watchLine(seen)
    if (line === this.#last) return
    this.#last = line
    writeData(this.#json ? `${line}\n` : `${new Date().toISOString().slice(11, 19)} ${line}\n`)
  }

  /** Removes the drawn lines, because the final status repeats them. */
  leave(): void {
    if (this.redraws) this.#region.show([])
  }

  #draw(seen: WatchedStatus): void {
    this.#region.show(watchLines(seen, Date.now(), widthOf(process.stdout) - 1, this.#palette))
  }
}
