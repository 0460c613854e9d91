/** Numbers are 32 bits; text and bytes follow their length (RFC 4251, 5). */
export type Field = number | boolean | string | Buffer

export function encoded(...fields: readonly Field[]): Buffer {
  return Buffer.concat(
    fields.map((field) => {
      if (typeof field === 'boolean') return Buffer.from([Number(field)])
      const number = Buffer.alloc(4)
      if (typeof field === 'number') {
        number.writeUInt32BE(field)
        return number
      }
      const bytes = typeof field === 'string' ? Buffer.from(field) : field
      number.writeUInt32BE(bytes.length)
      return Buffer.concat([number, bytes])
    }),
  )
}

/** Reads the fields of one message in their order. Throws RangeError beyond its end. */
export class Fields {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  byte(): number {
    return this.#bytes.readUInt8(this.#at++)
  }

  number(): number {
    this.#at += 4
    return this.#bytes.readUInt32BE(this.#at - 4)
  }

  bytes(): Buffer {
    const length = this.number()
    this.#at += length
    return this.#bytes.subarray(this.#at - length, this.#at)
  }

  text(): string {
    return this.bytes().toString()
  }
}
