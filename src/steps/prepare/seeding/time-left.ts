import { median } from '../../../base/median.ts'

/** The speed comes from this many pieces, so it follows a disk or a link that becomes slower. */
const piecesKept = 10

/** Sums from the start of the pass. */
interface Mark {
  readonly ms: number
  readonly bytes: number
  /** The part of both in which no piece was being read. */
  readonly aloneMs: number
  readonly aloneBytes: number
}

const start: Mark = { ms: 0, bytes: 0, aloneMs: 0, aloneBytes: 0 }

/**
 * The time that a pass still needs. A piece is slow while the one before is read and synced, and fast afterwards. So the
 * mean speed is right for whole pieces only, and the rest of the current piece has its own. Times count from the start.
 */
export class TimeLeft {
  #now = start
  /** Where the last pieces began. Nothing is read beside the first piece, so it counts only until the second has arrived. */
  #pieces: readonly Mark[] = [start]
  #readMs: readonly number[] = []
  #reading = 0

  /** Notes how many bytes have been moved so far. */
  moved(ms: number, bytes: number): void {
    const before = this.#now
    const isAlone = this.#reading === 0
    this.#now = {
      ms,
      bytes,
      aloneMs: before.aloneMs + (isAlone ? ms - before.ms : 0),
      aloneBytes: before.aloneBytes + (isAlone ? bytes - before.bytes : 0),
    }
  }

  /** A piece has arrived, and its digests and its sync begin. The returned function notes their end. */
  reading(fromMs: number): (untilMs: number) => void {
    this.moved(fromMs, this.#now.bytes)
    // A large file arrives once more as a whole, after its last range.
    const isNew = this.#now.bytes > (this.#pieces.at(-1) ?? start).bytes
    if (isNew) this.#pieces = [...this.#pieces.slice(this.#isInSecond ? 1 : -piecesKept), this.#now]
    this.#reading += 1
    return (untilMs) => {
      this.moved(untilMs, this.#now.bytes)
      this.#reading -= 1
      if (isNew) this.#readMs = [...this.#readMs, untilMs - fromMs].slice(-piecesKept)
    }
  }

  get #isInSecond(): boolean {
    return this.#pieces.length === 2 && this.#pieces[0] === start
  }

  get bytesPerMs(): number {
    const [first = start] = this.#pieces
    return (this.#now.bytes - first.bytes) / (this.#now.ms - first.ms)
  }

  /** Until this many more bytes are copied, read and on the disk; null while nothing has moved. */
  msFor(bytes: number): number | null {
    if (!(this.bytesPerMs > 0)) return null
    const rest = this.#restOfPiece(bytes)
    // The last piece is read after the copy, and no speed includes that.
    return rest.ms + (bytes - rest.bytes) * this.#msPerByteUntil(rest) + median(this.#readMs)
  }

  /** The pace of whole pieces, up to the end that is expected for the current one. */
  #msPerByteUntil(rest: Pick<Mark, 'ms' | 'bytes'>): number {
    const from = this.#pieces[this.#isInSecond ? 1 : 0] ?? start
    const bytes = this.#now.bytes + rest.bytes - from.bytes
    return bytes > 0 ? (this.#now.ms + rest.ms - from.ms) / bytes : 1 / this.bytesPerMs
  }

  #restOfPiece(bytesMax: number): Pick<Mark, 'ms' | 'bytes'> {
    const [now, first, begun] = [this.#now, this.#pieces[0] ?? start, this.#pieces.at(-1) ?? start]
    const pieces = this.#pieces.length - 1
    const aloneMsPerByte = (now.aloneMs - first.aloneMs) / (now.aloneBytes - first.aloneBytes)
    if (pieces === 0 || !Number.isFinite(aloneMsPerByte)) return { ms: 0, bytes: 0 }
    const msPerByte = Math.min(aloneMsPerByte, 1 / this.bytesPerMs)
    const delayMs = (from: Mark, to: Mark) => to.ms - from.ms - (to.bytes - from.bytes) * msPerByte
    const delayLeftMs = this.#reading === 0 ? 0 : delayMs(first, begun) / pieces - delayMs(begun, now)
    const usualBytes = (begun.bytes - first.bytes) / pieces
    const bytes = Math.min(Math.max(0, begun.bytes + usualBytes - now.bytes), bytesMax)
    return { bytes, ms: bytes * msPerByte + Math.max(0, delayLeftMs) }
  }
}
