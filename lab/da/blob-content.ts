import { decodeHeaderBlob } from '../../src/evnode/da-blob.ts'
import { fieldsOf } from '../../src/evnode/wire.ts'

export type Item = 'header' | 'data'

const fieldIn = (message: Buffer | undefined, number: number) =>
  message && fieldsOf(message)?.find((field) => field.number === number)

/** The part of a block that a blob holds; undefined for other bytes (node.md: DA). */
export function contentOf(blob: Buffer): { readonly item: Item; readonly height: number } | undefined {
  const header = decodeHeaderBlob(blob)?.header
  if (header !== undefined) return { item: 'header', height: header.height }
  const metadata = fieldIn(fieldIn(blob, 1)?.bytes, 1)?.bytes
  const height = fieldIn(metadata, 2)?.varint
  return height === undefined ? undefined : { item: 'data', height: Number(height) }
}
