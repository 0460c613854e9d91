import { existsSync } from 'node:fs'
import { advice, thenResume } from '../../../base/advice.ts'
import { reads, script } from '../../../base/command.ts'
import { blocked } from '../../../base/errors.ts'
import { runLocal } from '../../local.ts'
import { expandHome } from '../login.ts'
import type { SshTarget } from '../target.ts'

/** Certificates beside a key, where ssh looks for them, and those that its configuration names. */
export function certificatesOf({ identityFiles = [], certificateFiles = [] }: SshTarget): string[] {
  const files = [...identityFiles.map((file) => `${file}-cert.pub`), ...certificateFiles].map(expandHome)
  return [...new Set(files)].filter((file) => existsSync(file))
}

/**
 * When the last certificate with this fingerprint expires, epoch ms; null when it never does. It is read each time,
 * because the operator may have renewed it. Throws EvhaError `blocked` when it cannot be read.
 */
export async function certificateEndsMs(target: SshTarget, fingerprint: string): Promise<number | null> {
  const list = script(
    'agent=$1\nshift\n{ for file; do cat -- "$file"; echo; done; SSH_AUTH_SOCK=$agent ssh-add -L; } | grep -e -cert-v0 | TZ=UTC ssh-keygen -L -f -',
    target.agent ?? '',
    ...certificatesOf(target),
  )
  const listed = await runLocal(reads('read the SSH certificates', list))
  const periods = (listed.kind === 'finished' ? listed.stdout : '')
    .split('Public key: ')
    .filter((one) => one.split('\n')[0]?.endsWith(` ${fingerprint}`))
    .map((one) => /Valid: (.*)/.exec(one)?.[1] ?? '')
  if (periods.some((period) => /^(forever|after )/.test(period))) return null
  const ends = periods.map((period) => Date.parse(`${/(?:to|before) (\S+)/.exec(period)?.[1]}Z`))
  if (ends.length > 0 && !ends.some(Number.isNaN)) return Math.max(...ends)
  const why = listed.kind === 'finished' ? listed.stderr.trim().split('\n').at(-1) : listed.message
  throw blocked(
    `evha could not measure when your SSH certificate for ${target.name} expires: ssh-keygen -L does not list it${why ? ` (${why})` : ''}`,
    advice`renew it, and put it into your agent or name its file with CertificateFile in your SSH configuration; ${thenResume}`,
  )
}
