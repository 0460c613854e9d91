import { blockHash, verifySignature } from '../../../src/evnode/block.ts'
import type { Head } from './chain-store.ts'
import type { SignedBlock } from './signed-block.ts'

/** The result of comparing a block with a follower's own state. */
export type Verdict = 'fits' | 'otherParent' | 'otherState' | 'badSignature'

/** Compares the next block with the present head (node.md: Fork on a follower). */
export function judge(block: SignedBlock, head: Head): Verdict {
  const { header, signature, signerPubKey } = block
  if (!verifySignature(header, signature, signerPubKey)) return 'badSignature'
  if (header.height !== head.height + 1 || BigInt(header.timeNs) <= BigInt(head.timeNs)) return 'otherState'
  if (header.appHash !== head.appHash) return 'otherState'
  return header.lastHeaderHash === head.hash ? 'fits' : 'otherParent'
}

/** The real node's words for a block that does not follow the head. */
export function mismatchOf({ header }: SignedBlock, head: Head): string {
  const hex = (base64: string) => Buffer.from(base64, 'base64').toString('hex')
  return header.appHash === head.appHash
    ? `invalid last header hash - got: ${hex(header.lastHeaderHash)}, want: ${hex(head.hash)}`
    : `invalid last app hash - got: ${hex(header.appHash)}, want: ${hex(head.appHash)}`
}

/** The hash of a block, base64. */
export function hashOf(block: SignedBlock): string {
  return blockHash(block.header)
}
