import { existsSync } from 'node:fs'
import { reads, script } from '../../../base/command.ts'
import { runLocal } from '../../local.ts'
import { expandHome } from '../login.ts'
import type { SshTarget } from '../target.ts'

/** Certificates beside a key, where ssh looks for them, and those that its configuration names. */
export function certificatesOf({ identityFiles = [], certificateFiles = [] }: SshTarget): string[] {
  const files = [...identityFiles.map((file) => `${file}-cert.pub`), ...certificateFiles].map(expandHome)
  return [...new Set(files)].filter((file) => existsSync(file))
}

/**
 * When the last certificate with this fingerprint expires, epoch ms; null when it never does, or is no longer there.
 * It is read each time, because the operator may have renewed it.
 */
export async function certificateEndsMs(target: SshTarget, fingerprint: string): Promise<number | null> {
  const list = script(
    'agent=$1\nshift\n{ for file; do cat -- "$file"; echo; done; SSH_AUTH_SOCK=$agent ssh-add -L; } | grep -e -cert-v0 | TZ=UTC ssh-keygen -L -f -',
    target.agent ?? '',
    ...certificatesOf(target),
  )
  const listed = await runLocal(reads('read the SSH certificates', list))
  const ends = (listed.kind === 'finished' ? listed.stdout : '')
    .split('Public key: ')
    .filter((one) => one.split('\n')[0]?.endsWith(` ${fingerprint}`))
    .map((one) => Date.parse(`${/Valid: .*(?:to|before) (\S+)/.exec(one)?.[1]}Z`))
  return ends.length === 0 || ends.some(Number.isNaN) ? null : Math.max(...ends)
}
