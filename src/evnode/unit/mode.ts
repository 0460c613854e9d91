import { keysWhere } from '../config/settings.ts'

const flagsOf = (kind: string) =>
  keysWhere(({ is }) => is === kind)
    .join('|')
    .replaceAll('.', String.raw`\.`)
const beforeValue = String.raw`["']?[= \\\n]+["']?`

/** A flag or a variable whose secret value stands in the unit itself. The address of an endpoint may have a key. */
const secret = new RegExp(
  [
    String.raw`--?(?:(?:evnode|rollkit)\.(?:${flagsOf('secret')})|evm\.jwt-secret)${beforeValue}[^$\s"'\\]`,
    String.raw`(?:${flagsOf('endpoint')})${beforeValue}\w+://(?:(?!poll@)[^/?\s]*@|[^/?\s]+[/?]+\w)`,
    String.raw`^\s*Environment=.*(?:TOKEN|SECRET|PASS|KEY)\w*=`,
  ].join('|'),
  'im',
)

/** The mode of a unit's file: only root reads one with a secret. */
export const unitMode = (text: string): number => (secret.test(text) ? 0o600 : 0o644)
