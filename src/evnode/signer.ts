import { hash } from 'node:crypto'
import { bytesField, objectIn } from './json.ts'

/** The part of a signer that is known without its passphrase. */
export interface Signer {
  /** sha256 of the raw public key, 32 bytes in base64; a header has it as proposerAddress. */
  readonly proposerAddress: string
}

/**
 * The proposer address (base64) of a raw Ed25519 public key of 32 bytes: its untruncated sha256 (node.md: Proposer).
 */
export function proposerAddressOf(publicKey: Buffer): string {
  return hash('sha256', publicKey, 'base64')
}

/**
 * The public half of a signer.json (node.md: Signer file). The node trusts `pub_key` without a check, so this is the
 * key that the file claims, not proof that its private key fits. Throws EvhaError (usage).
 */
export function readSigner(signerJson: string): Signer {
  const publicKey = bytesField(objectIn(signerJson, 'signer.json'), 'pub_key', 'signer.json', 32)
  return { proposerAddress: proposerAddressOf(publicKey) }
}
