import { withoutAddressKeys } from '../base/address-keys.ts'

const hidden = '[redacted]'

/**
 * Patterns of secrets in any text. Journal and log never receive secrets; this is a second protection, because reports
 * are passed on.
 */
const shapes: readonly (readonly [shape: RegExp, instead: string])[] = [
  [/-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g, hidden],
  [/\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*/g, hidden],
  [/\b(Bearer|Basic) +[A-Za-z0-9._~+/=-]{8,}/gi, `$1 ${hidden}`],
  [/([a-z][a-z0-9+.-]*:\/\/[^\s:@/]*:)[^\s@/]+@/gi, `$1${hidden}@`],
  [
    /(--[\w.-]*(?:passphrase|password|token|secret|private[_-]?key|priv[_-]?key)[ =]+)(?!["']?[$[])["']?[^\s"']+/gi,
    `$1${hidden}`,
  ],
  [
    /((?:priv(?:ate)?[_-]?key|passphrase|password|passwd|secret|auth[_-]?token|token|api[_-]?key|mnemonic)["']?\s*[:=]\s*["']?)(?!["']?[$[])[^\s"',;}<>]{4,}/gi,
    `$1${hidden}`,
  ],
]

/** A DA address in a flag, a setting or a line of the node, as the journal of an earlier release may have it. */
const daAddress = /(?:da\.address|dial address|Post)[\s=:"'\\]+\S+/g

/** The text without everything that looks like a secret. */
export function withoutSecrets(text: string): string {
  return shapes.reduce(
    (left, [shape, instead]) => left.replace(shape, instead),
    text.replace(daAddress, withoutAddressKeys),
  )
}
