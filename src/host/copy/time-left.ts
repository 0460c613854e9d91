import { median } from '../../base/median.ts'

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

/** The mean of the last pieces. */
interface Piece {
  readonly bytes: number
  /** The pace of the copy while nothing is read. */
  readonly msPerByte: number
  /** What the reading of the piece before adds to it. */
  readonly delayMs: number
}

const delayMs = (from: Mark, to: Mark, msPerByte: number) =>
  to.ms - from.ms - (to.bytes - from.bytes) * msPerByte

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
    const isNew = this.#now.bytes > this.#begun.bytes
    if (isNew) this.#pieces = [...this.#pieces.slice(this.#isInSecond ? 1 : -piecesKept), this.#now]
    this.#reading += 1
    return (untilMs) => {
      this.moved(untilMs, this.#now.bytes)
      this.#reading -= 1
      if (isNew) this.#readMs = [...this.#readMs, untilMs - fromMs].slice(-piecesKept)
    }
  }

  get #begun(): Mark {
    return this.#pieces.at(-1) ?? start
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
    const usual = this.#usualPiece()
    if (usual === null) return bytes / this.bytesPerMs + median(this.#readMs)
    const rest = this.#restOfPiece(usual, bytes)
    return rest.ms + (bytes - rest.bytes) * this.#msPerByteUntil(rest) + this.#lastReadMs(usual, bytes)
  }

  /** Null before the first piece has arrived, and if a piece is being read all the time. */
  #usualPiece(): Piece | null {
    const [now, first, begun] = [this.#now, this.#pieces[0] ?? start, this.#begun]
    const pieces = this.#pieces.length - 1
    const aloneMsPerByte = (now.aloneMs - first.aloneMs) / (now.aloneBytes - first.aloneBytes)
    if (pieces === 0 || !Number.isFinite(aloneMsPerByte)) return null
    const msPerByte = Math.min(aloneMsPerByte, 1 / this.bytesPerMs)
    return {
      bytes: (begun.bytes - first.bytes) / pieces,
      msPerByte,
      delayMs: delayMs(first, begun, msPerByte) / pieces,
    }
  }

  #restOfPiece(usual: Piece, bytesMax: number): Pick<Mark, 'ms' | 'bytes'> {
    const delayLeftMs =
      this.#reading === 0 ? 0 : usual.delayMs - delayMs(this.#begun, this.#now, usual.msPerByte)
    const bytes = Math.min(Math.max(0, this.#begun.bytes + usual.bytes - this.#now.bytes), bytesMax)
    return { bytes, ms: bytes * usual.msPerByte + Math.max(0, delayLeftMs) }
  }

  /** The pace of whole pieces, up to the end that is expected for the current one. */
  #msPerByteUntil(rest: Pick<Mark, 'ms' | 'bytes'>): number {
    const from = this.#pieces[this.#isInSecond ? 1 : 0] ?? start
    const bytes = this.#now.bytes + rest.bytes - from.bytes
    return bytes > 0 ? (this.#now.ms + rest.ms - from.ms) / bytes : 1 / this.bytesPerMs
  }

  /** The last piece is read after the copy, and no speed includes that. */
  #lastReadMs(usual: Piece, bytesLeft: number): number {
    const besideCopyMs = median(this.#readMs)
    // A reading that slowed the copy was slowed by it, unless one of the two had the hosts to itself.
    const aloneMs = Math.min(besideCopyMs, Math.max(usual.delayMs, besideCopyMs - usual.delayMs))
    const pieces = (this.#now.bytes + bytesLeft - this.#begun.bytes) / usual.bytes
    if (pieces <= 1) return aloneMs * pieces
    // A short last piece is read quickly, but it waits for the whole reading before it.
    const share = pieces % 1 || 1
    const waitMs = Math.max(aloneMs - share * usual.bytes * usual.msPerByte, usual.delayMs)
    return waitMs + share * (aloneMs - usual.delayMs)
  }
}
