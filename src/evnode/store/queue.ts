import { fieldsOf, messageField } from '../wire.ts'

/** The keys of the sequencer's queue in the store begin with this, and end with a number in hex (node.md: Queue). */
export const queuePrefix = '/batches/'

/** The value of such a key: protobuf's Batch. */
export const encodeQueued = (transactions: readonly Buffer[]): Buffer =>
  Buffer.concat(transactions.map((one) => messageField(1, one)))

/** The transactions in such a value; undefined when it is not a batch. */
export function transactionsIn(value: Buffer): readonly Buffer[] | undefined {
  const fields = fieldsOf(value)
  const transactions = fields?.flatMap(({ number, bytes }) => (number === 1 && bytes ? [bytes] : []))
  return transactions?.length === fields?.length ? transactions : undefined
}
