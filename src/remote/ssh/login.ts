import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { AnyAuthMethod, ParsedKey } from 'ssh2'
import ssh2 from 'ssh2'
import type { Secret } from '../../base/secret.ts'
import type { LoginAttempt } from './refusals.ts'
import type { PassphraseOf, SshTarget } from './target.ts'

/** `~/x` as a path of this user. */
export function expandHome(path: string): string {
  return path.startsWith('~/') ? join(homedir(), path.slice(2)) : path
}

/** Every way to log in, and the keys that could not be used. */
export interface Login {
  readonly methods: readonly AnyAuthMethod[]
  readonly tried: readonly LoginAttempt[]
}

/** Key files in their order, then the agent. Unusable keys are named in `tried`. */
export async function loginFor(target: SshTarget): Promise<Login> {
  const files: KeyFile[] = []
  // One after the other, because nobody can answer two questions at once.
  for (const file of target.identityFiles ?? [])
    files.push(await keyFile(expandHome(file), target.passphraseOf))
  const methods: AnyAuthMethod[] = []
  const tried: LoginAttempt[] = []
  for (const { key, tried: words } of files) {
    tried.push(...words)
    if (key !== undefined) methods.push({ type: 'publickey', username: target.user, key })
  }
  const allUsable = files.length > 0 && methods.length === files.length
  if (target.agent !== undefined && !(target.identitiesOnly === true && allUsable)) {
    tried.push({ what: `the keys of ssh-agent (${target.agent})` })
    methods.push({ type: 'agent', username: target.user, agent: target.agent })
  }
  return { methods, tried }
}

interface KeyFile {
  readonly key?: ParsedKey
  readonly tried: readonly LoginAttempt[]
}

async function keyFile(file: string, passphraseOf?: PassphraseOf): Promise<KeyFile> {
  let content: Buffer
  try {
    content = await readFile(file)
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unreadable'
    return { tried: [{ what: `key ${file} (cannot be read: ${code})` }] }
  }
  const read = parsed(content, file)
  if (!read.encrypted || passphraseOf === undefined) return read
  const passphrase = await passphraseOf(
    `passphrase of ${file}`,
    (secret) => !parsed(content, file, secret).encrypted,
  )
  return passphrase === null ? read : parsed(content, file, passphrase)
}

function parsed(
  content: Buffer,
  file: string,
  passphrase?: Secret,
): KeyFile & { readonly encrypted: boolean } {
  const key = ssh2.utils.parseKey(content, passphrase?.reveal())
  if (!(key instanceof Error)) {
    // The OpenSSH format may hold several keys, and ssh2 then returns a list, whatever its types say.
    const first = Array.isArray(key) ? (key as ParsedKey[])[0] : key
    if (first?.isPrivateKey() === true)
      return { key: first, tried: [{ what: `key ${file}` }], encrypted: false }
    return { tried: [{ what: `key ${file} (holds no private key)` }], encrypted: false }
  }
  if (/encrypted|bad passphrase|integrity check failed/i.test(key.message)) {
    const what = `key ${file} (encrypted, so not usable without its passphrase or ssh-agent)`
    return { tried: [{ what, encryptedFile: file }], encrypted: true }
  }
  return { tried: [{ what: `key ${file} (not a key evha can read: ${key.message})` }], encrypted: false }
}
