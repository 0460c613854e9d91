import { settings } from './settings.ts'

/** The keys of `signer.kms`, besides `provider` (node.md: KMS). */
export const kmsKeys = [...settings.keys()].filter((key) => /^signer\.kms\.\w+\./.test(key))

/** A key that a KMS holds. */
export interface KmsSigner {
  readonly provider: string
  /** Everything that makes a node sign with it, by dotted key. */
  readonly settings: Readonly<Record<string, string>>
}

/** `given` has the value of each key of evnode.yaml; an empty one is left to the node. */
export function kmsSigner(provider: string, given: (key: string) => string | undefined): KmsSigner {
  const set = kmsKeys.map((key) => [key, given(key) ?? ''] as const).filter(([, value]) => value !== '')
  return {
    provider,
    settings: { 'signer.signer_type': 'kms', 'signer.kms.provider': provider, ...Object.fromEntries(set) },
  }
}

/** The setting that names the key, and its value. */
export function kmsKeyOf({ provider, settings }: KmsSigner): [setting: string, key: string] {
  const setting = provider === 'gcp' ? 'signer.kms.gcp.key_name' : 'signer.kms.aws.key_id'
  return [setting, settings[setting] ?? '']
}

/** The replicas of a multi-Region key of AWS differ only in the region of their ARNs. */
export function isSameKmsKey(one: string, other: string): boolean {
  const idOf = (key: string) => key.replace(/^arn:.*:key\/(?=mrk-)/, '')
  return idOf(one) === idOf(other)
}

/** A key as a runbook names it. */
export interface NamedKms {
  readonly provider: 'aws' | 'gcp'
  readonly key: string
  readonly region?: string
  readonly profile?: string
  readonly credentialsFile?: string
}

export function kmsNamed({ provider, key, region, profile, credentialsFile }: NamedKms): KmsSigner {
  const values: Readonly<Record<string, string | undefined>> =
    provider === 'aws'
      ? { 'aws.key_id': key, 'aws.region': region, 'aws.profile': profile }
      : { 'gcp.key_name': key, 'gcp.credentials_file': credentialsFile }
  return kmsSigner(provider, (name) => values[name.replace('signer.kms.', '')])
}

/** What a journal keeps of it. */
export const kmsFact = (kms: Pick<KmsSigner, 'provider'> | null | undefined) =>
  kms ? { kms: kms.provider } : {}

/** The libraries of the providers read these variables. */
export const isKmsVariable = (name: string): boolean => /^(AWS|GOOGLE)_/.test(name)

/** Those that name a file, with the place where root has that file by default. */
export const kmsFileVariables: Readonly<Record<string, string>> = {
  AWS_SHARED_CREDENTIALS_FILE: '/root/.aws/credentials',
  AWS_CONFIG_FILE: '/root/.aws/config',
  AWS_CA_BUNDLE: '',
  GOOGLE_APPLICATION_CREDENTIALS: '/root/.config/gcloud/application_default_credentials.json',
}

export const kmsFileKey = 'signer.kms.gcp.credentials_file'
