import { blockHash, encodeHeader, rawPublicKey } from '../../../../src/evnode/block.ts'
import { decodeHeaderBlob } from '../../../../src/evnode/da-blob.ts'
import { proposerAddressOf } from '../../../../src/evnode/signer.ts'
import { bytesField, type Field, fieldsOf, messageField, varintField } from '../../../../src/evnode/wire.ts'
import { encodeData, type SignedBlock } from '../../chain/signed-block.ts'
import type { BlockState } from '../entry.ts'

const base64 = (text: string) => Buffer.from(text, 'base64')

/** A block for Raft in the node's protobuf: the data of an entry, and a whole snapshot (node.md: Raft log). */
export function encodeBlockState({ block, submitted }: BlockState): Buffer {
  return Buffer.concat([
    varintField(1, block.header.height),
    varintField(2, submitted.header),
    varintField(3, submitted.data),
    bytesField(4, base64(blockHash(block.header))),
    varintField(5, BigInt(block.header.timeNs)),
    bytesField(6, encodeSignedHeader(block)),
    bytesField(7, encodeData(block)),
  ])
}

function encodeSignedHeader({ header, signature, signerPubKey }: SignedBlock): Buffer {
  const address = proposerAddressOf(rawPublicKey(signerPubKey) ?? Buffer.alloc(0))
  return Buffer.concat([
    messageField(1, encodeHeader(header)),
    bytesField(2, base64(signature)),
    messageField(3, Buffer.concat([bytesField(1, base64(address)), bytesField(2, base64(signerPubKey))])),
  ])
}

/** Throws for other bytes. */
export function decodeBlockState(bytes: Buffer): BlockState {
  const state = fieldsOf(bytes) ?? []
  const signed = decodeHeaderBlob(bytesOf(state, 6))
  if (signed === undefined) throw new Error('unmarshal block state: no signed header')
  const data = fieldsOf(bytesOf(state, 7)) ?? []
  const whole = (number: number) => Number(state.find((field) => field.number === number)?.varint ?? 0n)
  return {
    block: {
      header: signed.header,
      signature: signed.signature,
      signerPubKey: signed.signerPubKey,
      transactions: data.flatMap(({ number, bytes }) =>
        number === 2 ? [bytes?.toString('base64') ?? ''] : [],
      ),
      lastDataHash: bytesOf(fieldsOf(bytesOf(data, 1)) ?? [], 4).toString('base64'),
    },
    submitted: { header: whole(2), data: whole(3) },
  }
}

const bytesOf = (fields: readonly Field[], number: number) =>
  fields.find((field) => field.number === number)?.bytes ?? Buffer.alloc(0)
