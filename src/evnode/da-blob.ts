import { hash } from 'node:crypto'
import { decodeHeader, encodeHeader, type Header, libp2pPublicKey, rawPublicKey, signedBy } from './block.ts'
import { dataHashOf } from './block-data.ts'
import { proposerAddressOf } from './signer.ts'
import { bytesField, fieldsOf, messageField } from './wire.ts'

/** A header on DA (node.md: DA). */
export interface HeaderBlob {
  readonly header: Header
  /** sha256 of the header bytes on DA, base64. */
  readonly hash: string
  readonly signature: string
  readonly signerAddress: string
  /** libp2p's encoding, base64. */
  readonly signerPubKey: string
  /** The proposer signed this header. Anybody can write to DA, so only these headers count. */
  readonly validSignature: boolean
}

/** The header in a DA blob; undefined for anything else, such as blocks' data or other users' bytes. */
export function decodeHeaderBlob(blob: Buffer): HeaderBlob | undefined {
  const fields = fieldsOf(blob)
  const bytes = (number: number) => fields?.find((field) => field.number === number)?.bytes
  const headerBytes = bytes(1)
  const signer = fieldsOf(bytes(3) ?? Buffer.alloc(0))
  const header = headerBytes && decodeHeader(headerBytes)
  if (header === undefined || headerBytes === undefined || signer === undefined) return undefined
  const signature = bytes(2)?.toString('base64') ?? ''
  const signerAddress = signer.find((field) => field.number === 1)?.bytes?.toString('base64') ?? ''
  const signerPubKey = signer.find((field) => field.number === 2)?.bytes?.toString('base64') ?? ''
  const raw = rawPublicKey(signerPubKey)
  const proposer = raw === undefined ? '' : proposerAddressOf(raw)
  return {
    header,
    hash: hash('sha256', headerBytes, 'base64'),
    signature,
    signerAddress,
    signerPubKey,
    // On demand: the signatures of one batch keep a process busy for longer than a leader's lease.
    get validSignature() {
      return (
        proposer === header.proposerAddress &&
        proposer === signerAddress &&
        signedBy(signerPubKey, headerBytes, signature)
      )
    },
  }
}

/** A block's data on DA. */
export interface DataBlob {
  readonly chainId: string
  readonly height: number
  /** As in the block's header. */
  readonly dataHash: string
  /** libp2p's encoding, base64. */
  readonly signerPubKey: string
  /** That key has signed it. */
  readonly validSignature: boolean
}

/** The data in a DA blob: metadata and transactions, a signature over these, and the signer. undefined for anything else. */
export function decodeDataBlob(blob: Buffer): DataBlob | undefined {
  const fieldIn = (message: Buffer | undefined, number: number) =>
    message && fieldsOf(message)?.find((field) => field.number === number)
  const data = fieldIn(blob, 1)?.bytes
  const metadata = fieldIn(data, 1)?.bytes
  const height = fieldIn(metadata, 2)?.varint
  if (data === undefined || height === undefined) return undefined
  const signerPubKey = fieldIn(fieldIn(blob, 3)?.bytes, 2)?.bytes?.toString('base64') ?? ''
  return {
    chainId: fieldIn(metadata, 1)?.bytes?.toString() ?? '',
    height: Number(height),
    dataHash: dataHashOf(fieldsOf(data)?.flatMap(({ number, bytes }) => (number === 2 && bytes) || []) ?? []),
    signerPubKey,
    validSignature: signedBy(signerPubKey, data, fieldIn(blob, 2)?.bytes?.toString('base64') ?? ''),
  }
}

/**
 * The blob of a header, byte for byte as the node writes it: header, signature over it, signer, and a second signature
 * over these three fields (seen in every recorded blob). `sign` is Ed25519 with the key `publicKey`.
 */
export function encodeHeaderBlob(header: Header, publicKey: Buffer, sign: (bytes: Buffer) => Buffer): Buffer {
  const headerBytes = encodeHeader(header)
  const signer = [
    bytesField(1, Buffer.from(proposerAddressOf(publicKey), 'base64')),
    bytesField(2, Buffer.from(libp2pPublicKey(publicKey), 'base64')),
  ]
  const signed = Buffer.concat([
    messageField(1, headerBytes),
    bytesField(2, sign(headerBytes)),
    messageField(3, Buffer.concat(signer)),
  ])
  return Buffer.concat([signed, bytesField(4, sign(signed))])
}
