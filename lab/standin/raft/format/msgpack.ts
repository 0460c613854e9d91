// The part of msgpack that the Raft library writes. Text and bytes are both its old strings. @msgpack/msgpack writes
// bin 8 and str 8 instead, and the guard reads these bytes on the wire and in the log.

/** A value to write; a map's keys go out in the order in which they are given. */
export type Packable =
  | null
  | boolean
  | number
  | string
  | Buffer
  | Packed
  | readonly Packable[]
  | { readonly [key: string]: Packable }

/** A value that was read. Strings stay bytes. */
export type Unpacked = null | boolean | number | Buffer | readonly Unpacked[] | Fields

/** A value that is in msgpack already. */
export class Packed {
  readonly bytes: Buffer

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }
}

/** A map that was read. An absent field is its type's zero, as in Go. */
export class Fields extends Map<string, Unpacked> {
  number(name: string): number {
    const value = this.get(name)
    return typeof value === 'number' ? value : 0
  }

  flag(name: string): boolean {
    return this.get(name) === true
  }

  bytes(name: string): Buffer {
    const value = this.get(name)
    return Buffer.isBuffer(value) ? value : Buffer.alloc(0)
  }

  text(name: string): string {
    return this.bytes(name).toString()
  }

  maps(name: string): Fields[] {
    const value = this.get(name)
    return Array.isArray(value) ? value.filter((one) => one instanceof Fields) : []
  }
}

/** The bytes end within a value. */
export class Incomplete extends Error {}

export function pack(value: Packable): Buffer {
  const parts: Buffer[] = []
  write(value, parts)
  return Buffer.concat(parts)
}

function write(value: Packable, parts: Buffer[]): void {
  if (value === null) parts.push(Buffer.of(0xc0))
  else if (typeof value === 'boolean') parts.push(Buffer.of(value ? 0xc3 : 0xc2))
  else if (typeof value === 'number') parts.push(whole(value))
  else if (typeof value === 'string') write(Buffer.from(value), parts)
  else if (value instanceof Packed) parts.push(value.bytes)
  else if (Buffer.isBuffer(value)) parts.push(head(value.length, 0xa0, 32, 0xda), value)
  else if (Array.isArray(value)) {
    parts.push(head(value.length, 0x90, 16, 0xdc))
    for (const one of value) write(one, parts)
  } else {
    const fields = Object.entries(value)
    parts.push(head(fields.length, 0x80, 16, 0xde))
    for (const one of fields.flat()) write(one, parts)
  }
}

function whole(value: number): Buffer {
  if (value < 0x80) return Buffer.of(value)
  if (value < 0x100) return Buffer.of(0xcc, value)
  if (value < 0x1_0000_0000) return sized(value, 0xcd)
  const bytes = Buffer.alloc(9, 0xcf)
  bytes.writeBigUInt64BE(BigInt(value), 1)
  return bytes
}

/** A small count is part of the first byte. */
const head = (count: number, small: number, below: number, wide: number) =>
  count < below ? Buffer.of(small | count) : sized(count, wide)

/** `kind` and two bytes, or the next kind and four. */
function sized(value: number, kind: number): Buffer {
  const bytes = value < 0x1_0000 ? Buffer.alloc(3, kind) : Buffer.alloc(5, kind + 1)
  bytes.writeUIntBE(value, 1, bytes.length - 1)
  return bytes
}

/** Reads one value after the other. Throws Incomplete, or Error for a kind that Raft never writes. */
export class Unpacker {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  /** How many bytes were read. */
  get at(): number {
    return this.#at
  }

  raw(count: number): Buffer {
    if (this.#at + count > this.#bytes.length) throw new Incomplete()
    this.#at += count
    return this.#bytes.subarray(this.#at - count, this.#at)
  }

  byte(): number {
    const byte = this.#bytes[this.#at]
    if (byte === undefined) throw new Incomplete()
    this.#at += 1
    return byte
  }

  fields(): Fields {
    const value = this.value()
    return value instanceof Fields ? value : new Fields()
  }

  value(): Unpacked {
    const kind = this.byte()
    if (kind < 0x80) return kind
    if (kind < 0x90) return this.#map(kind - 0x80)
    if (kind < 0xa0) return this.#list(kind - 0x90)
    if (kind < 0xc0) return this.raw(kind - 0xa0)
    if (kind === 0xc0) return null
    if (kind === 0xc2 || kind === 0xc3) return kind === 0xc3
    if (kind >= 0xc4 && kind <= 0xc6) return this.raw(this.#whole(kind - 0xc4))
    // Signed and unsigned alike: Raft has no negative number.
    if (kind >= 0xcc && kind <= 0xd3) return this.#whole((kind - 0xcc) % 4)
    if (kind >= 0xd9 && kind <= 0xdb) return this.raw(this.#whole(kind - 0xd9))
    if (kind === 0xdc || kind === 0xdd) return this.#list(this.#whole(kind - 0xdb))
    if (kind === 0xde || kind === 0xdf) return this.#map(this.#whole(kind - 0xdd))
    throw new Error(`msgpack decode error: unrecognized descriptor byte ${kind}`)
  }

  /** A number of 2 ** `power` bytes. */
  #whole(power: number): number {
    const bytes = this.raw(2 ** power)
    return power === 3 ? Number(bytes.readBigUInt64BE()) : bytes.readUIntBE(0, bytes.length)
  }

  #list(count: number): Unpacked[] {
    const list: Unpacked[] = []
    while (list.length < count) list.push(this.value())
    return list
  }

  #map(count: number): Fields {
    const fields = new Fields()
    for (let left = count; left > 0; left -= 1) fields.set(String(this.value()), this.value())
    return fields
  }
}
