import { keccak_256 } from '@noble/hashes/sha3.js'

export const keccak256 = (data: Uint8Array): Buffer => Buffer.from(keccak_256(data))
