import type { EntryContent } from '../../../../lab/standin/raft/entry.ts'
import { libp2pPublicKey } from '../../../../src/evnode/block.ts'
import { proposerAddressOf } from '../../../../src/evnode/signer.ts'

const publicKey = Buffer.alloc(32, 1)
const filled = (bytes: number) => Buffer.alloc(bytes, 2).toString('base64')

/** An entry's block with one transaction of this size. Raft does not look at its signature. */
export const blockAt = (height: number, transactionBytes = 1): Extract<EntryContent, { kind: 'block' }> => ({
  kind: 'block',
  block: {
    header: {
      versionBlock: 0,
      versionApp: 0,
      height,
      timeNs: String(height),
      lastHeaderHash: filled(32),
      dataHash: filled(32),
      appHash: '',
      proposerAddress: proposerAddressOf(publicKey),
      validatorHash: '',
      chainId: 'test-chain',
    },
    signature: filled(64),
    signerPubKey: libp2pPublicKey(publicKey),
    transactions: [filled(transactionBytes)],
    lastDataHash: filled(32),
  },
  submitted: { header: height - 1, data: 0 },
})
