// The private key in signer.json, under its passphrase (node.md: Signer file). The node's own `keys import` takes the
// key on its command line, where every user of the host can read it.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { argon2id } from '@noble/hashes/argon2.js'
import { objectOr } from './json.ts'

const [keyBytes, tagBytes, nonceBytes, saltBytes] = [32, 16, 12, 16]

/** The passphrase in a file's bytes, without the white space that Go's TrimSpace removes. A BOM stays. */
export const passphraseIn = (file: string): string =>
  file.replace(/^\p{White_Space}+|\p{White_Space}+$/gu, '')

/** A file without a salt is of an old release, which only stretched the passphrase. */
function cipherKey(passphrase: string, salt: Buffer): Uint8Array {
  const bytes = Buffer.from(passphrase)
  if (salt.length > 0) return argon2id(bytes, salt, { t: 3, m: 32 * 1_024, p: 4, dkLen: keyBytes })
  return Uint8Array.from({ length: keyBytes }, (_, k) => bytes[k] ?? (bytes[k % bytes.length] ?? 0) ^ k)
}

/** Seed and public key, 64 bytes; null when the passphrase does not open the file. */
export function openKey(signerJson: string, passphrase: string, derive = cipherKey): Buffer | null {
  const file = objectOr(signerJson)
  const bytes = (name: string) => Buffer.from(String(file?.[name] ?? ''), 'base64')
  const sealed = bytes('priv_key_encrypted')
  try {
    const decipher = createDecipheriv('aes-256-gcm', derive(passphrase, bytes('salt')), bytes('nonce'), {
      authTagLength: tagBytes,
    })
    decipher.setAuthTag(sealed.subarray(-tagBytes))
    return Buffer.concat([decipher.update(sealed.subarray(0, -tagBytes)), decipher.final()])
  } catch {
    return null
  }
}

/** The text of a signer.json with this key. */
export function sealKey(key: Buffer, passphrase: string, salt: Buffer = randomBytes(saltBytes)): string {
  const nonce = randomBytes(nonceBytes)
  const cipher = createCipheriv('aes-256-gcm', cipherKey(passphrase, salt), nonce)
  return JSON.stringify({
    priv_key_encrypted: Buffer.concat([cipher.update(key), cipher.final(), cipher.getAuthTag()]).toString(
      'base64',
    ),
    nonce: nonce.toString('base64'),
    pub_key: key.subarray(-keyBytes).toString('base64'),
    ...(salt.length === 0 ? {} : { salt: salt.toString('base64') }),
  })
}
