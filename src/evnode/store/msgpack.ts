/**
 * The value after the first field with this name; null if absent. It may be incomplete if `from` ends early.
 */
export function bytesOfField(from: Buffer, name: string): Buffer | null {
  const field = Buffer.from(name, 'latin1')
  const at = from.indexOf(Buffer.concat([Buffer.from([0xa0 | field.length]), field]))
  return at === -1 ? null : bytesAt(from, at + 1 + field.length)
}

/** The bytes at this place: msgpack's old strings, or its binary type. */
function bytesAt(from: Buffer, at: number): Buffer | null {
  const kind = from[at] ?? 0
  if (kind >= 0xa0 && kind <= 0xbf) return from.subarray(at + 1, at + 1 + (kind & 0x1f))
  const sizeBytes = { 196: 1, 197: 2, 198: 4, 217: 1, 218: 2, 219: 4 }[kind]
  if (sizeBytes === undefined || at + 1 + sizeBytes > from.length) return null
  const start = at + 1 + sizeBytes
  return from.subarray(start, start + from.readUIntBE(at + 1, sizeBytes))
}
