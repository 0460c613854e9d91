import { stripVTControlCharacters } from 'node:util'
import { usualWidth } from '../columns.ts'
import type { TextSink } from '../style.ts'

/** A terminal whose last rows can be redrawn. */
export interface Terminal extends TextSink {
  readonly rows?: number | undefined
}

/**
 * The last rows of a terminal, redrawn in place while permanent lines scroll past above. Each change is one write and
 * clears the end of every row, so that nothing flickers.
 */
export class LiveRegion implements TextSink {
  readonly isTTY = true
  readonly #terminal: Terminal
  #lines: readonly string[] = []
  #drawnRows = 0

  constructor(terminal: Terminal) {
    this.#terminal = terminal
  }

  get columns(): number | undefined {
    return this.#terminal.columns
  }

  /** Writes permanent lines above the region. */
  write(text: string): void {
    this.#terminal.write(`${this.#erased()}${text}${this.#drawn()}`)
  }

  /** Sets the region's lines; no lines remove it. */
  show(lines: readonly string[]): void {
    this.#lines = lines
    const back = up(this.#drawnRows)
    this.#terminal.write(`${back}${this.#drawn()}${erase}`)
  }

  #erased(): string {
    const back = `${up(this.#drawnRows)}${this.#drawnRows === 0 ? '' : erase}`
    this.#drawnRows = 0
    return back
  }

  /** As many lines as fit on the screen, even if the window has become narrower. */
  #drawn(): string {
    const columns = this.#terminal.columns || usualWidth
    let room = Math.max(1, (this.#terminal.rows || 24) - 1)
    const shown = this.#lines.filter((line) => {
      room -= rowsOf(line, columns)
      return room >= 0
    })
    this.#drawnRows = shown.reduce((sum, line) => sum + rowsOf(line, columns), 0)
    return shown.map((line) => `${line}\u001b[K\n`).join('')
  }
}

const erase = '\u001b[J'
const up = (rows: number) => (rows === 0 ? '' : `\u001b[${rows}A\r`)

/** A command to copy is never wrapped, so it may take several rows. */
const rowsOf = (line: string, columns: number) =>
  Math.max(1, Math.ceil(stripVTControlCharacters(line).length / columns))
