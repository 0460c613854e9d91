import type { Entry } from '../entry.ts'
import type { Voter } from '../membership.ts'
import { decodeBlockState, encodeBlockState } from './block-state.ts'
import { type Fields, pack, Unpacker } from './msgpack.ts'

const types = { block: 0, noop: 1, barrier: 4, configuration: 5 } as const
/** Go counts seconds from the year 1. */
const secondsTo1970 = 62_135_596_800n

/** An entry goes to the disk and to each member, and is encoded once. */
const encoded = new WeakMap<Entry, Buffer>()

/** An entry as the Raft library writes it, on the wire and in its log. */
export function encodeEntry(entry: Entry): Buffer {
  return encoded.get(entry) ?? remember(entry, goTime(Date.now()), dataOf(entry))
}

/** Throws for an entry that no node writes. */
export function decodeEntry(fields: Fields): Entry {
  const entry = entryIn(fields)
  const data = fields.bytes('Data')
  remember(entry, fields.bytes('AppendedAt'), data.length === 0 ? null : data)
  return entry
}

function remember(entry: Entry, appendedAt: Buffer, data: Buffer | null): Buffer {
  const bytes = pack({
    AppendedAt: appendedAt,
    Data: data,
    Extensions: null,
    Index: entry.index,
    Term: entry.term,
    Type: types[entry.kind],
  })
  encoded.set(entry, bytes)
  return bytes
}

function dataOf(entry: Entry): Buffer | null {
  if (entry.kind === 'block') return encodeBlockState(entry)
  return entry.kind === 'configuration' ? encodeVoters(entry.voters) : null
}

function entryIn(fields: Fields): Entry {
  const place = { index: fields.number('Index'), term: fields.number('Term') }
  switch (fields.number('Type')) {
    case types.block:
      return { ...place, kind: 'block', ...decodeBlockState(fields.bytes('Data')) }
    case types.noop:
      return { ...place, kind: 'noop' }
    case types.barrier:
      return { ...place, kind: 'barrier' }
    case types.configuration:
      return { ...place, kind: 'configuration', voters: decodeVoters(fields.bytes('Data')) }
    default:
      throw new Error(`unrecognized log type: ${fields.number('Type')}`)
  }
}

export const serversOf = (voters: readonly Voter[]) =>
  voters.map(({ id, address }) => ({ Address: address, ID: id, Suffrage: 0 }))

export const encodeVoters = (voters: readonly Voter[]) => pack({ Servers: serversOf(voters) })

export const decodeVoters = (bytes: Buffer): Voter[] =>
  new Unpacker(bytes)
    .fields()
    .maps('Servers')
    .map((server) => ({ id: server.text('ID'), address: server.text('Address') }))

/** Go's binary form of a time: version, seconds, nanoseconds, and the zone's offset. */
function goTime(ms: number): Buffer {
  const bytes = Buffer.alloc(15)
  bytes.writeUInt8(1)
  bytes.writeBigUInt64BE(BigInt(Math.floor(ms / 1000)) + secondsTo1970, 1)
  bytes.writeUInt32BE((ms % 1000) * 1_000_000, 9)
  return bytes
}
