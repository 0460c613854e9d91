import { keysWhere, mayBeSecret } from '../config/settings.ts'

const endpoints = keysWhere(({ is }) => is === 'endpoint')
  .join('|')
  .replaceAll('.', String.raw`\.`)
const beforeValue = String.raw`["']?[= \\\n]+["']?`

/** A flag or a variable whose secret value stands in the unit itself. The address of an endpoint may have a key. */
const secret = new RegExp(
  [
    String.raw`--?evm\.jwt-secret${beforeValue}[^$\s"'\\]`,
    String.raw`(?:${endpoints})${beforeValue}\w+://(?:(?!poll@)[^/?\s]*@|[^/?\s]+[/?]+\w)`,
    String.raw`^\s*Environment=.*(?:TOKEN|SECRET|PASS|KEY)\w*=`,
  ].join('|'),
  'im',
)

/** A flag of a setting, with a value that stands in the unit itself. */
const settingFlag = new RegExp(String.raw`--?(?:evnode|rollkit)\.([\w.-]+)(?=${beforeValue}[^$\s"'\\])`, 'g')

const hasSecretSetting = (text: string) =>
  [...text.matchAll(settingFlag)].some(([, key = '']) => mayBeSecret(key))

/** The mode of a unit's file: only root reads one that may hold a secret. */
export const unitMode = (text: string): number =>
  secret.test(text) || hasSecretSetting(text) ? 0o600 : 0o644
