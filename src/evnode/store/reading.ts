/** Reads of a database's files as generators, so that the reads of many tables share their round trips. */

/** A range of a file in the database's directory; a negative `at` counts from the file's end. */
export interface FileRange {
  readonly file: string
  readonly at: number
  readonly length: number
}

/** The bytes of a range, fewer beyond the file's end, and the size of the file; null for a missing file. */
export type Piece = { readonly size: number; readonly bytes: Buffer } | null

/** Yields the ranges of one round trip, and gets their pieces. */
export type Reading<T> = Generator<readonly FileRange[], T, readonly Piece[]>

/** Why a database cannot be read. */
export class Unreadable extends Error {}

/** Runs several readings in step. */
export function* together<T>(readings: readonly Reading<T>[]): Reading<T[]> {
  let steps = readings.map((reading) => ({ reading, step: reading.next([]) }))
  while (steps.some(({ step }) => !step.done)) {
    const pieces = [...(yield steps.flatMap(({ step }) => (step.done ? [] : step.value)))]
    steps = steps.map(({ reading, step }) => ({
      reading,
      step: step.done ? step : reading.next(pieces.splice(0, step.value.length)),
    }))
  }
  return steps.flatMap(({ step }) => (step.done ? [step.value] : []))
}

/** Exactly this range. Throws Unreadable. */
export function* whole(range: FileRange): Reading<Buffer> {
  if (range.at < 0 || range.length < 0) throw new Unreadable(`${range.file} is damaged`)
  const [piece] = yield [range]
  if (piece?.bytes.length !== range.length) throw new Unreadable(`${range.file} is missing or too short`)
  return piece.bytes
}

const crcTable = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1
  return crc
})

/** CRC-32C, the database's checksum; zlib has another polynomial. */
export function crc32c(bytes: Buffer): number {
  let crc = -1
  for (const byte of bytes) crc = (crcTable[(crc ^ byte) & 255] ?? 0) ^ (crc >>> 8)
  return ~crc >>> 0
}
