import { createPrivateKey, generateKeyPairSync, type KeyObject, scryptSync, sign } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KmsSigner } from '../../src/evnode/config/kms.ts'
import { objectOr } from '../../src/evnode/json.ts'
import { publicKeyOfSeed } from '../../src/evnode/peer-id.ts'
import { openKey, sealKey } from '../../src/evnode/signer-key.ts'
import { goErrorText, NodeFailure } from './failure.ts'

/** The key that signs blocks. */
export interface SigningKey {
  /** Raw, 32 bytes. */
  readonly publicKey: Buffer
  sign(bytes: Buffer): Buffer
}

/** For a node that signs nothing and needs no signer.json. */
export const noKey: SigningKey = {
  publicKey: Buffer.alloc(0),
  sign: () => {
    throw new NodeFailure('a full node has no key')
  },
}

const pkcs8Ed25519 = Buffer.from('302e020100300506032b657004220420', 'hex')

/** A new Ed25519 pair, raw: seed and public key of 32 bytes each. */
function newKeyPair(): { seed: Buffer; publicKey: Buffer } {
  const seed = generateKeyPairSync('ed25519')
    .privateKey.export({ format: 'der', type: 'pkcs8' })
    .subarray(-32)
  return { seed, publicKey: publicKeyOfSeed(seed) }
}

/** The text of a new node_key.json. */
export function newNodeKeyJson(): string {
  const { seed, publicKey } = newKeyPair()
  const privateKey = Buffer.concat([seed, publicKey])
  return JSON.stringify({ priv_key: privateKey.toString('base64'), pub_key: publicKey.toString('base64') })
}

/** The text of a new signer.json, in the node's old format without a salt: Argon2id would cost each start a second here. */
export function newSignerJson(passphrase: string): { json: string; publicKey: Buffer } {
  const { seed, publicKey } = newKeyPair()
  return { json: sealKey(Buffer.concat([seed, publicKey]), passphrase, Buffer.alloc(0)), publicKey }
}

/** The passphrase in the file that the flag names. Throws NodeFailure. */
export function readPassphrase(file: string | undefined): string {
  if (file === undefined || file === '')
    throw new NodeFailure('passphrase file must be provided via --evnode.signer.passphrase_file')
  let text: string
  try {
    text = readFileSync(file, 'utf8')
  } catch (thrown) {
    throw new NodeFailure(
      `failed to read passphrase from file '${file}': open ${file}: ${goErrorText(thrown)}`,
    )
  }
  if (text.trim() === '') throw new NodeFailure(`passphrase file '${file}' is empty`)
  return text.trim()
}

/**
 * Opens `signer.json` in a directory and trusts its `pub_key` without a check (node.md: Signer file). Throws
 * NodeFailure.
 */
export function openSigner(dir: string, passphrase: string): SigningKey & { readonly seed: Buffer } {
  const path = join(dir, 'signer.json')
  const failed = (why: string) => new NodeFailure(`initialize signer via factory: ${why}`)
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (thrown) {
    throw failed(`key file not found at ${path}: stat ${path}: ${goErrorText(thrown)}`)
  }
  const publicKey = Buffer.from(String(objectOr(text)?.['pub_key'] ?? ''), 'base64')
  const ofReleasedLab = () => scryptSync(passphrase, publicKey, 32, { N: 4_096, r: 8, p: 1 })
  const opened = openKey(text, passphrase) ?? openKey(text, passphrase, ofReleasedLab)
  if (opened === null)
    throw failed('failed to decrypt private key (wrong passphrase?): cipher: message authentication failed')
  const seed = opened.subarray(0, 32)
  const key = privateKeyOf(seed)
  return { publicKey, seed, sign: (data) => sign(null, data, key) }
}

/**
 * A KMS is played by the file of its credentials, which has the key's `seed`, and `denied` for a caller who may not
 * sign. The real node asks for the public key at its start, and for a signature only when it leads (node.md: KMS).
 */
export function openKms({ provider, settings }: KmsSigner, hasNetwork: boolean): SigningKey {
  const path =
    provider === 'gcp'
      ? settings['signer.kms.gcp.credentials_file']
      : process.env['AWS_SHARED_CREDENTIALS_FILE']
  const file =
    hasNetwork && path !== undefined && existsSync(path) ? objectOr(readFileSync(path, 'utf8')) : undefined
  if (typeof file?.['seed'] !== 'string')
    throw new NodeFailure(
      `initialize signer via factory: failed to fetch public key from KMS: ${hasNetwork ? 'no credentials' : 'network is unreachable'}`,
    )
  if (provider === 'aws' && settings['signer.kms.aws.key_id']?.startsWith('alias/') === true)
    throw new NodeFailure(
      'initialize signer via factory: failed to fetch public key from KMS: KMS returned unexpected key ID: 0xc000000000',
    )
  const seed = Buffer.from(file['seed'], 'hex')
  return {
    publicKey: publicKeyOfSeed(seed),
    sign: (data) => {
      if (file['denied'] === true) throw new NodeFailure('failed to sign header: AccessDeniedException')
      return sign(null, data, privateKeyOf(seed))
    },
  }
}

export function privateKeyOf(seed: Buffer): KeyObject {
  return createPrivateKey({ key: Buffer.concat([pkcs8Ed25519, seed]), format: 'der', type: 'pkcs8' })
}
